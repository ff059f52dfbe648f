//! What the owner does in her clone when a panel cannot bring the forge up to date.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;

/// A step that concerns the forge of a mirror.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ForgeStep {
    /// The address of the forge. It holds no secret.
    pub url: String,
    pub branch: RefName,
    /// The commit that landed last.
    pub landed: Oid,
    pub action: ForgeAction,
}

impl ForgeStep {
    pub fn new(url: &str, branch: RefName, landed: Oid, action: ForgeAction) -> Self {
        Self {
            url: url.to_owned(),
            branch,
            landed,
            action,
        }
    }
}

/// What to do. Each commit is the one that the branch has on the forge.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ForgeAction {
    /// See whether the forge responds.
    Connect,
    /// Give the panel a login, and let it try again.
    LogIn,
    /// Let the panel push to the protected branch.
    AllowBranch,
    /// Let the panel push the refs of the ledger, or publish none.
    AllowLedger,
    /// Push what has landed, with her own rights.
    Push,
    /// Push what has landed in place of this commit.
    Overwrite(Oid),
    /// Propose to rewrite the branch to this commit.
    Follow(Oid),
    /// Merge this commit by hand, and propose the merge.
    Merge(Oid),
    /// The same for a commit that shares no history with the branch.
    MergeUnrelated(Oid),
    /// Propose a merge that has this commit in its history, and none of its changes.
    Undo(Oid),
}
