//! Makes the log that others may read from the output of a run: without colors and secrets, and of
//! a limited size.

use std::borrow::Cow;

use anstyle_parse::{Parser, Perform, Utf8Parser};
use git_quorum_core::id::Digest;

use crate::masking::{SecretValues, mask_suspected};

/// The size of the largest log.
pub(super) const LOG_BYTES: usize = 1_000_000;

/// How much of a longer output a log has of the start and of the end, in bytes. The rest is room for
/// the line between them.
const START_BYTES: usize = 250_000;
const END_BYTES: usize = LOG_BYTES - START_BYTES - GAP.len();

const GAP: &str = "\n[the middle of the output is left out]\n";

/// The log of a run, as it may leave its tester.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MaskedLog(pub(super) String);

impl MaskedLog {
    /// Masks an output that none of our variables has reached, such as that of a forge's CI.
    pub fn of_forge(output: &str) -> Self {
        let mut ends = OutputEnds::default();
        ends.push(output.as_bytes());
        ends.to_log(without_colors)
    }

    pub fn digest(&self) -> Digest {
        Digest::of(self.0.as_bytes())
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// The start and the end of an output of any length.
#[derive(Default)]
pub(crate) struct OutputEnds {
    start: Vec<u8>,
    end: Vec<u8>,
    /// Whether bytes between the two are lost.
    has_gap: bool,
}

impl OutputEnds {
    pub(crate) fn push(&mut self, piece: &[u8]) {
        let room = START_BYTES - self.start.len();
        let (first, rest) = piece.split_at(room.min(piece.len()));
        self.start.extend_from_slice(first);
        self.end.extend_from_slice(rest);
        // To cut after each piece would move all bytes each time.
        if self.end.len() > 2 * END_BYTES {
            self.end.drain(..self.end.len() - END_BYTES);
            self.has_gap = true;
        }
    }

    /// `clean` removes the colors of a text, and the secrets that its caller knows.
    pub(crate) fn to_log(&self, clean: impl Fn(&str) -> String) -> MaskedLog {
        let mask = |bytes: &[u8]| mask_suspected(&clean(&String::from_utf8_lossy(bytes)));
        if self.has_gap {
            // The rest of a secret that the gap has cut would not be recognized.
            let start = mask(before_last_break(&self.start));
            let end = mask(after_first_break(&self.end));
            return MaskedLog(joined(&start, &end));
        }
        let whole = mask(&[self.start.as_slice(), &self.end].concat());
        if whole.len() > LOG_BYTES {
            return MaskedLog(joined(&whole, &whole));
        }
        MaskedLog(whole)
    }
}

/// Drops the last line, or the last word if there is only one line.
fn before_last_break(bytes: &[u8]) -> &[u8] {
    let line_break = bytes.iter().rposition(|byte| *byte == b'\n');
    let index = line_break.or_else(|| bytes.iter().rposition(u8::is_ascii_whitespace));
    index.and_then(|it| bytes.get(..it)).unwrap_or_default()
}

/// Drops the first line, or the first word if there is only one line.
fn after_first_break(bytes: &[u8]) -> &[u8] {
    let line_break = bytes.trim_ascii_end().iter().position(|it| *it == b'\n');
    let index = line_break.or_else(|| bytes.iter().position(u8::is_ascii_whitespace));
    index.and_then(|it| bytes.get(it + 1..)).unwrap_or_default()
}

/// Joins the start of one masked text and the end of another one.
fn joined(start: &str, end: &str) -> String {
    let fitting = (0..=START_BYTES).rev().find_map(|last| start.get(..last));
    let first = fitting.unwrap_or_default();
    format!("{first}{GAP}{}", last_bytes(end, END_BYTES))
}

/// Returns the end of a text, which begins at a whole character.
pub(super) fn last_bytes(text: &str, bytes: usize) -> &str {
    let mut rests = (text.len().saturating_sub(bytes)..).filter_map(|first| text.get(first..));
    rests.next().unwrap_or_default()
}

/// Returns an output without colors and secrets. A color could split a secret.
pub fn masked(output: &str, secrets: &SecretValues) -> String {
    secrets.mask(&without_colors(output))
}

/// Removes the escape sequences with which programs color their output, or set a window's title.
/// Other control characters stay.
pub fn without_colors(text: &str) -> String {
    // Each line gets a new parser, so that a title without an end hides no later line.
    let lines: Vec<_> = text.split('\n').map(line_without_colors).collect();
    lines.join("\n")
}

fn line_without_colors(line: &str) -> Cow<'_, str> {
    if !line.contains('\x1b') {
        return line.into();
    }
    let mut parser = Parser::<Utf8Parser>::new();
    let mut plain = PlainText(String::new());
    for byte in line.bytes() {
        parser.advance(&mut plain, byte);
    }
    plain.0.into()
}

/// Collects the characters that are not part of an escape sequence.
struct PlainText(String);

impl Perform for PlainText {
    fn print(&mut self, character: char) {
        self.0.push(character);
    }

    fn execute(&mut self, control: u8) {
        // Any other byte is the rest of a character that began inside a sequence.
        if control.is_ascii() {
            self.0.push(control.into());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_title_and_a_link_go_and_a_broken_sequence_hides_no_later_line() {
        let text = "\x1b]0;title\x07{é}\x1b]8;;address\x1b\\link\r\n\x1b]0;open\nnext\n";
        assert_eq!(without_colors(text), "{é}link\r\n\nnext\n");
    }

    #[test]
    fn the_reset_of_tput_splits_no_secret_and_tabs_stay() {
        let output = "ses\x1b(B\x1b[mame\t\x1b[2 q✓\x1b7\r\n";
        let secrets = SecretValues::default().and(vec!["sesame".to_owned()]);
        assert_eq!(masked(output, &secrets), "***\t✓\r\n");
    }

    #[test]
    fn a_long_output_keeps_both_ends_and_no_part_of_a_secret() {
        let secrets = SecretValues::default().and(vec!["open-sesame".to_owned()]);
        for count in [150_000, 200_001] {
            let mut ends = OutputEnds::default();
            ends.push(b"first\n");
            for _ in 0..count {
                ends.push("open-sesame ää\n".as_bytes());
            }
            ends.push(b"last\n");
            let MaskedLog(log) = ends.to_log(|text| masked(text, &secrets));
            assert!(log.len() <= LOG_BYTES && log.contains(GAP));
            assert!(log.starts_with("first\n") && log.ends_with("last\n"));
            assert!(!log.contains("op") && !log.contains("me"));
        }
    }
}
