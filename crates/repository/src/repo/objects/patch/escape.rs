//! Writes bytes as text in such a way that different bytes never give the same text.

use crate::quote::{self, is_unprintable};

/// Asks for the emoji form of the character before it.
const EMOJI_SELECTOR: char = '\u{fe0f}';

/// Returns a line in which every invisible character is an escape such as `\u{202e}`. Tabs stay.
///
/// If the line itself spells out one of these escapes, its backslash becomes `\u{5c}`. Otherwise an
/// invisible character could pass for its escape in source code.
pub fn visible(line: &str) -> String {
    let mut shown = String::with_capacity(line.len());
    let mut previous = ' ';
    for (index, c) in line.char_indices() {
        let needs_escape = match c {
            '\\' => line.get(index..).is_some_and(starts_with_escape),
            EMOJI_SELECTOR => previous.is_ascii() || is_invisible(previous),
            _ => is_invisible(c),
        };
        if needs_escape {
            shown.extend(c.escape_unicode());
        } else {
            shown.push(c);
        }
        previous = c;
    }
    shown
}

/// Returns whether a character has no glyph, or looks like a space without being one.
fn is_invisible(c: char) -> bool {
    if c == ' ' || c == '\t' {
        return false;
    }
    is_unprintable(c)
        || c.is_whitespace()
        || matches!(
            c,
            '\u{17b4}' | '\u{17b5}' | '\u{180b}'..='\u{180f}' | '\u{2800}'
        )
        || matches!(c, '\u{fe00}'..='\u{fe0f}' | '\u{fff0}'..='\u{fff8}')
        || matches!(c, '\u{1bca0}'..='\u{1bca3}' | '\u{e0000}'..='\u{e0fff}')
}

/// Returns whether a text starts with an escape that [`visible`] can write.
fn starts_with_escape(text: &str) -> bool {
    let Some(rest) = text.strip_prefix("\\u{") else {
        return false;
    };
    let digits: String = rest.chars().take(6).take_while(|c| *c != '}').collect();
    let Ok(Ok(c)) = u32::from_str_radix(&digits, 16).map(char::try_from) else {
        return false;
    };
    (c == '\\' || is_invisible(c)) && text.starts_with(&c.escape_unicode().to_string())
}

/// Returns the hunks of a file as text. Valid UTF-8 stays as it is. Other hunks start with a line
/// that explains their escapes.
pub(super) fn hunks_as_text(hunks: &[u8]) -> String {
    if let Ok(text) = std::str::from_utf8(hunks) {
        return text.to_owned();
    }
    let mut text =
        "\\ Not UTF-8: in this file \\xNN is one byte, and \\\\ one backslash\n".to_owned();
    for line in hunks.split_inclusive(|byte| *byte == b'\n') {
        // Only the marker for a missing final line feed starts with a backslash.
        let backslash = if line.starts_with(b"\\") {
            "\\"
        } else {
            "\\\\"
        };
        for chunk in line.utf8_chunks() {
            text += &chunk.valid().replace('\\', backslash);
            text.extend(chunk.invalid().iter().map(|byte| format!("\\x{byte:02x}")));
        }
    }
    text
}

/// Returns a path behind a prefix, quoted in a way that `git apply` reads.
pub(super) fn quoted_path(prefix: &str, path: &[u8]) -> String {
    if let Ok(text) = std::str::from_utf8(path)
        && !text.contains(is_invisible)
    {
        return quote::path(format!("{prefix}{text}"));
    }
    let mut quoted = format!("\"{prefix}");
    for byte in path {
        match byte {
            b'"' | b'\\' | b'\n' | b'\r' | b'\t' => quoted += &byte.escape_ascii().to_string(),
            b' '..=b'~' => quoted.push(char::from(*byte)),
            _ => quoted += &format!("\\{byte:03o}"),
        }
    }
    quoted + "\""
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invisible_characters_become_escapes_and_other_text_stays() {
        assert_eq!(
            visible("a\r\u{202e}\u{a0}\u{e0100}\u{fe0f}\0"),
            r"a\u{d}\u{202e}\u{a0}\u{e0100}\u{fe0f}\u{0}"
        );
        for ordinary in ["\tשלום é ❤\u{fe0f}", r#""\n\\ \u{1f600} \u{ \xff""#] {
            assert_eq!(visible(ordinary), ordinary);
        }
    }

    #[test]
    fn an_escape_in_the_source_differs_from_its_character() {
        assert_eq!(visible(r"\u{202e}"), r"\u{5c}u{202e}");
        assert_eq!(visible(r"\u{5c}u{202e}"), r"\u{5c}u{5c}u{202e}");
        assert!(hunks_as_text(b"+\xff \\xff\n").ends_with("\n+\\xff \\\\xff\n"));
    }
}
