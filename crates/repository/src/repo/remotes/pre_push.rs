//! Runs the `pre-push` hooks without a push (ADR 0057). No push of this program runs them.

use std::io::Write as _;

use git_quorum_core::id::Oid;

use super::transport::{checked, hook_message};
use crate::repo::process::git::GitCommand;
use crate::repo::settings::present_hooks::Hooks;
use crate::repo::{Repo, RepoError, is_executable};

pub(super) const PRE_PUSH: &str = "pre-push";

/// The variable that tells our own hook which commit is being proposed, and not pushed.
#[doc(hidden)]
pub const PROPOSED_COMMIT: &str = "GIT_QUORUM_PROPOSED";

/// The push of a new branch, as the hooks get to see it.
#[doc(hidden)]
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
    #[doc(hidden)]
    pub fn has_foreign_pre_push_hook(&self) -> Result<bool, RepoError> {
        Ok(self.hooks_for(PRE_PUSH)? == Hooks::Foreign)
    }

    /// Runs the `pre-push` hooks as `git push` would, on the terminal if there is one. Needs no
    /// network. Returns their other output if they refuse.
    #[doc(hidden)]
    pub fn refusal_of_push(&self, push: &BranchPush<'_>) -> Result<Option<String>, RepoError> {
        let BranchPush {
            remote,
            source,
            commit,
            branch,
        } = push;
        let line = format!("{source} {commit} {branch} {}\n", commit.format().zero());
        let parent = self.env.temp_dir();
        let failed = RepoError::io(&parent);
        let mut input;
        let command =
            if !self.enabled_config_hooks(PRE_PUSH)?.is_empty() && self.has_config_hooks()? {
                input = tempfile::NamedTempFile::new_in(&parent).map_err(failed)?;
                input.write_all(line.as_bytes()).map_err(failed)?;
                self.git("hook")
                    .args(["run", "--ignore-missing", "--to-stdin"])
                    .arg(input.path())
                    .args([PRE_PUSH, "--"])
            } else {
                let Some(command) = self.command_of_hook_file()? else {
                    return Ok(None);
                };
                command.input(line.into_bytes())
            };
        let command = command
            .args([checked(remote)?, &self.first_push_address(remote)?])
            .env(PROPOSED_COMMIT, commit.to_string())
            // The files must stay here if a later hook refuses.
            .env("GIT_LFS_SKIP_PUSH", "1");
        let output = self.run_hooks(command.shown())?;
        if output.status.success() {
            return Ok(None);
        }
        Ok(Some(hook_message(&output)))
    }

    /// Returns the command that runs the hook's file, or `None` if there is no such file.
    ///
    /// In Git 2.39, `git hook run` passes no input. An alias gets the same directory and variables.
    fn command_of_hook_file(&self) -> Result<Option<GitCommand>, RepoError> {
        let file = self.hooks_directory()?.join(PRE_PUSH);
        if !is_executable(&file) {
            return Ok(None);
        }
        let alias = self
            .git("quorum-run-hook")
            .config("alias.quorum-run-hook", "!:; exec");
        Ok(Some(alias.arg(file)))
    }

    /// Returns the address that Git names to the hooks of a push.
    pub(super) fn first_push_address(&self, remote: &str) -> Result<String, RepoError> {
        let first = self.push_addresses(remote)?.into_iter().next();
        Ok(first.unwrap_or_else(|| remote.to_owned()))
    }
}
