//! Text from outside: without characters that a terminal would act on, or as the system takes it.

use std::ffi::OsString;

pub use crate::quote::is_unprintable;

/// Returns the text without characters that are unsafe to print. Keeps line feeds and tabs.
///
/// See [`is_unprintable`].
pub fn clean_text(text: &str) -> String {
    text.chars()
        .filter(|c| matches!(c, '\n' | '\t') || !is_unprintable(*c))
        .collect()
}

/// The same for bytes, such as a path of a commit. They need not be UTF-8.
pub(super) fn clean_bytes(bytes: &[u8]) -> String {
    clean_text(&String::from_utf8_lossy(bytes))
}

/// How many of the first and of the last lines a quotation keeps.
const LINES: usize = 20;
/// The most characters of a quoted line.
const LINE_CHARACTERS: usize = 500;

/// Returns what another program printed, for the end of a message: without unprintable characters
/// and empty lines, and of bounded length.
///
/// Every line but the first is indented, so that none passes for a line of this program.
pub(super) fn quoted_lines(text: &str) -> String {
    bounded_lines(text.lines().map(clean_text)).join("\n  ")
}

/// Returns the lines that are not empty, each of bounded length. Keeps the first and the last of
/// many lines: either can hold the reason.
pub(super) fn bounded_lines(lines: impl Iterator<Item = String>) -> Vec<String> {
    let all: Vec<_> = lines.filter(|line| !line.trim().is_empty()).collect();
    let more = all.len().saturating_sub(2 * LINES);
    let mut kept = Vec::new();
    for (number, line) in all.into_iter().enumerate() {
        if more > 0 && number == LINES {
            kept.push(format!("… {more} more lines …"));
        }
        if more == 0 || number < LINES || number >= LINES + more {
            kept.push(shortened(line));
        }
    }
    kept
}

fn shortened(line: String) -> String {
    match line.char_indices().nth(LINE_CHARACTERS) {
        Some((end, _)) => format!("{} …", line.get(..end).unwrap_or_default()),
        None => line,
    }
}

/// Returns the bytes of a path or of an argument as the system takes them.
pub(super) fn os_string(bytes: &[u8]) -> OsString {
    std::os::unix::ffi::OsStringExt::from_vec(bytes.to_vec())
}

/// Returns whether the value of a boolean setting is anything but a known form of "off".
pub(super) fn means_on(value: &str) -> bool {
    !matches!(&*value.to_ascii_lowercase(), "false" | "no" | "off" | "0")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quotation_is_bounded_and_forges_no_line() {
        assert_eq!(quoted_lines("one\n\nnext: x\r\n"), "one\n  next: x");
        let long = format!("first\n{}last", "x\n".repeat(100_000));
        let quoted = quoted_lines(&long);
        assert!(quoted.starts_with("first\n") && quoted.ends_with("  last"));
        assert!(quoted.contains("… 99962 more lines …"), "{quoted}");
        assert!(quoted_lines(&"ä".repeat(100_000)).chars().count() < 510);
    }

    #[test]
    fn text_to_print_holds_no_control_or_direction_characters() {
        assert_eq!(
            clean_text("a\u{1b}[31mb\u{202e}c\r\u{200b}\td\n\u{9b}"),
            "a[31mbc\td\n"
        );
    }
}
