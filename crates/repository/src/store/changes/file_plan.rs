//! Works out what a change does to each file of a later commit (`ledger-spec/merging.md`). Stores
//! nothing.

use std::collections::BTreeMap;

use git_quorum_core::charter::Charter;
use git_quorum_core::lines::{self, Merging};

use super::changed_paths::{ChangedPaths, folded};
use super::file_merge::{FileMerge, FileMerger, MergedFile, Versions};
use super::returning::SortedFiles;
use crate::repo::{ChangedFile, RepoError, TreeFile};

/// Says which files are merged line by line, and how.
#[derive(Clone, Copy)]
pub(in crate::store) enum Rules<'a> {
    /// The rules of a charter for renewals and batches.
    Of(&'a Charter),
    /// The rules for a forge proposal: all files are merged, and none is a list.
    Forge,
}

impl Rules<'_> {
    fn merges_equal_edits(self) -> bool {
        match self {
            Self::Of(charter) => charter.version().merges_equal_edits,
            Self::Forge => true,
        }
    }

    fn merging_of(self, path: &[u8]) -> Option<Merging> {
        match self {
            Self::Of(charter) => charter.merging_of(path),
            Self::Forge => Some(Merging::EqualEdits),
        }
    }
}

/// A file that keeps a change from being carried over.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FileConflict {
    /// The path.
    pub path: Vec<u8>,
    /// The pieces that conflict. Empty if the file is not merged line by line.
    pub pieces: Vec<lines::Conflict>,
}

/// What a change does to the latest value of its ref.
#[derive(Default)]
pub(in crate::store) struct FilePlan {
    /// The files that differ afterwards, by path.
    pub files: Vec<ChangedFile>,
    /// Those that are merged line by line.
    pub merged: BTreeMap<Vec<u8>, MergedFile>,
    /// Whether a file is left out, because the ref has its result already.
    pub leaves_out: bool,
    pub conflicts: Vec<FileConflict>,
    /// The bytes that all merges so far have cost, with these.
    pub cost: usize,
}

impl FilePlan {
    /// Starts a plan after merges that have cost this many bytes.
    pub(crate) fn after(cost: usize) -> Self {
        Self {
            cost,
            ..Self::default()
        }
    }

    /// Plans the files of a change. `later` has what changed since, in order.
    pub(crate) fn add_files(
        &mut self,
        own: Vec<ChangedFile>,
        later: &[&ChangedPaths],
        rules: Rules<'_>,
        merger: &mut FileMerger<'_>,
    ) -> Result<(), RepoError> {
        let merges_equal_edits = rules.merges_equal_edits();
        let mut sorted = SortedFiles::default();
        for file in own {
            let name = folded(&file.path);
            let meeting: Vec<_> = later
                .iter()
                .copied()
                .filter(|paths| paths.meets(&name))
                .collect();
            if meeting.is_empty() {
                self.files.push(file.clone());
                sorted.untouched.push(file);
            } else if merges_equal_edits && has_result(&file, &meeting) {
                self.leaves_out = true;
                sorted.equal.push(file);
            } else if let Some(merging) = rules.merging_of(&file.path)
                && let Some(versions) = versions(&file, &meeting)
            {
                match merger.merge(merging, &versions, &mut self.cost)? {
                    FileMerge::Clean(merged) => {
                        self.add_merged(&file.path, versions.latest, merged.clone());
                        sorted.merged.push((file, versions.latest, merged));
                    }
                    FileMerge::Lines(pieces) => self.add_conflict(file.path, pieces),
                    FileMerge::Impossible => self.add_conflict(file.path, Vec::new()),
                }
            } else {
                self.add_conflict(file.path, Vec::new());
            }
        }
        if merges_equal_edits
            && self.conflicts.is_empty()
            && let Some(path) = sorted.returning(merger, &mut self.cost)?
        {
            self.add_conflict(path.to_vec(), Vec::new());
        }
        Ok(())
    }

    pub(crate) fn is_permitted(&self) -> bool {
        self.conflicts.is_empty() && !self.has_nothing_left()
    }

    /// Whether the change has files, and the ref has all their edits.
    pub(crate) fn has_nothing_left(&self) -> bool {
        self.files.is_empty() && (self.leaves_out || !self.merged.is_empty())
    }

    pub(crate) fn merged_files(&self) -> BTreeMap<&[u8], TreeFile> {
        self.merged
            .iter()
            .map(|(path, merged)| (path.as_slice(), merged.file))
            .collect()
    }

    fn add_merged(&mut self, path: &[u8], latest: TreeFile, merged: MergedFile) {
        if merged.file != latest {
            self.files.push(ChangedFile {
                path: path.to_vec(),
                old: Some(latest),
                new: Some(merged.file),
            });
        }
        self.merged.insert(path.to_vec(), merged);
    }

    pub(crate) fn add_conflict(&mut self, path: Vec<u8>, pieces: Vec<lines::Conflict>) {
        self.conflicts.push(FileConflict { path, pieces });
    }
}

/// Returns whether the later changes that meet a file leave it as its own change would, and no other
/// path meets it.
fn has_result(file: &ChangedFile, meeting: &[&ChangedPaths]) -> bool {
    let later: Option<Vec<_>> = meeting
        .iter()
        .map(|paths| paths.sole_file(&file.path))
        .collect();
    later.is_some_and(|later| later.last().is_some_and(|last| last.new == file.new))
}

/// Returns the versions of a file in its change, and in the later changes that meet it. Returns `None`
/// if the file is absent in one of them, or if another path meets it.
fn versions(file: &ChangedFile, meeting: &[&ChangedPaths]) -> Option<Versions> {
    let mut since = Vec::new();
    for paths in meeting {
        let later = paths.sole_file(&file.path)?;
        since.extend([later.old?, later.new?]);
    }
    Some(Versions {
        old: file.old?,
        new: file.new?,
        latest: *since.last()?,
        since,
    })
}
