//! Where two changes of a ref meet. Changes that do not meet can both go in, in any order.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use git_quorum_core::charter::Charter;
use git_quorum_core::consensus::{Proposal, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;

use super::passed::{Move, Passed};
use crate::repo::{ChangedFile, Objects, RepoError, fold, lock_command};

/// The paths of the files that a change touches.
#[derive(Debug, Clone, Default)]
pub struct ChangedPaths {
    /// The files, sorted by path.
    pub(in crate::store) files: Vec<ChangedFile>,
    /// How many of the paths have each form in which file systems compare names.
    folded: BTreeMap<String, usize>,
}

impl ChangedPaths {
    /// Returns the paths that differ between two commits. `None` stands for an empty tree.
    pub fn between(
        objects: &Objects,
        from: Option<Oid>,
        to: Option<Oid>,
    ) -> Result<Self, RepoError> {
        objects.changed_files(from, to).map(Self::of)
    }

    /// Returns the paths of these files, which are sorted by path.
    pub(in crate::store) fn of(files: Vec<ChangedFile>) -> Self {
        let mut counts = BTreeMap::new();
        for file in &files {
            *counts.entry(folded(&file.path)).or_default() += 1;
        }
        Self {
            files,
            folded: counts,
        }
    }

    /// The same, and respects the exceptions in the charter's policy. Lock files stay.
    pub fn without_edits_merged_under(self, charter: &Charter) -> Self {
        self.without_edits_of(|path| {
            charter.merging_of(path).is_some() && lock_command(path).is_none()
        })
    }

    fn without_edits_of(mut self, is_merged: impl Fn(&[u8]) -> bool) -> Self {
        self.files
            .retain(|file| file.old.is_none() || file.new.is_none() || !is_merged(&file.path));
        Self::of(self.files)
    }

    /// Returns the file with exactly this path, or `None` if the change leaves it alone.
    pub(in crate::store) fn file(&self, path: &[u8]) -> Option<&ChangedFile> {
        let place = self.files.binary_search_by_key(&path, |file| &file.path);
        self.files.get(place.ok()?)
    }

    /// Returns the paths of this change that meet a path of the other one.
    ///
    /// Two paths meet if they are equal, or if one is a directory of the other. Names that some
    /// file system takes for one name are equal here.
    pub fn meeting(&self, other: &Self) -> Vec<String> {
        let paths = self.files.iter().map(|file| &file.path);
        paths
            .filter(|path| other.meets(&folded(path)))
            .map(|path| String::from_utf8_lossy(path).into_owned())
            .collect()
    }

    /// Returns whether a path of this change meets a path of the other one.
    pub fn meets_any(&self, other: &Self) -> bool {
        self.folded.keys().any(|path| other.meets(path))
    }

    /// Returns whether a path of this change meets this one.
    pub fn meets_path(&self, path: &[u8]) -> bool {
        self.meets(&folded(path))
    }

    /// Returns whether a path of this change meets a folded path.
    pub(in crate::store) fn meets(&self, path: &str) -> bool {
        self.folded.contains_key(path) || self.meets_as_directory(path)
    }

    /// Returns the file with exactly this path, if no other path of the change meets it.
    pub(super) fn sole_file(&self, path: &[u8]) -> Option<&ChangedFile> {
        let name = folded(path);
        if self.folded.get(&name) != Some(&1) || self.meets_as_directory(&name) {
            return None;
        }
        self.file(path)
    }

    fn meets_as_directory(&self, path: &str) -> bool {
        let mut directories = path
            .match_indices('/')
            .filter_map(|(end, _)| path.get(..end));
        let is_directory_taken = directories.any(|directory| self.folded.contains_key(directory));
        // In the sorted set, the paths in a directory come first after the directory's name and a
        // slash.
        let start = format!("{path}/");
        let next = self.folded.range(start.clone()..).next();
        let is_taken_as_directory = next.is_some_and(|(next, _)| next.starts_with(&start));
        is_directory_taken || is_taken_as_directory
    }
}

/// What changed in a ref since proposals were made, up to one decision (`ledger-spec/change.md`,
/// "Renewals"). Looks at each move once.
pub(in crate::store) struct ChangedSince<'a> {
    tally: &'a Tally,
    objects: &'a Objects,
    /// The last decision.
    base: EntryId,
    by_move: BTreeMap<Move, ChangedPaths>,
}

