//! Reads remarks in the forms in which people, compilers, editors and viewers write places.
//!
//! Knows nothing of a change, so a path may still be the end of one, or name no file at all.

use std::num::NonZeroU64;
use std::str::FromStr;

use git_quorum_repository::quote;

use super::remark::{Lines, Place, Remark};
use crate::{Code, Error, Result};

/// How many remarks one list may have.
pub const MOST_REMARKS: usize = 1000;

/// A remark, and where its member has written it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TypedRemark {
    pub remark: Remark,
    /// Names the remark at the start of an error, such as `Line 3 of notes.txt`.
    pub origin: String,
}

/// Parses lines of `PLACE: words`, each continued on indented lines. `name` is that of the list.
///
/// # Errors
/// [`Code::BadInput`], which names the first line that is no remark.
pub fn parse_remarks(text: &str, name: &str) -> Result<Vec<TypedRemark>> {
    let mut remarks: Vec<TypedRemark> = Vec::new();
    let mut indentation = None;
    for (index, line) in text.lines().enumerate() {
        let is_continuation = line.is_empty() || line.starts_with([' ', '\t']);
        if is_continuation && let Some(last) = remarks.last_mut() {
            // Code in a remark keeps its shape, so only the first indentation is removed.
            let unindented = line.trim_start();
            if !unindented.is_empty() && indentation.is_none() {
                indentation = line.strip_suffix(unindented);
            }
            let kept = line.strip_prefix(indentation.unwrap_or_default());
            last.remark.words.push('\n');
            last.remark.words += kept.unwrap_or(unindented).trim_end();
            continue;
        }
        if line.trim().is_empty() {
            continue;
        }
        let origin = format!("Line {} of {name}", index + 1);
        if remarks.len() == MOST_REMARKS {
            let message = format!("{origin}: a review has at most {MOST_REMARKS} remarks.");
            return Err(Error::new(Code::BadInput, message).hint("send the list in parts"));
        }
        let Some((place, words)) = split_place(line.trim_end()) else {
            let message = format!("{origin} does not begin with a place. Nothing was signed.");
            let hint = "write FILE:LINE: TEXT, with lines from 1, and indent a line that continues \
                        a remark";
            return Err(Error::new(Code::BadInput, message).hint(hint));
        };
        if continues_place(words) {
            let message = format!(
                "{origin} would be a remark at {place}, but its text begins like more of a place. \
                 Nothing was signed."
            );
            let hint = "write the place without spaces, as in FILE:12: or FILE:20-24:";
            return Err(Error::new(Code::BadInput, message).hint(hint));
        }
        let words = words.to_owned();
        let remark = Remark { place, words };
        remarks.push(TypedRemark { remark, origin });
        indentation = None;
    }
    for typed in &mut remarks {
        typed.remark.words = typed.remark.words.trim().to_owned();
    }
    Ok(remarks)
}

impl FromStr for Place {
    type Err = &'static str;

    /// Parses a place that stands alone. Its path may contain anything, so the lines are at its end.
    fn from_str(typed: &str) -> std::result::Result<Self, Self::Err> {
        let mut place = Self {
            file: typed.to_owned(),
            lines: None,
        };
        if let Some((file, numbers)) = typed.rsplit_once(':')
            && let Some((lines, "")) = split_lines(numbers)
        {
            place.file = file.to_owned();
            place.lines = Some(lines);
        }
        place.file = quote::unquoted_path(&place.file);
        Ok(place)
    }
}

/// Splits a line after the first place that it can begin with.
fn split_place(line: &str) -> Option<(Place, &str)> {
    let searched_from = if line.starts_with('"') {
        closing_quote(line)?
    } else {
        0
    };
    for (index, _) in line.match_indices([':', '|', '(']) {
        if index <= searched_from {
            continue;
        }
        let (path, rest) = line.split_at(index);
        let (lines, words) = match after_path(rest) {
            Some((lines, words)) => (Some(lines), words),
            None if rest == ":" => (None, ""),
            None => match rest.strip_prefix(": ") {
                Some(words) => (None, words),
                None => continue,
            },
        };
        let file = quote::unquoted_path(path);
        return Some((Place { file, lines }, words));
    }
    None
}

/// Returns whether words begin like the rest of a place, as `12: …` and `- 24 …` do.
fn continues_place(words: &str) -> bool {
    let start = words.trim_start();
    let range_end = start
        .strip_prefix(['-', '–'])
        .and_then(|it| it.strip_prefix(' '));
    if range_end.and_then(split_number).is_some() {
        return true;
    }
    let rest = start.trim_start_matches(|c: char| c.is_ascii_digit() || " -–~,.L".contains(c));
    let numbers = start.strip_suffix(rest).unwrap_or_default();
    rest.starts_with(':') && numbers.contains(|c: char| c.is_ascii_digit())
}

fn closing_quote(line: &str) -> Option<usize> {
    let mut characters = line.char_indices().skip(1);
    loop {
        match characters.next()? {
            (index, '"') => return Some(index),
            (_, '\\') => characters.next(),
            _ => None,
        };
    }
}

