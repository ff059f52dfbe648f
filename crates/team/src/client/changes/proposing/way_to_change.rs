//! How an author without a vote gets to a change that she has not checked out.

use git_quorum_repository::quote::{shell_path, shell_word};

use super::branch_change::Head;
use crate::client::changes::state::origins::{Origins, TAKEN_OVER};
use crate::client::changes::state::proposal::ProposalView;
use crate::client::{NextStep, Result, Session};

impl Session {
    /// Returns the step that leads to a change. `None` if `propose --wait` acts on it here.
    pub(crate) fn way_to(&self, change: &ProposalView) -> Result<Option<NextStep>> {
        if self.continues_at("HEAD", change)? {
            return Ok(None);
        }
        let id = change.change_id.short();
        let origins = Origins::of(self)?;
        if let Some(branch) = origins.branch(change.change_id)
            && let name = format!("refs/heads/{branch}")
            && git_quorum_repository::repo::valid_ref_name(&name)
            && self.continues_at(&name, change)?
        {
            return Ok(Some(match self.repo.checked_out()?.get(&name) {
                None => NextStep::SwitchBack {
                    to: branch.to_owned(),
                    detach: false,
                },
                Some(worktree) if worktree.join(".git").exists() => NextStep::words(format!(
                    "its author goes on in another worktree: git -C {} quorum next",
                    shell_path(worktree)
                )),
                Some(_) => take_over(
                    &id,
                    &format!("--ignore-other-worktrees {}", shell_word(branch)),
                ),
            }));
        }
        if origins.is_elsewhere(change.change_id) {
            let advice =
                format!("it belongs to another worktree; to wait for it: git quorum wait {id}");
            return Ok(Some(NextStep::words(advice)));
        }
        Ok(Some(match self.commits_of(change.change_id)?.first() {
            // Every worktree gets the same name, so only one of them can take the change.
            Some(commit) => take_over(&id, &format!("-c {TAKEN_OVER}{id} {commit}")),
            None => NextStep::Withdraw(change.change_id),
        }))
    }

    fn continues_at(&self, revision: &str, change: &ProposalView) -> Result<bool> {
        match Head::read(&self.repo, revision)? {
            Some(head) => head.continues(self, change),
            None => Ok(false),
        }
    }
}

/// Offers the choice about a change that nobody works on. `target` has the arguments of `git switch`.
fn take_over(id: &str, target: &str) -> NextStep {
    NextStep::words(format!(
        "no worktree has it any more, so drop it with `git quorum withdraw {id}`, or take it \
         over: git switch {target} && git quorum propose --wait"
    ))
}
