//! Tells a linked working tree from an earlier one of the same name (`ledger-spec/duties.md`, "Authors
//! that share a key").
//!
//! Git gives the name of a removed worktree to the next one. A mark in its git directory goes with it.

use std::fs;
use std::path::{Path, PathBuf};

use git_quorum_repository::repo::{QUORUM_DIR, Repo};
use git_quorum_repository::signer::new_nonce;

use crate::{Error, Result};

/// Returns the mark of this working tree, and makes one if it has none. Returns `None` in the main
/// working tree, which lasts as long as the records that name it.
pub(crate) fn own_mark(repo: &Repo) -> Result<Option<String>> {
    if !repo.is_linked_worktree() {
        return Ok(None);
    }
    if let Some(mark) = mark_at(repo, repo.worktree_git_dir()) {
        return Ok(Some(mark));
    }
    let mark = new_nonce()?.to_string();
    let path = path_of(repo, repo.worktree_git_dir());
    let written = repo.sharing()?.write(&path, mark.as_bytes());
    written.map_err(|error| Error::file(&path, error))?;
    Ok(Some(mark))
}

/// Returns the mark of the working tree that has the name of this git directory now. `None` if there is
/// none, or if it has not proposed yet.
pub(super) fn mark_at(repo: &Repo, git_dir: &Path) -> Option<String> {
    fs::read_to_string(path_of(repo, git_dir)).ok()
}

/// Only the name of `git_dir` counts, because the clone may have moved.
fn path_of(repo: &Repo, git_dir: &Path) -> PathBuf {
    let name = git_dir.file_name().unwrap_or_default();
    let own = repo.git_dir().join("worktrees").join(name);
    own.join(QUORUM_DIR).join("mark")
}
