//! Refs that exist only during one fetch or push.

use std::fs::File;

use super::transaction::{RefEdit, RefError};
use crate::repo::{Repo, RepoError};

/// A directory of refs that belongs to one working tree. Dropping the value empties it.
pub(in crate::repo) struct TemporaryRefs<'a> {
    repo: &'a Repo,
    directory: &'a str,
    /// Keeps other processes from using the directory.
    _lock: File,
}

impl<'a> TemporaryRefs<'a> {
    pub(crate) fn claim(repo: &'a Repo, directory: &'a str) -> Result<Self, RefError> {
        // The git directory itself is locked: every user who shares the repository can open it.
        let path = repo.worktree_git_dir();
        let lock = File::open(path).map_err(RepoError::io(path))?;
        lock.lock().map_err(RepoError::io(path))?;
        let refs = Self {
            repo,
            directory,
            _lock: lock,
        };
        // A process that was killed may have left refs in the directory.
        refs.clear()?;
        Ok(refs)
    }

    fn clear(&self) -> Result<(), RefError> {
        let mut edits = Vec::new();
        for (name, oid) in self.repo.list(&[self.directory])? {
            edits.push(RefEdit::delete(name, oid));
        }
        self.repo.transaction(&edits)
    }
}

impl Drop for TemporaryRefs<'_> {
    fn drop(&mut self) {
        // The next claim removes the refs if this fails.
        let _ = self.clear();
    }
}
