//! Finds the conflicts that Git reports, and that a merge by paths and lines cannot see
//! (`ledger-spec/duties.md`, "Guards"). Starts Git only if the changed paths allow such a conflict.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::Oid;

use crate::repo::text::clean_bytes;
use crate::repo::{Carried, ChangedFile, Objects, RepoError, TreeFile};

impl Objects {
    /// Returns the paths at which an attribute or a move makes a change conflict with the commit
    /// `onto`. In a batch, `earlier` has the changes that go onto that commit first.
    pub fn git_conflicts(
        &self,
        change: Carried,
        onto: Oid,
        earlier: &[Carried],
    ) -> Result<Vec<String>, RepoError> {
        let own = Side::of(self, change, &[])?;
        let branch = Side::of(self, Carried { to: onto, ..change }, earlier)?;
        let diverged = own.diverged_from(&branch);
        let mut paths = BTreeSet::new();
        for commit in &branch.attribute_sources {
            paths.extend(self.unmergeable_in(*commit, &diverged)?);
        }
        if own.may_move_away_from(self, &branch)? || branch.may_move_away_from(self, &own)? {
            let mut found = self.ask_git(change, onto, earlier)?;
            // The charter says how an edit merges. Unlike Git, it may join two additions to a list.
            found.retain(|path| !own.edits(path));
            paths.extend(found);
        }
        Ok(paths.iter().map(|path| clean_bytes(path)).collect())
    }

    /// Returns the paths that conflict in Git's merge, with the start of the change as its base.
    fn ask_git(
        &self,
        change: Carried,
        onto: Oid,
        earlier: &[Carried],
    ) -> Result<Vec<Vec<u8>>, RepoError> {
        let repo = self.repo().with_scratch_objects()?;
        let objects = repo.objects()?;
        let mut ours = repo.trial_commit(self.tree_of(onto)?, &[change.from])?;
        for part in earlier {
            // Only moves matter here, so a part's own version can stand for a merged file.
            let files = self.changed_files(Some(part.from), Some(part.to))?;
            let versions = files.iter().filter_map(|it| Some((&*it.path, it.new?)));
            if let Some(tree) = objects.carry_merged(*part, ours, &versions.collect())? {
                ours = repo.trial_commit(tree, &[change.from])?;
            }
        }
        let theirs = repo.trial_commit(self.tree_of(change.to)?, &[change.from])?;
        Ok(repo.into_trial_merge(ours, theirs)?.conflicts)
    }
}

/// What one side of a merge does to the files of the base.
struct Side {
    files: BTreeMap<Vec<u8>, ChangedFile>,
    /// A commit with its directories. `None` if parts of a batch may have removed some.
    commit: Option<Oid>,
    /// The commits whose `.gitattributes` it has.
    attribute_sources: Vec<Oid>,
}

impl Side {
    fn of(objects: &Objects, first: Carried, parts: &[Carried]) -> Result<Self, RepoError> {
        let files = objects.changed_files(Some(first.from), Some(first.to))?;
        let mut side = Self {
            files: files.into_iter().map(|it| (it.path.clone(), it)).collect(),
            commit: Some(first.to),
            attribute_sources: vec![first.to],
        };
        for part in parts {
            for file in objects.changed_files(Some(part.from), Some(part.to))? {
                let new = file.new;
                if new.is_none() {
                    side.commit = None;
                }
                if file.path.ends_with(b".gitattributes") {
                    side.attribute_sources.push(part.to);
                }
                side.files.entry(file.path.clone()).or_insert(file).new = new;
            }
        }
        Ok(side)
    }

    fn edits(&self, path: &[u8]) -> bool {
        self.files
            .get(path)
            .is_some_and(|it| it.old.is_some() && it.new.is_some())
    }

    fn added(&self) -> impl Iterator<Item = &[u8]> {
        self.files
            .values()
            .filter(|it| it.old.is_none())
            .map(|it| &*it.path)
    }

    fn removed(&self) -> impl Iterator<Item = &[u8]> {
        self.files
            .values()
            .filter(|it| it.new.is_none())
            .map(|it| &*it.path)
    }

    /// Returns the files to which both sides give different new contents.
    fn diverged_from(&self, other: &Self) -> Vec<&[u8]> {
        let mut paths = Vec::new();
        for (path, file) in &self.files {
            if let Some(theirs) = other.files.get(path)
                && have_diverged([file.old, file.new, theirs.new])
            {
                paths.push(path.as_slice());
            }
        }
        paths
    }

    /// Returns whether this side may have moved a file that the other one removes, or a directory to
    /// which the other one adds a file.
    fn may_move_away_from(&self, objects: &Objects, other: &Self) -> Result<bool, RepoError> {
        if self.added().next().is_none() {
            return Ok(false);
        }
        let removed = BTreeSet::from_iter(self.removed());
        if other.removed().any(|path| removed.contains(path)) {
            return Ok(true);
        }
        let shrunk = BTreeSet::from_iter(self.removed().flat_map(directories_above));
        let grown = BTreeSet::from_iter(other.added().flat_map(directories_above));
        for directory in shrunk.intersection(&grown) {
            let Some(commit) = self.commit else {
                return Ok(true);
            };
            if objects.entry_at(commit, directory)?.is_none() {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

fn directories_above(path: &[u8]) -> impl Iterator<Item = &[u8]> {
    (0..path.len()).filter_map(|end| path.get(..=end)?.strip_suffix(b"/"))
}

/// Returns whether three versions of a file all have different contents.
pub(super) fn have_diverged(versions: [Option<TreeFile>; 3]) -> bool {
    let [a, b, c] = versions.map(|version| version.map(|it| it.oid));
    a != b && b != c && a != c
}
