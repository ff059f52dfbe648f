//! Makes untrusted text inert on a forge: a model's words, titles, branch names, paths and logs.
//!
//! A post has two kinds of reader, and there is one rule for each:
//!
//! - The forge renders Markdown. So the text goes inside a code span or a code block, where HTML,
//!   links and images have no effect. Only [`prose()`] escapes it instead.
//! - Programs search the raw text, and ignore Markdown. They include coding agents that wait for a
//!   mention, Git hosts that close the issues named in a commit, and our own search for markers and
//!   commands. So a zero-width space splits every sequence that one of them acts on.
//!
//! Every `max_bytes` limits the whole result, with its delimiters. A text that was cut has `…` at
//! the cut. The result is empty if the limit leaves no room for the delimiters and that mark.

mod commands;
mod link;
mod prose;
#[cfg(test)]
mod tests;

pub use commands::commands;
pub use link::file_link;
pub use prose::prose;

/// The most characters that GitHub accepts in the description of a status.
pub(crate) const STATUS_CHARACTERS: usize = 140;

/// A zero-width space. It is not whitespace, so trimming a line does not remove it.
const SEPARATOR: char = '\u{200b}';
const ELLIPSIS: &str = "…";

/// The language keeps the forge from treating the block as a diagram or a suggested change.
const OPENING_FENCE: &str = "```text\n";
const CLOSING_FENCE: &str = "\n```\n";

/// What refers to an issue or a request when a number follows, in lower case.
const REFERENCE_PREFIXES: [&str; 6] = ["#", "!", "gh-", "issues/", "pull/", "pulls/"];

/// Returns the text as a code span on one line, or an empty string if the text is blank.
///
/// Do not put the result next to another backtick, after a backslash or in a table cell.
pub fn inline(text: &str, max_bytes: usize) -> String {
    span(&defuse(&one_line(text)), max_bytes)
}

/// Returns the start of the text as a code block that ends with a newline.
///
/// Put the result at the start of a line, outside any list or quotation.
pub fn block(text: &str, max_bytes: usize) -> String {
    let lines = defuse(printable(text).trim_end());
    enclose(OPENING_FENCE, &lines, CLOSING_FENCE, max_bytes)
}

/// Returns the description of a status: one plain line of at most `STATUS_CHARACTERS`.
///
/// Characters of four bytes, such as most emoji, become `�` because GitHub refuses them.
pub fn status_description(text: &str) -> String {
    let line = one_line(text).replace(|c: char| c.len_utf8() == 4, "\u{fffd}");
    if line.chars().count() <= STATUS_CHARACTERS {
        return line;
    }
    let start: String = line.chars().take(STATUS_CHARACTERS - 1).collect();
    start + ELLIPSIS
}

/// Returns the title of a request or the subject of a commit, which mentions and closes nothing.
///
/// The result is not safe in Markdown. Use [`inline`] there.
pub fn title(text: &str, max_bytes: usize) -> String {
    enclose("", &defuse(&one_line(text)), "", max_bytes)
}

/// Returns a defused line as a code span.
fn span(line: &str, max_bytes: usize) -> String {
    if line.is_empty() {
        String::new()
    } else if line.contains('`') {
        enclose("`` ", line, " ``", max_bytes)
    } else {
        enclose("`", line, "`", max_bytes)
    }
}

/// Puts the text between two delimiters, and shortens it if the result is too long.
fn enclose(open: &str, text: &str, close: &str, max_bytes: usize) -> String {
    let delimiters = open.len() + close.len();
    if delimiters + text.len() <= max_bytes {
        return format!("{open}{text}{close}");
    }
    match max_bytes.checked_sub(delimiters + ELLIPSIS.len()) {
        Some(room) => format!("{open}{}{ELLIPSIS}{close}", start_of(text, room)),
        None => String::new(),
    }
}

/// Returns at most `bytes` from the start of the text.
fn start_of(text: &str, bytes: usize) -> &str {
    let start = (0..=bytes).rev().find_map(|end| text.get(..end));
    start.unwrap_or_default()
}

/// Splits every sequence that a program acts on.
fn defuse(text: &str) -> String {
    let mut defused = String::with_capacity(text.len());
    for (index, character) in text.char_indices() {
        let (before, after) = text.split_at(index);
        if is_inside_trigger(before, after) {
            defused.push(SEPARATOR);
        }
        defused.push(character);
    }
    defused
}

/// Returns whether a separator between `before` and `after` disables something.
fn is_inside_trigger(before: &str, after: &str) -> bool {
    let mention = before.strip_suffix('@').is_some_and(|earlier| {
        !earlier.ends_with(|c: char| c.is_ascii_alphanumeric())
            && !after.starts_with(char::is_whitespace)
    });
    let reference = after.starts_with(|c: char| c.is_ascii_digit())
        && REFERENCE_PREFIXES
            .iter()
            .any(|prefix| ends_with_ignoring_case(before, prefix));
    let comment = before.ends_with('<') && after.starts_with("!--");
    let command = after
        .strip_prefix('/')
        .is_some_and(|name| name.starts_with(char::is_alphabetic))
        && is_at_line_start(before);
    // A longer delimiter would not do: GitHub's parser limits the length of delimiters.
    let delimiter = before.ends_with('`') && after.starts_with('`');
    mention || reference || comment || command || delimiter
}

fn ends_with_ignoring_case(text: &str, suffix: &str) -> bool {
    let end = text.get(text.len().saturating_sub(suffix.len())..);
    end.is_some_and(|end| end.eq_ignore_ascii_case(suffix))
}

/// Returns whether the last line of the text is blank.
fn is_at_line_start(text: &str) -> bool {
    let trimmed = text.trim_end_matches(|c: char| c != '\n' && c.is_whitespace());
    trimmed.is_empty() || trimmed.ends_with('\n')
}

fn one_line(text: &str) -> String {
    let printable = printable(text);
    let words: Vec<&str> = printable.split_whitespace().collect();
    words.join(" ")
}

/// Removes a terminal's colours, ends all lines with `\n`, and replaces hidden characters with `�`.
fn printable(text: &str) -> String {
    let mut printable = String::with_capacity(text.len());
    let mut characters = text.chars().peekable();
    while let Some(character) = characters.next() {
        match character {
            '\u{1b}' if characters.peek() == Some(&'[') => {
                // A control sequence has a bracket, parameters and a final letter.
                characters.next();
                while characters.next_if(|c| matches!(c, '0'..='?')).is_some() {}
                characters.next_if(char::is_ascii_alphabetic);
            }
            '\r' if characters.peek() == Some(&'\n') => {}
            '\n' | '\r' | '\u{85}' | '\u{2028}' | '\u{2029}' => printable.push('\n'),
            '\t' => printable.push('\t'),
            _ if is_hidden(character) => printable.push(char::REPLACEMENT_CHARACTER),
            _ => printable.push(character),
        }
    }
    printable
}

/// Returns whether the character can reorder text, or carry a message that a person cannot see.
///
/// The joiners U+200C and U+200D stay, because several scripts and many emoji need them.
fn is_hidden(character: char) -> bool {
    character.is_control()
        || matches!(
            character,
            '\u{61c}'
                | '\u{200e}'..='\u{200f}'
                | '\u{202a}'..='\u{202e}'
                | '\u{2060}'..='\u{206f}'
                | '\u{feff}'
                | '\u{e0000}'..='\u{e0fff}'
        )
}
