//! Lets the processes of one clone take turns at work in which they would disturb each other.
//!
//! Git's own locks keep the repository intact, so a caller may go on without this one. The system
//! releases it when its process ends.

use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;
use std::time::Duration;

use super::Repo;
use crate::file_lock::{self, Lock};

/// How long one holder may keep the others waiting.
const LONGEST_TURN: Duration = Duration::from_secs(30);

/// A lock that counts how often its holders have completed their work. Dropping it releases it.
pub struct CloneLock {
    repo: Repo,
    path: PathBuf,
    /// `None` if the clone is read-only.
    file: Option<Lock>,
    is_held: bool,
}

impl Repo {
    /// Opens the lock of this name, which all worktrees share. Does not acquire it.
    pub fn clone_lock(&self, name: &str) -> CloneLock {
        let path = self.quorum_dir().join(name);
        CloneLock {
            repo: self.clone(),
            // The work itself reports why nothing can be written.
            file: self
                .sharing()
                .ok()
                .and_then(|it| it.open(&path).ok())
                .map(Lock),
            path,
            is_held: false,
        }
    }
}

impl CloneLock {
    /// Returns how often holders have called [`Self::complete`]. A new file counts as zero.
    pub fn completions(&self) -> u64 {
        let bytes = std::fs::read(&self.path).unwrap_or_default();
        bytes.try_into().map_or(0, u64::from_le_bytes)
    }

    /// Waits for the lock while it keeps changing hands. Returns without it if a holder is stuck, or
    /// once `is_needless` says so.
    pub fn acquire_unless(&mut self, is_needless: impl Fn(&Self) -> bool) {
        let Some(Lock(file)) = &self.file else {
            return;
        };
        let acquire = || file_lock::acquire(file, LONGEST_TURN, || is_needless(self));
        self.is_held = self.repo.off_the_clock(acquire).is_ok();
    }

    pub fn is_held(&self) -> bool {
        self.is_held
    }

    /// Counts the holder's work as done, and releases the lock.
    pub fn complete(self) {
        if let Some(Lock(file)) = &self.file
            && self.is_held
        {
            // Without the count, others only repeat the work.
            let _ = file.write_all_at(&self.completions().wrapping_add(1).to_le_bytes(), 0);
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::repo::testing::Sandbox;

    #[test]
    fn only_completed_work_under_the_lock_counts() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let acquire = || {
            let mut lock = repo.clone_lock("work");
            lock.acquire_unless(|_| true);
            lock
        };
        let stuck = acquire();
        acquire().complete();
        drop(stuck);
        assert_eq!(acquire().completions(), 0);
        acquire().complete();
        assert_eq!(acquire().completions(), 1);
    }
}