/// The paths of the moves that a first version has passed.
pub(in crate::store) struct PassedPaths<'a> {
    /// What changed since: by each decision in order, and then in all. A path can have changed and
    /// changed back.
    pub since: Vec<&'a ChangedPaths>,
    /// What others changed before the lower change of a stacked proposal landed.
    pub by_others: Vec<&'a ChangedPaths>,
}

impl<'a> ChangedSince<'a> {
    pub(crate) fn until(base: EntryId, (tally, objects): (&'a Tally, &'a Objects)) -> Self {
        Self {
            tally,
            objects,
            base,
            by_move: BTreeMap::new(),
        }
    }

    /// Returns what changed since a change. `stacked` is its proposal, if that is stacked. Returns
    /// `None` if all paths count as changed.
    pub(crate) fn changes(
        &mut self,
        change: &RefProposal,
        stacked: Option<&Proposal>,
    ) -> Result<Option<PassedPaths<'_>>, RepoError> {
        let passed = match stacked {
            Some(stacked) => Passed::by_stacked(self.tally, self.objects, stacked, self.base)?,
            None => Passed::by_ordinary(self.tally, change, self.base),
        };
        let Some(mut passed) = passed else {
            return Ok(None);
        };
        passed.since.push(Move {
            from: change.from,
            to: self.tally.ref_change(self.base).and_then(|base| base.to),
        });
        for step in passed.since.iter().chain(&passed.by_others) {
            if let Entry::Vacant(new) = self.by_move.entry(*step) {
                new.insert(ChangedPaths::between(self.objects, step.from, step.to)?);
            }
        }
        Ok(Some(PassedPaths {
            since: self.paths_of(&passed.since),
            by_others: self.paths_of(&passed.by_others),
        }))
    }

    fn paths_of(&self, moves: &[Move]) -> Vec<&ChangedPaths> {
        moves.iter().filter_map(|it| self.by_move.get(it)).collect()
    }
}

/// Returns a path in the form in which file systems compare names.
pub(super) fn folded(path: &[u8]) -> String {
    let text = String::from_utf8_lossy(path);
    let parts: Vec<_> = text.split('/').map(fold).collect();
    parts.join("/")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::{File, Sandbox};

    #[test]
    fn paths_meet_if_any_file_system_could_confuse_them() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let base = sandbox.commit_text(&repo, &[], &[("x", "1")]);
        let objects = repo.objects().unwrap();
        let change = |path: &str, text: &str| {
            let to = sandbox.commit_text(&repo, &[base], &[("x", "1"), (path, text)]);
            ChangedPaths::between(&objects, Some(base), Some(to)).unwrap()
        };
        let meet = |ours: &str, theirs: &str| {
            let meeting = change(ours, "1").meeting(&change(theirs, "2"));
            assert!(meeting.is_empty() || meeting == [ours]);
            !meeting.is_empty()
        };
        assert!(!meet("a", "b") && !meet("a/b", "a/c") && !meet("a", "ab") && !meet("a-b", "a/b"));
        for (ours, theirs) in [
            ("a", "a"),
            ("a", "a/b"),
            ("a/b", "a"),
            ("README", "readme/x"),
        ] {
            assert!(meet(ours, theirs), "{ours} {theirs}");
        }
        assert!(meet("\u{e9}", "e\u{301}") && meet("d/Stra\u{df}e", "D/STRASSE"));
    }

    #[test]
    fn a_link_a_submodule_and_a_new_mode_meet_changes_of_the_same_path_and_below() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let commit = |files: &[File<'_>]| Some(sandbox.commit(&repo, &[], files));
        let plain: File<'_> = (b"d/a", "100644", b"1");
        let base = commit(&[plain]);
        let submodule = "1".repeat(40);
        let objects = repo.objects().unwrap();
        let paths = |to| ChangedPaths::between(&objects, base, to).unwrap();
        let edit = paths(commit(&[(b"d/a", "100644", b"2")]));
        for other in [
            (&b"d"[..], "120000", &b"elsewhere"[..]),
            (b"d", "160000", submodule.as_bytes()),
            (b"d/a", "100755", b"1"),
        ] {
            assert_eq!(edit.meeting(&paths(commit(&[other]))), ["d/a"], "{other:?}");
        }
        let beside = paths(commit(&[plain, (b"e", "120000", b"d")]));
        assert!(!edit.meets_any(&beside));
    }
}
