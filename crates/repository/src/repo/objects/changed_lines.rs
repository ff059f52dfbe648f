//! Counts the lines of a change, without regard to their order.

use std::collections::HashMap;

use git_quorum_core::id::Oid;

use super::change::TreeFile;
use super::database::{MAX_BYTES, ObjectKind, Objects};
use crate::repo::RepoError;

impl Objects {
    /// Returns how many lines a change adds and removes. A line that only moves within its file does
    /// not count, and neither does a binary file. The time is in proportion to the size of the files.
    ///
    /// # Errors
    /// If an object cannot be read, or the change exceeds a limit.
    pub fn changed_lines(&self, from: Option<Oid>, to: Option<Oid>) -> Result<usize, RepoError> {
        let mut count = 0;
        for file in self.changed_files(from, to)? {
            count += differing_lines(&self.text_of(file.old)?, &self.text_of(file.new)?);
        }
        Ok(count)
    }

    /// Returns the text of a file. It is empty if the file is absent, binary or too large to read.
    pub fn small_text(&self, file: Option<TreeFile>) -> Result<String, RepoError> {
        if let Some(file) = file
            && file.is_regular()
            && self.size_of(file.oid)? > MAX_BYTES
        {
            return Ok(String::new());
        }
        Ok(String::from_utf8_lossy(&self.text_of(file)?).into_owned())
    }

    /// Returns the bytes of a file of text, and none for anything else.
    fn text_of(&self, file: Option<TreeFile>) -> Result<Vec<u8>, RepoError> {
        let Some(file) = file.filter(|file| file.is_regular()) else {
            return Ok(Vec::new());
        };
        let bytes = self.expect(file.oid, ObjectKind::Blob)?;
        Ok(if bytes.contains(&0) {
            Vec::new()
        } else {
            bytes
        })
    }
}

/// How often each line occurs. Indentation does not count, and neither do blank lines.
#[derive(Debug, Default)]
pub struct LineCounts(HashMap<String, usize>);

impl LineCounts {
    pub fn of<'a>(lines: impl IntoIterator<Item = &'a str>) -> Self {
        let mut counts = HashMap::new();
        for line in lines {
            *counts.entry(line.trim().to_owned()).or_default() += 1;
        }
        Self(counts)
    }

    pub fn add(&mut self, other: Self) {
        for (line, count) in other.0 {
            *self.0.entry(line).or_default() += count;
        }
    }

    /// Removes a line once. Returns `false` if it is missing.
    pub fn take(&mut self, line: &str) -> bool {
        match self.0.get_mut(line.trim()) {
            None | Some(0) => line.trim().is_empty(),
            Some(count) => {
                *count -= 1;
                true
            }
        }
    }
}

fn differing_lines(old: &[u8], new: &[u8]) -> usize {
    surplus(old, new)
        .into_values()
        .map(isize::unsigned_abs)
        .sum()
}

/// Returns for each line how many more of it `new` has than `old`.
pub(super) fn surplus<'a>(old: &'a [u8], new: &'a [u8]) -> HashMap<&'a [u8], isize> {
    let mut surplus = HashMap::new();
    for (text, sign) in [(old, -1), (new, 1)] {
        for line in text.split_inclusive(|byte| *byte == b'\n') {
            *surplus.entry(line).or_default() += sign;
        }
    }
    surplus
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edited_line_counts_twice_and_a_moved_one_not_at_all() {
        assert_eq!(differing_lines(b"a\nb\nc\n", b"c\na\nB\n"), 2);
        assert_eq!(differing_lines(b"", b"a\na\na"), 3);
    }
}
