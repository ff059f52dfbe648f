//! Keeps a watcher out of the way of the user's `git fetch` and `git pull`. Git reads a remote-tracking
//! ref when a fetch begins, and fails if the ref has another value when the fetch ends.

use std::fs;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use super::{Repo, RepoError};
use crate::interrupt::running;

impl Repo {
    /// Returns the same repository, except that [`Repo::postpone_tracking`] looks for other fetches.
    pub(crate) fn yielding_to_fetches(&self) -> Repo {
        Repo {
            postponed_tracking: Some(Arc::default()),
            ..self.clone()
        }
    }

    /// Decides whether remote-tracking refs stay where they are for now, and remembers that.
    /// `has_moves` says whether any of them is to move.
    pub(crate) fn postpone_tracking(&self, has_moves: bool) -> Result<bool, RepoError> {
        let Some(postponed) = &self.postponed_tracking else {
            return Ok(false);
        };
        let must_wait = has_moves && self.has_other_fetch()?;
        postponed.store(must_wait, Ordering::Relaxed);
        Ok(must_wait)
    }

    /// Returns whether the last sync has left a move of remote-tracking refs for the next one.
    pub(crate) fn has_postponed_tracking(&self) -> bool {
        let postponed = self.postponed_tracking.as_ref();
        postponed.is_some_and(|it| it.load(Ordering::Relaxed))
    }

    /// Sees no fetch on a system without `/proc`.
    fn has_other_fetch(&self) -> Result<bool, RepoError> {
        let mut directories = Vec::new();
        for process in running() {
            // A process that cannot be read has ended, or belongs to another user.
            if process.name == "git"
                && let Ok(arguments) = fs::read(format!("/proc/{}/cmdline", process.id))
                && moves_tracking_refs(&arguments)
                && let Ok(directory) = fs::read_link(format!("/proc/{}/cwd", process.id))
            {
                directories.push(directory);
            }
        }
        if directories.is_empty() {
            return Ok(false);
        }
        // Git changes to the top of its working tree, and names that without links.
        let trees = self.working_tree_paths()?;
        Ok(directories.iter().any(|it| trees.contains(it)))
    }
}

/// `git pull` starts a `git fetch`. Our own fetches have `--refmap=`, so they move no such ref.
fn moves_tracking_refs(arguments: &[u8]) -> bool {
    let has = |wanted: &[u8]| arguments.split(|byte| *byte == 0).any(|it| it == wanted);
    has(b"fetch") && !has(b"--refmap=")
}
