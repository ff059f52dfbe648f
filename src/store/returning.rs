//! Finds what a change would bring back although a decision has deleted it (`ledger-spec/change.md`,
//! "Nothing deleted comes back").
//!
//! A move is a deletion and an addition. If the ref has made the same deletion, equal edits would
//! leave only the addition.

use std::collections::HashSet;

use super::file_merge::FileMerger;
use crate::lines::lines_only_in;
use crate::repo::{ChangedFile, RepoError, TreeFile};

/// The files of a change, by what the ref has done to them since.
#[derive(Default)]
pub(super) struct SortedFiles {
    /// The ref has not changed these.
    pub untouched: Vec<ChangedFile>,
    /// The ref has the result of these already.
    pub equal: Vec<ChangedFile>,
    /// These are merged line by line, each with the version that the ref has now.
    pub merged: Vec<(ChangedFile, TreeFile)>,
}

impl SortedFiles {
    /// Returns a path at which something deleted would come back. Adds what it reads to `cost`, and
    /// also returns a path if that exceeds a limit.
    pub fn returning(
        &self,
        merger: &mut FileMerger<'_>,
        cost: &mut usize,
    ) -> Result<Option<&[u8]>, RepoError> {
        if self.untouched.is_empty() && self.merged.is_empty() {
            return Ok(None);
        }
        if let Some(deleted) = self.equal.iter().find(|file| file.new.is_none())
            && self.untouched.iter().any(|file| file.old.is_none())
        {
            return Ok(Some(&deleted.path));
        }

        let merged = || {
            self.merged
                .iter()
                .map(|(file, latest)| (file, Some(*latest)))
        };
        let mut dropped = HashSet::new();
        if !merger.pay_for(both_sides(&self.equal), cost)? {
            return Ok(self.equal.first().map(|file| file.path.as_slice()));
        }
        for (file, latest) in self
            .equal
            .iter()
            .map(|file| (file, file.new))
            .chain(merged())
        {
            dropped.extend(only_in(merger, file.old, [file.new, latest])?);
        }
        if dropped.is_empty() {
            return Ok(None);
        }

        if !merger.pay_for(both_sides(&self.untouched), cost)? {
            return Ok(self.untouched.first().map(|file| file.path.as_slice()));
        }
        for (file, latest) in self
            .untouched
            .iter()
            .map(|file| (file, None))
            .chain(merged())
        {
            let added = only_in(merger, file.new, [file.old, latest])?;
            if added.iter().any(|line| dropped.contains(line)) {
                return Ok(Some(&file.path));
            }
        }
        Ok(None)
    }
}

fn both_sides(files: &[ChangedFile]) -> impl Iterator<Item = TreeFile> {
    files.iter().flat_map(|file| [file.old, file.new]).flatten()
}

fn only_in(
    merger: &FileMerger<'_>,
    file: Option<TreeFile>,
    [one, other]: [Option<TreeFile>; 2],
) -> Result<Vec<Vec<u8>>, RepoError> {
    let (text, one, other) = (
        merger.text_of(file)?,
        merger.text_of(one)?,
        merger.text_of(other)?,
    );
    Ok(lines_only_in(&text, [&one, &other])
        .into_iter()
        .map(<[u8]>::to_vec)
        .collect())
}