/// Parses what follows a path: `:12:5: words`, Vim's `|12 col 5| words`, or MSVC's `(12,5): words`.
fn after_path(text: &str) -> Option<(Lines, &str)> {
    let (opening, numbers) = text.split_at_checked(1)?;
    let (lines, rest) = split_lines(numbers)?;
    let words = match opening {
        "|" => rest.split_once('|')?.1,
        "(" => rest
            .trim_start_matches(|c: char| c.is_ascii_digit() || c == ',')
            .strip_prefix("):")?,
        _ => end_of_place(without_column(rest)).or(end_of_place(rest))?,
    };
    Some((lines, words))
}

fn without_column(text: &str) -> &str {
    match text.strip_prefix([':', '.']).and_then(split_lines) {
        Some((_, rest)) if rest.is_empty() || rest.starts_with(':') => rest,
        _ => text,
    }
}

fn end_of_place(text: &str) -> Option<&str> {
    if text.is_empty() {
        return Some(text);
    }
    text.strip_prefix([':', ' ', '\t'])
}

/// Splits `12`, `12-15` or `L12-L15` off a text. A minus or a tilde before them means removed lines.
fn split_lines(text: &str) -> Option<(Lines, &str)> {
    let unsigned = text.strip_prefix(['-', '~']);
    let (first, after_first) = split_number(unsigned.unwrap_or(text))?;
    let range_end = after_first.strip_prefix('-').and_then(split_number);
    let (last, rest) = range_end.unwrap_or((first, after_first));
    let lines = Lines {
        first,
        last,
        are_removed: unsigned.is_some(),
    };
    Some((lines, rest))
}

fn split_number(text: &str) -> Option<(NonZeroU64, &str)> {
    let digits = text.strip_prefix('L').unwrap_or(text);
    let rest = digits.trim_start_matches(|c: char| c.is_ascii_digit());
    Some((digits.strip_suffix(rest)?.parse().ok()?, rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(text: &str) -> Vec<String> {
        let remarks = parse_remarks(text, "notes").unwrap().into_iter();
        Vec::from_iter(remarks.map(|it| format!("{} = {}", it.remark.place, it.remark.words)))
    }

    #[test]
    fn places_are_read_as_tools_write_them() {
        for (line, expected) in [
            ("a.rs:12: Why: 3: x?", "a.rs:12 = Why: 3: x?"),
            ("a.rs:12:5: Why?", "a.rs:12 = Why?"),
            ("a.rs:12:5-9: Why?", "a.rs:12 = Why?"),
            ("a.rs:12.5: Why?", "a.rs:12 = Why?"),
            ("a.rs:12:Why?", "a.rs:12 = Why?"),
            ("a.rs:12:5 is too few", "a.rs:12 = 5 is too few"),
            ("a.rs:12 Why?", "a.rs:12 = Why?"),
            ("a.rs:12-15: Why?", "a.rs:12-15 = Why?"),
            ("a.rs:L12-L15\n  Why?", "a.rs:12-15 = Why?"),
            ("a.rs:-7: Why?", "a.rs:-7 = Why?"),
            ("a.rs:~7-9: Why?", "a.rs:-7-9 = Why?"),
            ("a.rs: See b.rs:3: there", "a.rs = See b.rs:3: there"),
            ("a.rs:\n\tWhy?", "a.rs = Why?"),
            ("a.rs|12 col 5 error| Why?", "a.rs:12 = Why?"),
            ("a.cs(12,5): Why?", "a.cs:12 = Why?"),
            ("a (1).md:3: Why?", "\"a (1).md\":3 = Why?"),
            ("C:\\app\\a.rs:3: Why?", "\"C:\\\\app\\\\a.rs\":3 = Why?"),
            ("\"a:1: \\303\\251\":3: Why?", "\"a:1: é\":3 = Why?"),
        ] {
            assert_eq!(parsed(line), [expected], "{line}");
        }
    }

    #[test]
    fn indented_lines_continue_a_remark_and_keep_their_shape() {
        let text = "\na:1: Try:\n\n    if x {\n        y\n    }\n\nb:2: Fine.\n";
        assert_eq!(
            parsed(text),
            ["a:1 = Try:\n\nif x {\n    y\n}", "b:2 = Fine."]
        );
    }

    #[test]
    fn words_that_begin_like_the_rest_of_a_place_are_refused() {
        for line in [
            "a: 12: x",
            "a: L2-L4: x",
            "a:20 - 24: x",
            "a:20 - 24 x",
            "a:20 -24: x",
        ] {
            assert!(parse_remarks(line, "notes").is_err(), "{line}");
        }
        assert_eq!(
            parsed("a:2: -1 is wrong: why?"),
            ["a:2 = -1 is wrong: why?"]
        );
    }

    #[test]
    fn an_error_names_its_line() {
        let error = parse_remarks("a:1: Fine.\n\nand so on", "notes").unwrap_err();
        assert!(error.message.starts_with("Line 3 of notes"), "{error}");
        let many = "a:1: Why?\n".repeat(MOST_REMARKS + 1);
        let error = parse_remarks(&many, "notes").unwrap_err();
        assert!(error.message.starts_with("Line 1001 of notes"), "{error}");
    }
}
