//! A patch file by file, with the number that each line has in the old and in the new file.

use super::files::Patch;
use super::render::{FileStat, TextOptions};
use crate::repo::RepoError;

/// The lines that a patch has for one file.
#[derive(Debug)]
pub struct NumberedFile {
    pub stat: FileStat,
    pub lines: Vec<NumberedLine>,
}

/// A line without its sign. Invisible characters are still in it: see [`visible`](super::visible).
#[derive(Debug, PartialEq, Eq)]
pub struct NumberedLine {
    pub kind: LineKind,
    pub text: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LineKind {
    /// The head of a hunk, or a remark such as the digest of a binary file.
    Remark,
    Kept {
        old: u64,
        new: u64,
    },
    Removed {
        old: u64,
    },
    Added {
        new: u64,
    },
}

impl LineKind {
    /// Returns the number of the line in the new file. `None` if that file lacks the line.
    pub fn new_number(self) -> Option<u64> {
        match self {
            Self::Kept { new, .. } | Self::Added { new } => Some(new),
            Self::Remark | Self::Removed { .. } => None,
        }
    }
}

impl Patch {
    /// Returns every file, and the lines of each one that still fits into `limit` bytes.
    pub fn numbered(&self, limit: usize) -> Result<Vec<NumberedFile>, RepoError> {
        let patch = self.text(TextOptions::up_to(limit))?;
        Ok(NumberedFile::all_in(&patch.text, &patch.stat))
    }
}

impl NumberedFile {
    /// Splits the text of a patch into its files. One that the text has only in part gets no lines.
    pub fn all_in(text: &str, stat: &[FileStat]) -> Vec<Self> {
        let mut rest = text;
        let mut files = Vec::new();
        for stat in stat.iter().cloned() {
            let (own, after) = rest.split_at_checked(stat.bytes).unwrap_or_default();
            rest = after;
            // A file that changes its type has two sections. No line of a hunk begins like this.
            let lines = own.split("\ndiff --git ").flat_map(number).collect();
            files.push(Self { stat, lines });
        }
        files
    }
}

/// Numbers the lines of a section, and drops its header.
fn number(section: &str) -> Vec<NumberedLine> {
    let is_header = |line: &&str| !(line.starts_with(['@', '\\']) || line.starts_with("Binary"));
    let (mut old, mut new) = (0, 0);
    let mut lines = Vec::new();
    // `str::lines` would drop a carriage return at the end of a line.
    for line in section.split_terminator('\n').skip_while(is_header) {
        let (kind, text) = if let Some(text) = line.strip_prefix('+') {
            new += 1;
            (LineKind::Added { new }, text)
        } else if let Some(text) = line.strip_prefix('-') {
            old += 1;
            (LineKind::Removed { old }, text)
        } else if let Some(text) = line.strip_prefix(' ') {
            (old, new) = (old + 1, new + 1);
            (LineKind::Kept { old, new }, text)
        } else {
            (old, new) = lines_before(line).unwrap_or((old, new));
            (LineKind::Remark, line)
        };
        let text = text.to_owned();
        lines.push(NumberedLine { kind, text });
    }
    lines
}

/// Returns how many lines of both files come before a hunk such as `@@ -7,2 +9 @@`.
fn lines_before(head: &str) -> Option<(u64, u64)> {
    let (old, new) = head.strip_prefix("@@ -")?.split_once(" +")?;
    let before = |range: &str| {
        let first: u64 = range.split([',', ' ']).next()?.parse().ok()?;
        Some(first.saturating_sub(1))
    };
    Some((before(old)?, before(new)?))
}

#[cfg(test)]
mod tests {
    use super::LineKind::{Added, Kept, Remark, Removed};
    use super::*;

    #[test]
    fn lines_are_numbered_from_the_head_of_their_hunk_whatever_they_contain() {
        let section = "diff --git a/f b/f\n--- a/f\n+++ b/f\n@@ -7,2 +9,2 @@ fn f\n a\n--- b\n\
                       +@@ -1 +1 @@\r\n@@ -20 +22 @@\n-c\n\\ No newline at end of file\n+d\n";
        let lines = number(section);
        assert_eq!(
            Vec::from_iter(lines.iter().map(|line| (line.kind, line.text.as_str()))),
            [
                (Remark, "@@ -7,2 +9,2 @@ fn f"),
                (Kept { old: 7, new: 9 }, "a"),
                (Removed { old: 8 }, "-- b"),
                (Added { new: 10 }, "@@ -1 +1 @@\r"),
                (Remark, "@@ -20 +22 @@"),
                (Removed { old: 20 }, "c"),
                (Remark, "\\ No newline at end of file"),
                (Added { new: 22 }, "d"),
            ]
        );
    }
}
