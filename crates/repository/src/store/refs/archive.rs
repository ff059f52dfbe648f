//! One ref of a clone that keeps the commits of all its settled proposals.
//!
//! Git reads every ref in each fetch, so a ref for each proposal would slow a clone down for ever.
//! The archive is a chain of *links*: commits whose first parent is the link before, and whose other
//! parents are the proposed commits. The chain starts at a link without parents.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::{EntryId, Oid};

use crate::repo::{ObjectKind, RefEdit, RefError, RepoError};
use crate::store::read::loaded::Loaded;

/// The most commits that one link keeps.
const COMMITS_PER_LINK: usize = 64;

/// The early date keeps the links out of Git's walks, which take the latest commits first.
const IDENTITY: &str = "git-quorum <archive@git-quorum.invalid> 1000000000 +0000";

/// The first link of a chain, and the commits that its other links keep.
struct Chain {
    root: Oid,
    commits: BTreeSet<Oid>,
}

impl Loaded {
    /// Replaces the refs of these proposals by links in the archive, if they fill at least one.
    pub fn archive(&self, proposals: &[EntryId]) -> Result<(), RefError> {
        let repo = self.objects.repo();
        // Another process may have done this since the ledger was read.
        let refs = repo.list(&[self.refs.prefix()])?;
        let mut moving = BTreeMap::new();
        for id in proposals {
            // A withdrawn commit is meant to go, and those that are stacked on it would keep it.
            let mut below = self.tally.undecided_below(*id);
            if below.any(|lower| self.tally.is_withdrawn(lower)) {
                continue;
            }
            let name = self.refs.proposal(*id);
            // An annotated tag cannot be a parent, and keeps its ref.
            if let Some(&value) = refs.get(&name)
                && let Some((ObjectKind::Commit, _)) = self.objects.read_header(value)?
            {
                moving.insert(name, value);
            }
        }
        if !Self::fills_a_link(moving.len()) {
            return Ok(());
        }
        let old = refs.get(&self.refs.archive()).copied();
        let base = match old {
            Some(link) => link,
            None => self.write_link(&[])?,
        };
        // An earlier run may have stopped before its deletions. Nothing is added until those work.
        let kept = self.read_chain(base)?.commits;
        let (left_over, moving): (BTreeMap<_, _>, BTreeMap<_, _>) =
            moving.into_iter().partition(|(_, it)| kept.contains(it));
        repo.transaction(&deletions(left_over))?;
        if !Self::fills_a_link(moving.len()) {
            return Ok(());
        }
        let new = self.add_links(base, moving.values().copied().collect())?;
        // A transaction that is killed can take effect in part, so the archive has its own.
        repo.transaction(&[RefEdit::change(self.refs.archive(), old, Some(new))])?;
        repo.transaction(&deletions(moving))
    }

    /// Returns whether so many refs are worth archiving.
    pub fn fills_a_link(refs: usize) -> bool {
        refs >= COMMITS_PER_LINK
    }

    /// Takes a dormant change and those stacked on it out of the archive, before its author withdraws
    /// it. It may hold a secret. Does nothing for other proposals.
    pub(in crate::store) fn unarchive(&self, id: EntryId) -> Result<(), RefError> {
        let tally = &self.tally;
        if tally.is_unsettled(id) || tally.was_decided(id) {
            return Ok(());
        }
        let repo = self.objects.repo();
        let Some(old) = repo.read(&self.refs.archive())? else {
            return Ok(());
        };
        let Chain { root, mut commits } = self.read_chain(old)?;
        let count = commits.len();
        let first = tally.first_version(id);
        let mut leaving = Vec::from_iter(tally.versions(id));
        for upper in tally.dormant() {
            if tally.undecided_below(upper.id).any(|lower| lower == first) {
                leaving.push(upper.id);
            }
        }
        let is_gone = |other| leaving.contains(&other) || tally.is_withdrawn(other);
        for commit in leaving.iter().filter_map(|it| tally.ref_change(*it)?.to) {
            if tally
                .proposals_of(Some(commit))
                .all(|it| is_gone(it.id) && !tally.is_decided(it.id))
            {
                commits.remove(&commit);
            }
        }
        if commits.len() == count {
            return Ok(());
        }
        let new = self.add_links(root, commits)?;
        repo.transaction(&[RefEdit::change(self.refs.archive(), Some(old), Some(new))])
    }

    fn read_chain(&self, end: Oid) -> Result<Chain, RepoError> {
        let mut commits = BTreeSet::new();
        let mut root = end;
        while let [before, kept @ ..] = self.objects.parents(root)?.as_slice() {
            commits.extend(kept);
            root = *before;
        }
        Ok(Chain { root, commits })
    }

    /// Extends a chain, and returns its new end.
    fn add_links(&self, mut end: Oid, commits: BTreeSet<Oid>) -> Result<Oid, RepoError> {
        for some in Vec::from_iter(commits).chunks(COMMITS_PER_LINK) {
            end = self.write_link(&[&[end], some].concat())?;
        }
        Ok(end)
    }

    fn write_link(&self, parents: &[Oid]) -> Result<Oid, RepoError> {
        let mut raw = format!("tree {}\n", self.tally.dag().format().empty_tree());
        for parent in parents {
            raw += &format!("parent {parent}\n");
        }
        raw += &format!("author {IDENTITY}\ncommitter {IDENTITY}\n\nKeep settled proposals\n");
        self.objects.write_commit(raw.as_bytes())
    }
}

fn deletions(refs: BTreeMap<String, Oid>) -> Vec<RefEdit> {
    Vec::from_iter(refs.into_iter().map(|(name, it)| RefEdit::delete(name, it)))
}
