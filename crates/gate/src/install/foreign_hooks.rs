//! What an installation means for the hooks that were there before it. Changes nothing.

use std::path::PathBuf;

use git_quorum_repository::repo::{CLONE_HOOKS, Repo, RepoError};

use super::hook_file::HookFile;
use super::layout::InstallLayout;

/// The hooks of a repository that are not ours.
pub struct ForeignHooks {
    /// The hooks that an earlier release moved, although they may work only in their own place.
    pub silenced: Vec<PathBuf>,
    /// Whether the server has a `pre-receive` of its own.
    pub has_pre_receive: bool,
    /// Whether that hook cannot be chained, so that the gate runs in `proc-receive` alone.
    pub pre_receive_is_taken: bool,
}

impl ForeignHooks {
    pub fn of(repo: &Repo) -> Result<Self, RepoError> {
        let layout = InstallLayout::of(repo)?;
        let pre_receive = HookFile::new(&layout, "pre-receive");
        let mut silenced = Vec::from_iter(pre_receive.silenced());
        for (event, _) in CLONE_HOOKS {
            silenced.extend(HookFile::new(&layout, event).silenced());
        }
        Ok(Self {
            silenced,
            has_pre_receive: pre_receive.runs_foreign_hook(),
            pre_receive_is_taken: pre_receive.is_taken(),
        })
    }
}
