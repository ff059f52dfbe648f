//! The commits that a tester pushes in place of a change.
//!
//! Workflows find what has changed from `HEAD^`, or from the branch's value before the push. On the
//! commit that lands, these would show only its last part.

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
        let name = branch.name();
        let mut base = None;
        if let Some(from) = change.from {
            let message = format!("Begin {name} [skip ci]\n");
            base = Some(repo.commit_tree(objects.tree_of(from)?, &[from], &message, &by)?);
        }
        let parents = Vec::from_iter(base.into_iter().chain([change.to]));
        let message = format!("Test {} on {name}\n", change.to.short());
        let tested = repo.commit_tree(objects.tree_of(change.to)?, &parents, &message, &by)?;
        Ok(Self { base, tested })
    }
}
