//! Shows untrusted words as prose.
//!
//! The parser only finds the code. Everything else appears as it was written, because a reviewer
//! who writes `__init__` or `Vec<T>` means neither emphasis nor HTML. Three rules make it inert:
//!
//! - A backslash disables Markdown's punctuation.
//! - A forge finds links, emoji and formulas after it has removed the backslashes, but not in code.
//!   So such words become code, which also lets a reader copy them.
//! - Separators disable what programs find in the raw text, as in every other form.

use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};

use super::{ELLIPSIS, SEPARATOR, defuse, one_line, printable, span, start_of};

/// A longer word may be cut in the middle. Some scripts have no spaces at all.
const MAX_WORD_BYTES: usize = 60;

/// The fewest hexadecimal digits that a forge links to a commit.
const MIN_COMMIT_DIGITS: usize = 7;

/// The signs of an address, an account, a formula, a wiki page and an advisory, in lower case.
const LINK_SIGNS: [&str; 7] = ["://", "www.", "@", "$", "[[", "cve-", "ghsa-"];

/// Returns the text as one line of Markdown that reads as prose, with its code as code.
///
/// The result can begin a line or a list item, or follow a space. Markdown must be in effect there,
/// so leave a blank line after an HTML tag such as `</summary>`. Do not put the result in a table
/// cell or in the text of a link.
pub fn prose(text: &str, max_bytes: usize) -> String {
    let pieces = pieces(printable(text).trim());
    let mut kept_bytes = max_bytes;
    loop {
        let line = render(&pieces, kept_bytes);
        if line.len() <= max_bytes {
            return line;
        }
        if kept_bytes == 0 {
            return String::new();
        }
        // The text is cut before it is escaped, so that no cut can undo an escape.
        kept_bytes = kept_bytes.saturating_mul(max_bytes) / line.len();
    }
}

/// A part of the text, on one line.
enum Piece {
    Words(String),
    Code(String),
}

/// Divides a text into its code and the words around it.
fn pieces(text: &str) -> Vec<Piece> {
    let mut pieces = Vec::new();
    let mut position = 0;
    let mut events = Parser::new(text).into_offset_iter();
    while let Some((event, range)) = events.next() {
        let code = match event {
            Event::Code(code) => one_line(&code),
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(_))) => {
                let block = text.get(range.clone()).unwrap_or_default();
                let mut lines = format!("{}\n", words_after_fence(block));
                while let Some((Event::Text(line), _)) = events.next() {
                    lines.push_str(&line);
                }
                one_line(&lines)
            }
            _ => continue,
        };
        if let Some(before) = text.get(position..range.start)
            && !code.is_empty()
        {
            pieces.extend([words(before), Piece::Code(code)]);
            position = range.end;
        }
    }
    pieces.extend(text.get(position..).map(words));
    pieces
}

/// Returns the rest of a block's first line, unless that only names a language.
fn words_after_fence(block: &str) -> &str {
    let first_line = block.lines().next().unwrap_or_default();
    let label = first_line.trim_start_matches(['`', '~']).trim();
    let is_language = label.chars().all(|c| c.is_ascii_alphanumeric());
    if is_language { "" } else { label }
}

/// Replaces each run of white space with one space, also at both ends.
fn words(text: &str) -> Piece {
    let mut line = String::new();
    for character in text.chars() {
        if !character.is_whitespace() {
            line.push(character);
        } else if !line.ends_with(' ') {
            line.push(' ');
        }
    }
    Piece::Words(line)
}

/// Returns the Markdown for at most the first `bytes` of the pieces.
fn render(pieces: &[Piece], mut bytes: usize) -> String {
    let mut line = String::new();
    for piece in pieces {
        let (Piece::Words(text) | Piece::Code(text)) = piece;
        let kept = first_words(text, bytes);
        match piece {
            Piece::Words(_) => push_words(&mut line, &defuse(kept)),
            Piece::Code(_) => push_code(&mut line, &defuse(kept)),
        }
        if kept.len() < text.len() {
            line.push_str(ELLIPSIS);
            break;
        }
        bytes -= kept.len();
    }
    if may_begin_block(&line) {
        line.insert(0, SEPARATOR);
    }
    line
}

