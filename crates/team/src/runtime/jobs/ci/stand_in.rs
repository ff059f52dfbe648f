//! The commits that a tester pushes in place of a change.
//!
//! Workflows find what has changed from `HEAD^`, or from the branch's value before the push. On the
//! commit that lands, these would show only its last part.
//!
//! Both commits have a message like that of GitHub's trial merge, which linters of messages let pass.

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::{Ident, Repo};

use super::branch::ScratchBranch;
use crate::ci_change::CiChange;
use crate::error::Result;

/// The commits of one attempt. They are the same after a restart, and new for each attempt, so no
/// status of an earlier attempt counts.
#[derive(Debug, Clone, Copy)]
pub(super) struct StandIn {
    /// It has the tree of `from`, and starts no workflow. `None` for a new ref.
    pub base: Option<Oid>,
    /// It has the tree that lands, and `base` as its first parent.
    pub tested: Oid,
}

impl StandIn {
    pub(super) fn write(repo: &Repo, change: &CiChange, branch: &ScratchBranch) -> Result<Self> {
        let objects = repo.objects()?;
        let by = Ident {
            name: "git-quorum".to_owned(),
            email: "ci@git-quorum.invalid".to_owned(),
            seconds: objects.commit_time(change.to)?,
        };
        let mut base = None;
        let mut into = branch.name();
        if let Some(from) = change.from {
            let message = format!("Merge {from} into {into} [skip ci]\n");
            let commit = repo.commit_tree(objects.tree_of(from)?, &[from], &message, &by)?;
            base = Some(commit);
            into = commit.to_string();
        }
        let parents = Vec::from_iter(base.into_iter().chain([change.to]));
        let message = format!("Merge {} into {into}\n", change.to);
        let tested = repo.commit_tree(objects.tree_of(change.to)?, &parents, &message, &by)?;
        Ok(Self { base, tested })
    }
}
