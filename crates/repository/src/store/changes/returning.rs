//! Finds what a change would bring back although a decision has deleted it (`ledger-spec/merging.md`,
//! "Nothing deleted comes back").
//!
//! A move is a deletion and an addition. If the ref has made the same deletion, equal edits would
//! leave only the addition.

use std::collections::HashSet;

use git_quorum_core::lines::{added, deleted_twice};

use super::file_merge::{FileMerger, MergedFile};
use crate::repo::{ChangedFile, RepoError, TreeFile};

/// The files of a change, by what the ref has done to them since.
#[derive(Default)]
pub(super) struct SortedFiles {
    /// The ref has not changed these.
    pub untouched: Vec<ChangedFile>,
    /// The ref has the result of these already.
    pub equal: Vec<ChangedFile>,
    /// These are merged line by line, each with the version that the ref has now and the result.
    pub merged: Vec<(ChangedFile, TreeFile, MergedFile)>,
}

impl SortedFiles {
    /// Returns a path at which something deleted would come back. Adds what it reads to `cost`, and
    /// also returns a path if that exceeds a limit.
    pub(crate) fn returning(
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

        if !merger.pay_for(both_sides(&self.equal), cost)? {
            return Ok(self.equal.first().map(|file| file.path.as_slice()));
        }
        let mut dropped = HashSet::new();
        let mut add_dropped = |lines: &[&[u8]]| dropped.extend(lines.iter().map(|it| it.to_vec()));
        for file in &self.equal {
            let (old, new) = (merger.text_of(file.old)?, merger.text_of(file.new)?);
            add_dropped(&deleted_twice(&old, [&new, &new, &new]));
        }
        for (file, latest, result) in &self.merged {
            let (old, new) = (merger.text_of(file.old)?, merger.text_of(file.new)?);
            let latest = merger.text_of(Some(*latest))?;
            add_dropped(&deleted_twice(&old, [&new, &latest, &result.content]));
        }
        if dropped.is_empty() {
            return Ok(None);
        }

        if !merger.pay_for(both_sides(&self.untouched), cost)? {
            return Ok(self.untouched.first().map(|file| file.path.as_slice()));
        }
        let brings_back = |before: &[u8], after: &[u8]| {
            added(before, after)
                .into_iter()
                .any(|line| dropped.contains(line))
        };
        for file in &self.untouched {
            if brings_back(&merger.text_of(file.old)?, &merger.text_of(file.new)?) {
                return Ok(Some(&file.path));
            }
        }
        for (file, latest, result) in &self.merged {
            if brings_back(&merger.text_of(Some(*latest))?, &result.content) {
                return Ok(Some(&file.path));
            }
        }
        Ok(None)
    }
}

fn both_sides(files: &[ChangedFile]) -> impl Iterator<Item = TreeFile> {
    files.iter().flat_map(|file| [file.old, file.new]).flatten()
}
