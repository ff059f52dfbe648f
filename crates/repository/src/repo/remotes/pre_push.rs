//! Runs the `pre-push` hooks without a push (ADR 0057). No push of this program runs them.

use git_quorum_core::id::Oid;

use super::transport::checked;
use crate::repo::process::user_hooks::HookCall;
use crate::repo::settings::present_hooks::Hooks;
use crate::repo::{Repo, RepoError};

pub(super) const PRE_PUSH: &str = "pre-push";

/// The variable that tells our own hook which commit is being proposed, and not pushed.
pub const PROPOSED_COMMIT: &str = "GIT_QUORUM_PROPOSED";

/// The push of a new branch, as the hooks get to see it.
#[derive(Debug)]
pub struct BranchPush<'a> {
    /// The name or the address of the remote.
    pub remote: &'a str,
    /// The full name of the local ref, or the commit's id if no ref holds it.
    pub source: &'a str,
    pub commit: Oid,
    /// The full name of the branch on the remote.
    pub branch: &'a str,
}

impl Repo {
    /// Returns whether a `pre-push` hook other than ours may run here.
    pub fn has_foreign_pre_push_hook(&self) -> Result<bool, RepoError> {
        Ok(self.hooks_for(PRE_PUSH)? == Hooks::Foreign)
    }

    /// Runs the `pre-push` hooks as `git push` would, on the terminal if there is one. Needs no
    /// network. Returns their other output if they refuse.
    pub fn refusal_of_push(&self, push: &BranchPush<'_>) -> Result<Option<String>, RepoError> {
        let BranchPush {
            remote,
            source,
            commit,
            branch,
        } = push;
        let line = format!("{source} {commit} {branch} {}\n", commit.format().zero());
        let address = self.first_push_address(remote)?;
        self.refusal_of_hooks(&HookCall {
            event: PRE_PUSH,
            arguments: &[checked(remote)?.as_ref(), address.as_ref()],
            input: Some(&line),
            variables: &[
                (PROPOSED_COMMIT, &commit.to_string()),
                // The files must stay here if a later hook refuses.
                ("GIT_LFS_SKIP_PUSH", "1"),
            ],
        })
    }

    /// Returns the address that Git names to the hooks of a push.
    pub(super) fn first_push_address(&self, remote: &str) -> Result<String, RepoError> {
        let first = self.push_addresses(remote)?.into_iter().next();
        Ok(first.unwrap_or_else(|| remote.to_owned()))
    }
}
