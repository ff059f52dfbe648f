//! Finds the part of a log that explains a failure.

use git_quorum_repository::quote;

use super::masked_log::last_bytes;
use crate::excerpt::start_of;

/// The line before the last lines of an output. Earlier releases signed it, so it cannot change.
pub(crate) const END_HEADING: &str = "The output ends with:";

const ERROR_HEADING: &str = "The first error in the output:";

/// How many lines of the first error are shown.
const ERROR_LINES: usize = 8;

/// How long a shown line is, on average.
const BYTES_PER_LINE: usize = 200;

/// How the lines begin with which compilers and test runners explain a failure. A line that only lists
/// a failed test is not among them, because other tests follow it.
const ERROR_STARTS: [&str; 12] = [
    "error:",
    "error[",
    "--- FAIL",
    "FAIL:",
    "ERROR:",
    "not ok ",
    "E  ",
    "● ",
    "panic:",
    "AssertionError",
    "Failure:",
    "Traceback (",
];

/// What such lines have after a place or a name.
const ERROR_PARTS: [&str; 4] = [": error:", ": error TS", ": fatal error:", " panicked at "];

/// Returns the last `count` lines of a log below a heading. The first error comes before them, unless
/// it is among them.
pub(super) fn excerpt(log: &str, count: usize) -> String {
    let lines = Vec::from_iter(lines_of(log));
    let (earlier, _) = lines.split_at(lines.len().saturating_sub(count));
    let mut parts = Vec::new();
    if let Some(first) = earlier.iter().position(|line| is_error(line)) {
        parts.push(ERROR_HEADING.to_owned());
        for line in earlier.iter().skip(first).take(ERROR_LINES) {
            parts.push(quote::line(&start_of(line, BYTES_PER_LINE)));
        }
    }
    if !lines.is_empty() {
        parts.extend([END_HEADING.to_owned(), last_lines(log, count)]);
    }
    parts.join("\n")
}

/// Returns the last lines of a log that are not blank, without control characters.
pub(crate) fn last_lines(log: &str, count: usize) -> String {
    let mut lines = Vec::from_iter(lines_of(log).rev().take(count).map(quote::line));
    lines.reverse();
    last_bytes(&lines.join("\n"), count.saturating_mul(BYTES_PER_LINE)).to_owned()
}

fn lines_of(log: &str) -> impl DoubleEndedIterator<Item = &str> {
    let lines = log.split(['\n', '\r']).map(str::trim_end);
    lines.filter(|line| !line.is_empty())
}

fn is_error(line: &str) -> bool {
    let words = line.trim_start();
    ERROR_STARTS.iter().any(|start| words.starts_with(start))
        || ERROR_PARTS.iter().any(|part| words.contains(part))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_end_has_no_blank_lines_and_no_control_characters() {
        assert_eq!(last_lines("early\na\r\n\nb\x07\n", 2), "a\nb\\u{7}");
    }

    #[test]
    fn a_long_line_loses_its_start_between_two_characters() {
        let line = "ä".repeat(BYTES_PER_LINE) + "z";
        assert_eq!(last_lines(&line, 1), "ä".repeat(99) + "z");
    }

    #[test]
    fn the_first_error_is_shown_once() {
        let log = "test error_is_kept ... ok\nerror[E0308]: wrong\n --> a.rs\nnoise\nthe end\n";
        assert_eq!(
            excerpt(log, 2),
            format!(
                "{ERROR_HEADING}\nerror[E0308]: wrong\n --> a.rs\n{END_HEADING}\nnoise\nthe end"
            )
        );
        assert!(excerpt(log, 4).starts_with(END_HEADING));
    }
}
