//! The settings in which the first clone records the keys and directories of its team.

use std::path::{Path, PathBuf};

use git_quorum_core::charter::MemberName;
use git_quorum_repository::repo::Repo;

use crate::error::{Result, path_setting};
use crate::session::settings::{TEAM_KEYS, configured_member, directory_setting};

/// Returns the directory of the keys. Returns `None` if this clone has made no team.
pub(super) fn keys(repo: &Repo) -> Result<Option<PathBuf>> {
    Ok(repo.local_config(TEAM_KEYS)?.map(PathBuf::from))
}

pub(super) fn record_keys(repo: &Repo, keys: &Path) -> Result<()> {
    Ok(repo.set_config(TEAM_KEYS, &path_setting(keys)?)?)
}

/// Returns the directory that was made for a member, if it still exists.
pub(super) fn directory(repo: &Repo, member: &MemberName) -> Result<Option<PathBuf>> {
    Ok(recorded_directory(repo, member)?.filter(|path| path.exists()))
}

/// Returns the directory that was made for a member, even if somebody has deleted it.
pub(super) fn recorded_directory(repo: &Repo, member: &MemberName) -> Result<Option<PathBuf>> {
    Ok(repo
        .local_config(&directory_setting(member))?
        .map(PathBuf::from))
}

/// Returns whether a directory was made for the member who signs in it.
pub(super) fn is_recorded(repo: &Repo, tree: &Repo) -> Result<bool> {
    let Some(Ok(member)) = configured_member(tree)?.map(|it| it.parse()) else {
        return Ok(false);
    };
    let Some(folder) = directory(repo, &member)? else {
        return Ok(false);
    };
    let found = repo.working_tree_at(&folder)?;
    Ok(found.is_some_and(|it| it.worktree_git_dir() == tree.worktree_git_dir()))
}

pub(super) fn record_directory(repo: &Repo, member: &MemberName, folder: &Path) -> Result<()> {
    Ok(repo.set_config(&directory_setting(member), &path_setting(folder)?)?)
}

pub(super) fn forget_directory(repo: &Repo, member: &MemberName) -> Result<()> {
    Ok(repo.unset_config(&directory_setting(member))?)
}
