//! The escape sequences that end with a letter or a digit, and so seem to begin the next word.

/// The longest sequence that is looked for, which is a color such as `[38;2;255;255;255m`.
const MOST_BYTES: usize = 24;

/// Returns the length of the escape sequence with which these bytes begin.
pub(super) fn escape_length(bytes: &[u8]) -> Option<usize> {
    match bytes {
        [b'\\', b'u', rest @ ..] if starts_with_hex_digits(rest, 4) => Some(6),
        [b'\\', b'x', rest @ ..] if starts_with_hex_digits(rest, 2) => Some(4),
        [b'\\', b'0'..=b'3', b'0'..=b'7', b'0'..=b'7', ..] => Some(4),
        [
            b'\\',
            b'0' | b'a' | b'b' | b'f' | b'n' | b'r' | b't' | b'v',
            ..,
        ] => Some(2),
        [b'%', rest @ ..] if starts_with_hex_digits(rest, 2) => Some(3),
        // A terminal's sequence. Files spell the character before the bracket in many ways.
        [b'[', rest @ ..] => {
            let mut parameters = rest.iter().take(MOST_BYTES);
            let end = parameters.position(|byte| !byte.is_ascii_digit() && *byte != b';')?;
            matches!(rest.get(end), Some(b'm' | b'K')).then_some(end + 2)
        }
        _ => None,
    }
}

fn starts_with_hex_digits(bytes: &[u8], count: usize) -> bool {
    bytes
        .get(..count)
        .is_some_and(|start| start.iter().all(u8::is_ascii_hexdigit))
}

pub(super) fn ends_with_escape(text: &str) -> bool {
    (2..=MOST_BYTES.min(text.len())).any(|length| {
        let (_, end) = text.as_bytes().split_at(text.len() - length);
        escape_length(end) == Some(length)
    })
}
