//! The files of a small project, and random edits of them. No line occurs twice, so a line shows
//! which change wrote it.

use std::collections::{BTreeMap, BTreeSet};

use testutils::rng::Rng;

/// The charter merges the lines of the first three, and takes the third for a list.
pub const PATHS: [&str; 4] = ["code", "docs", "NEWS", "keys"];

/// How many headings a file has. No edit changes a heading.
const SECTIONS: usize = 3;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Files(pub BTreeMap<&'static str, Vec<String>>);

#[derive(Debug, Clone)]
pub enum Edit {
    Insert { line: String, after: String },
    Replace { old: String, new: String },
    Delete { line: String },
    Move { line: String, after: String },
}

pub fn heading(path: &str, section: usize) -> String {
    format!("# {path} {section}")
}

impl Files {
    pub fn first() -> Files {
        let mut files = BTreeMap::new();
        for path in PATHS {
            let lines = (0..SECTIONS).flat_map(|it| [heading(path, it), format!("{path} {it}")]);
            files.insert(path, lines.collect());
        }
        Files(files)
    }

    pub fn lines(&self) -> impl Iterator<Item = &String> {
        self.0.values().flatten()
    }

    /// Returns the lines that these files have more often than `other`.
    pub fn more_than(&self, other: &Files) -> BTreeSet<String> {
        let count = |files: &Files, line: &String| files.lines().filter(|it| *it == line).count();
        let more = self.lines().filter(|it| count(self, it) > count(other, it));
        more.cloned().collect()
    }

    /// Returns the file that has a line, and the index there.
    fn find(&mut self, line: &str) -> Option<(&mut Vec<String>, usize)> {
        self.0.values_mut().find_map(|file| {
            let index = file.iter().position(|it| it == line)?;
            Some((file, index))
        })
    }

    /// Returns the files after the edits. Returns `None` if one of them names a line that is missing,
    /// or writes one that is there.
    pub fn with(&self, edits: &[Edit]) -> Option<Files> {
        let mut files = self.clone();
        for edit in edits {
            match edit {
                Edit::Insert { line, after } => files.insert(line, after)?,
                Edit::Delete { line } => files.delete(line)?,
                Edit::Replace { old, new } => {
                    files.insert(new, old)?;
                    files.delete(old)?;
                }
                Edit::Move { line, after } => {
                    files.delete(line)?;
                    files.insert(line, after)?;
                }
            }
        }
        Some(files)
    }

    fn insert(&mut self, line: &str, after: &str) -> Option<()> {
        if self.find(line).is_some() {
            return None;
        }
        let (file, index) = self.find(after)?;
        file.insert(index + 1, line.to_owned());
        Some(())
    }

    fn delete(&mut self, line: &str) -> Option<()> {
        let (file, index) = self.find(line)?;
        file.remove(index);
        Some(())
    }

    /// Returns the edits that lead back from `after` to these files, apart from moved lines.
    pub fn revert_of(&self, after: &Files) -> Vec<Edit> {
        let added = after.more_than(self).into_iter();
        let mut edits = Vec::from_iter(added.map(|line| Edit::Delete { line }));
        let deleted = self.more_than(after);
        for pair in self.0.values().flat_map(|file| file.windows(2)) {
            if deleted.contains(&pair[1]) {
                edits.push(Edit::Insert {
                    line: pair[1].clone(),
                    after: pair[0].clone(),
                });
            }
        }
        edits
    }

    /// Returns an edit that fits these files. `new` is a line that nobody has written yet.
    pub fn random_edit(&self, rng: &mut Rng, new: String) -> Edit {
        let path = rng.pick(&["code", "code", "docs", "NEWS", "NEWS", "NEWS", "keys"]);
        let after = heading(path, rng.below(if path == "NEWS" { 1 } else { SECTIONS }));
        let mut lines = self.0[path].clone();
        lines.retain(|it| !it.starts_with('#'));
        if lines.is_empty() || rng.chance(if path == "NEWS" { 85 } else { 25 }) {
            return Edit::Insert { line: new, after };
        }
        let line = rng.pick(&lines);
        match rng.below(10) {
            0..2 => Edit::Delete { line },
            2..4 => Edit::Move {
                line,
                after: heading(rng.pick(&PATHS), rng.below(SECTIONS)),
            },
            _ => Edit::Replace { old: line, new },
        }
    }
}