/// Returns the words that fit into `bytes`.
fn first_words(text: &str, bytes: usize) -> &str {
    let mut end = 0;
    for word in text.split(' ') {
        if end + word.len() > bytes {
            let is_long = word.len() > MAX_WORD_BYTES;
            return start_of(text, if is_long { bytes } else { end }).trim_end();
        }
        end += word.len() + 1;
    }
    text
}

/// Returns whether the line could be a heading, a list item, a quotation or the like.
fn may_begin_block(line: &str) -> bool {
    let after_number = line.trim_start_matches(|c: char| c.is_ascii_digit());
    if after_number.len() < line.len() {
        return matches!(after_number.split(' ').next(), Some("." | ")"));
    }
    // Gitea can take `\[` for the start of a formula.
    line.starts_with(['#', '>', '-', '+', '=', ':', '|']) || line.starts_with("\\[")
}

fn push_code(line: &mut String, code: &str) {
    if line.ends_with('`') {
        line.push(SEPARATOR);
    }
    line.push_str(&span(code, usize::MAX));
}

fn push_words(line: &mut String, text: &str) {
    let ends_word = |c: char| !c.is_ascii_graphic() && c != SEPARATOR;
    let mut plain = String::new();
    for part in text.split_inclusive(ends_word) {
        let word = part.trim_end_matches(ends_word);
        let code = without_punctuation(word);
        if forge_may_replace(word)
            && let Some((before, after)) = part.split_once(code)
        {
            push_escaped(line, &(plain + before));
            push_code(line, code);
            plain = after.to_owned();
        } else {
            plain.push_str(part);
        }
    }
    push_escaped(line, &plain);
}

/// Returns whether a forge may turn a part of the word into a link, an emoji or a formula.
fn forge_may_replace(word: &str) -> bool {
    let lower = word.to_ascii_lowercase();
    let has_sign = LINK_SIGNS.iter().any(|sign| lower.contains(sign));
    let has_commit = word
        .split(|c: char| !c.is_ascii_alphanumeric())
        .any(|run| run.len() >= MIN_COMMIT_DIGITS && run.chars().all(|c| c.is_ascii_hexdigit()));
    let has_emoji = word
        .rsplit_once(':')
        .is_some_and(|(start, _)| start.split(':').skip(1).any(is_emoji_name));
    has_sign || has_commit || has_emoji
}

fn is_emoji_name(name: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "_+-".contains(c);
    !name.is_empty() && name.chars().all(is_allowed)
}

/// Removes the punctuation around a word that belongs to the sentence.
fn without_punctuation(word: &str) -> &str {
    let rest = word.trim_start_matches(['(', '"', '\'']);
    let has_parenthesis = rest.contains('(');
    rest.trim_end_matches(|c| ".,;?\"'".contains(c) || (c == ')' && !has_parenthesis))
}

fn push_escaped(line: &mut String, text: &str) {
    for (index, character) in text.char_indices() {
        let (before, rest) = text.split_at(index);
        if needs_backslash(before.chars().next_back(), character, rest.chars().nth(1)) {
            line.push('\\');
        }
        line.push(character);
    }
}

/// A neighbour that is `None` is unknown, and can be any character.
fn needs_backslash(previous: Option<char>, character: char, next: Option<char>) -> bool {
    let is_in_word = |neighbour: Option<char>| neighbour.is_some_and(|c| c.is_ascii_alphanumeric());
    match character {
        '`' | '[' => true,
        '*' | '~' => previous != Some(' ') || next != Some(' '),
        '_' => !is_in_word(previous) || !is_in_word(next),
        '<' => !matches!(next, Some(' ' | '=')),
        '&' => !matches!(next, Some(' ' | '&')),
        '\\' => !is_in_word(next),
        _ => false,
    }
}
