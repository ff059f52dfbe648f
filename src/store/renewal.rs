//! The commit of a renewal: the first version of a proposal, merged with a later value of its ref
//! (`ledger-spec/change.md`, "Renewals"). The rules determine every byte of it. So a renewal brings
//! nothing into the ref that was not in the first version.

use std::collections::BTreeMap;

use crate::id::{EntryId, Oid};
use crate::ledger::RefProposal;
use crate::repo::{Carried, ObjectKind, Objects, RepoError, TreeFile};

/// The name of the author and committer.
const NAME: &str = "git-quorum";

/// The address of the author and committer.
const EMAIL: &str = "renewal@git-quorum.invalid";

/// The merge commit that renews a proposal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RenewalCommit {
    /// The later value of the ref: the first parent.
    from: Oid,
    /// The change of the first version. Its last commit is the second parent.
    change: Carried,
    /// The time of the author and committer, in seconds since 1970.
    seconds: u64,
    message: String,
}

impl RenewalCommit {
    /// Returns the commit that renews a proposal on a later value of its ref. Returns `None` if the
    /// value does not descend from the one that the proposal started from, or if one of the values
    /// is no commit.
    pub fn new(
        objects: &Objects,
        id: EntryId,
        first: &RefProposal,
        from: Oid,
    ) -> Result<Option<Self>, RepoError> {
        let (Some(start), Some(change)) = (first.from, first.to) else {
            return Ok(None);
        };
        let are_commits = objects.peel(from)? == from && objects.peel(change)? == change;
        if !are_commits || !objects.is_ancestor(start, from)? {
            return Ok(None);
        }
        // The time must not depend on who makes the commit.
        let seconds = objects.commit_time(from)?.saturating_add(1);
        Ok(Some(Self {
            from,
            change: Carried {
                from: start,
                to: change,
            },
            seconds,
            message: format!("Merge: {}\n\nProposal: {id}\n", first.title),
        }))
    }

    /// Stores the commit, and returns its id. Returns `None` if there is nothing to bring: the ref
    /// has the first version already, or has changed one of its paths.
    pub fn store(&self, objects: &Objects) -> Result<Option<Oid>, RepoError> {
        self.store_merged(objects, &BTreeMap::new())
    }

    /// The same as [`RenewalCommit::store`], with the files that were merged line by line.
    pub(super) fn store_merged(
        &self,
        objects: &Objects,
        merged: &BTreeMap<&[u8], TreeFile>,
    ) -> Result<Option<Oid>, RepoError> {
        if objects.is_ancestor(self.change.to, self.from)? {
            return Ok(None);
        }
        match objects.carry_merged(self.change, self.from, merged)? {
            Some(tree) => objects.write_commit(self.raw(tree).as_bytes()).map(Some),
            None => Ok(None),
        }
    }

    /// Returns whether `commit` is this merge. Its files are not looked at.
    pub fn is(&self, objects: &Objects, commit: Oid) -> Result<bool, RepoError> {
        let expected = self.raw(objects.tree_of(commit)?);
        Ok(*objects.expect(commit, ObjectKind::Commit)? == *expected.as_bytes())
    }

    /// The bytes of the commit, if it has this tree.
    fn raw(&self, tree: Oid) -> String {
        let (from, first, message) = (self.from, self.change.to, &self.message);
        let who = format!("{NAME} <{EMAIL}> {} +0000", self.seconds);
        format!(
            "tree {tree}\nparent {from}\nparent {first}\nauthor {who}\ncommitter {who}\n\n{message}"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::Digest;
    use crate::repo::testing::Sandbox;

    fn proposal(from: Oid, to: Oid) -> RefProposal {
        RefProposal {
            base: EntryId::new([1; 32]),
            change: Digest::of(b""),
            from: Some(from),
            name: "refs/heads/main".parse().unwrap(),
            because: vec![],
            carries: vec![],
            renews: None,
            rewrite: false,
            state: Digest::of(b""),
            text: String::new(),
            title: "Say hello".to_owned(),
            to: Some(to),
            touches: Vec::new(),
        }
    }

    #[test]
    fn a_renewal_commit_is_the_same_for_everybody_and_no_other_commit_passes_for_it() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("r");
        let base = sandbox.commit_text(&repo, &[], &[("a", "1")]);
        let to = sandbox.commit_text(&repo, &[base], &[("a", "1"), ("b", "1")]);
        let from = sandbox.commit_text(&repo, &[base], &[("a", "2")]);
        let objects = repo.objects().unwrap();
        let id = EntryId::new([7; 32]);
        let renewal = |from| RenewalCommit::new(&objects, id, &proposal(base, to), from).unwrap();
        let commit = renewal(from).unwrap();
        let stored = commit.store(&objects).unwrap().unwrap();
        assert!(commit.is(&objects, stored).unwrap());
        assert_eq!(commit.store(&objects).unwrap(), Some(stored));
        for parents in [vec![from, to], vec![to, from], vec![from, to, base]] {
            let other = sandbox.commit_text(&repo, &parents, &[("a", "2"), ("b", "1")]);
            assert!(!commit.is(&objects, other).unwrap());
        }
        let unrelated = sandbox.commit_text(&repo, &[], &[("a", "unrelated")]);
        assert_eq!(renewal(unrelated), None);
        // The ref went on from the first version, and took its change back.
        let undone = sandbox.commit_text(&repo, &[to], &[("a", "1")]);
        let contained = renewal(undone).unwrap();
        assert_eq!(contained.store(&objects).unwrap(), None);
    }
}
