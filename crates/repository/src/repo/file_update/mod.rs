//! Updates the files of a user's working tree so that no failure leaves them half written
//! (`ledger-spec/duties.md`, "The user's working tree").
//!
//! Git writes one file after the other, then the index, and then the ref. If it is killed or the disk
//! is full, the new files look like her own edits. So an update is recorded before it begins, and
//! whoever finds the record of one that has ended halfway undoes it.

mod left_locks;
mod obstacle;
#[cfg(test)]
mod tests;
mod tree_state;
mod undo;

use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use git_quorum_core::id::Oid;
pub use obstacle::TreeObstacle;

use super::branches::Moved;
use super::process::git::GitCommand;
use super::process::user_hooks::HookRun;
use super::{FileKind, Repo, RepoError};
use crate::failpoint;
use crate::file_lock::{self, Lock, LockError};

/// The file in the git directory of a working tree that has the two commits of an update.
const RECORD: &str = "quorum-update";

/// How long an update waits for another one of the same working tree.
const PATIENCE: Duration = Duration::from_secs(30);

/// A move of `HEAD`, with the files.
#[derive(Clone, Copy)]
struct Update {
    /// `None` on a branch without commits.
    from: Option<Oid>,
    to: Oid,
}

impl Update {
    /// Returns `None` if the text is damaged.
    fn parse(text: &str) -> Option<Self> {
        let mut commits = text.split_whitespace().map(str::parse);
        Some(Self {
            to: commits.next()?.ok()?,
            from: commits.next().transpose().ok()?,
        })
    }

    fn text(self) -> String {
        match self.from {
            Some(from) => format!("{} {from}\n", self.to),
            None => format!("{}\n", self.to),
        }
    }
}

impl Repo {
    /// Runs a command of Git that moves `HEAD` to a commit, with the files. It does not start if work
    /// of the user is in the way. If it fails, her files are as before.
    pub(super) fn update_files(
        &self,
        to: Oid,
        name: &'static str,
        command: GitCommand,
    ) -> Result<Moved, RepoError> {
        let turn = self.open_turn()?;
        let taken = self.off_the_clock(|| file_lock::acquire(&turn.0, PATIENCE, || false));
        // Any other error comes from a file system without locks, which keeps nobody out.
        if let Err(LockError::Busy(_)) = taken {
            return Ok(Err(TreeObstacle::Busy));
        }
        self.settle_record()?;
        if let Some(obstacle) = self.obstacle_in_files(to)? {
            return Ok(Err(obstacle));
        }
        // Git would fail, and the record would then stay for as long as the lock.
        if self.index_lock().exists() {
            return Ok(Err(TreeObstacle::Busy));
        }
        let from = self.resolve("HEAD")?;
        self.write_record(Update { from, to })?;
        failpoint::point("files.recorded");
        let run = self.run_with_hooks(name, command);
        failpoint::point("files.written");
        let settled = self.settle_record();
        let moved = self.outcome_of(run?, to)?;
        // If Git has failed, its cause is also that of a failed undoing.
        if moved.is_ok() {
            settled?;
        }
        Ok(moved)
    }

    fn outcome_of(&self, run: HookRun, to: Oid) -> Result<Moved, RepoError> {
        if run.has_passed() {
            return Ok(Ok(()));
        }
        // Git also fails after the move, with the status of a `post-checkout` hook.
        if self.resolve("HEAD")? == Some(to) {
            run.show();
            return Ok(Ok(()));
        }
        let words = run.into_output(&self.own_dir).message();
        Ok(Err(TreeObstacle::Git(words)))
    }

    /// Undoes an update of this working tree that has ended halfway. Returns whether there was one.
    /// It costs one look at a file if there is none.
    pub fn undo_interrupted_update(&self) -> Result<bool, RepoError> {
        if !self.record_path().exists() {
            return Ok(false);
        }
        let turn = self.open_turn()?;
        if let Err(TryLockError::WouldBlock) = turn.0.try_lock() {
            return Ok(false);
        }
        self.settle_record()
    }

    /// Returns whether a running process has recorded an update of this working tree.
    pub(super) fn is_being_updated(&self) -> Result<bool, RepoError> {
        Ok(self.record_path().exists()
            && matches!(
                self.open_turn()?.0.try_lock(),
                Err(TryLockError::WouldBlock)
            ))
    }

    /// Removes the record, after undoing its update unless that has moved `HEAD`. Returns whether it
    /// has undone one. The record stays while Git works here. The caller holds the turn.
    fn settle_record(&self) -> Result<bool, RepoError> {
        let path = self.record_path();
        let text = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
            read => read.map_err(RepoError::io(&path))?,
        };
        let head = self.resolve("HEAD")?;
        let update = Update::parse(&String::from_utf8_lossy(&text));
        let unfinished = update.filter(|update| update.from == head && Some(update.to) != head);
        if let Some(update) = unfinished {
            if !self.clear_left_locks(&path)? {
                return Ok(false);
            }
            self.undo(update)?;
        }
        failpoint::check("files.forget")
            .and_then(|()| fs::remove_file(&path))
            .map_err(RepoError::io(&path))?;
        Ok(unfinished.is_some())
    }

    fn write_record(&self, update: Update) -> Result<(), RepoError> {
        let sharing = self.sharing()?;
        let write = |path: &Path| -> io::Result<()> {
            failpoint::check("files.record")?;
            let mut file = sharing.temporary(&self.own_dir, ".tmp", FileKind::Plain)?;
            file.write_all(update.text().as_bytes())?;
            // After a power cut, the disk must not have her new files without the record.
            file.as_file().sync_all()?;
            file.persist(path)?;
            File::open(&self.own_dir)?.sync_all()
        };
        let path = self.record_path();
        write(&path).map_err(RepoError::io(&path))
    }

    fn record_path(&self) -> PathBuf {
        self.own_dir.join(RECORD)
    }

    /// Opens the top directory, which a process keeps locked while it updates the files or undoes
    /// that. A file for this lock would need room on the disk, and stay after `uninstall`. The git
    /// directory would not do, because `start` locks that one while it moves her branch.
    fn open_turn(&self) -> Result<Lock, RepoError> {
        let directory = File::open(&self.work_dir).map_err(RepoError::io(&self.work_dir))?;
        Ok(Lock(directory))
    }
}
