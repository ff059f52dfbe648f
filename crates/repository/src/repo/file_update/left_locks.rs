//! Removes the locks that the Git of an interrupted update has left.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use crate::failpoint;
use crate::repo::git_processes::{arguments_of, subcommand};
use crate::repo::{Repo, RepoError, git_processes_in, is_same_directory};

/// The commands of Git that write files or can hold the lock of the index for long.
const WRITERS: [&str; 17] = [
    "add",
    "am",
    "apply",
    "checkout",
    "checkout-index",
    "cherry-pick",
    "commit",
    "merge",
    "mv",
    "pull",
    "read-tree",
    "rebase",
    "reset",
    "restore",
    "revert",
    "stash",
    "switch",
];

/// For how long a lock must stay as it is. Other programs, such as an editor, hold one for a moment.
const QUIET: Duration = Duration::from_secs(1);

impl Repo {
    /// Removes the locks that were made after the `record` of an update, unless Git still works in
    /// this working tree. Returns whether the update can be undone now.
    pub(super) fn clear_left_locks(&self, record: &Path) -> Result<bool, RepoError> {
        let began = made_at(record)?;
        let locks = self.present_locks()?;
        if !locks.is_empty() {
            std::thread::sleep(failpoint::deadline(QUIET));
        }
        match self.is_written_by_git() {
            // That is the Git of the update, which has outlived our process, or a command of the user.
            Some(true) => return Ok(false),
            Some(false) if self.present_locks()? == locks => {}
            // Nobody can tell whose lock it is, so the user has to remove it.
            Some(false) | None => return Ok(!self.index_lock().exists()),
        }
        for lock in locks.iter().filter(|lock| Some(lock.made) >= began) {
            failpoint::point("files.unlock");
            fs::remove_file(&lock.path).map_err(RepoError::io(&lock.path))?;
        }
        Ok(!self.index_lock().exists())
    }

    pub(super) fn index_lock(&self) -> PathBuf {
        self.own_dir.join("index.lock")
    }

    /// Returns those of the locks that an update takes which exist.
    fn present_locks(&self) -> Result<Vec<LockFile>, RepoError> {
        let mut paths = vec![self.index_lock()];
        paths.extend(["HEAD.lock", "ORIG_HEAD.lock"].map(|name| self.own_dir.join(name)));
        if let Some(branch) = self.head()? {
            paths.push(self.common_dir.join(format!("{branch}.lock")));
        }
        let mut locks = Vec::new();
        for path in paths {
            if let Some(made) = made_at(&path)? {
                locks.push(LockFile { path, made });
            }
        }
        Ok(locks)
    }

    /// Returns `None` where processes cannot be seen.
    fn is_written_by_git(&self) -> Option<bool> {
        let processes = git_processes_in(std::slice::from_ref(&self.work_dir))?;
        Some(processes.iter().any(|process| {
            // Git goes to the top of its working tree. The worktrees of agents can lie below this one.
            let directory = format!("/proc/{}/cwd", process.id);
            let arguments = arguments_of(process.id).unwrap_or_default();
            is_same_directory(directory.as_ref(), &self.work_dir)
                && subcommand(&arguments).is_some_and(|name| WRITERS.contains(&name))
        }))
    }
}

#[derive(PartialEq, Eq)]
struct LockFile {
    path: PathBuf,
    made: SystemTime,
}

/// Returns `None` if there is no such file. With reftable, `refs/heads` is no directory.
fn made_at(path: &Path) -> Result<Option<SystemTime>, RepoError> {
    match path.metadata().and_then(|metadata| metadata.modified()) {
        Ok(time) => Ok(Some(time)),
        Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
            Ok(None)
        }
        Err(error) => Err(RepoError::io(path)(error)),
    }
}
