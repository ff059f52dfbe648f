//! Shows the other processes of a clone that a command waits in a working tree, or when one last did.

use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use git_quorum_repository::repo::{QUORUM_DIR, Repo};

use super::watch_mark::is_locked;
use crate::clock::Clock;

/// A lock that lasts as long as a wait. Its file has the time at which the last wait ended.
pub(crate) struct WaitMark {
    file: File,
    clock: Arc<dyn Clock>,
}

impl WaitMark {
    /// Returns `None` where the file cannot be written. The change then reaches a person sooner.
    pub(crate) fn set(repo: &Repo, clock: Arc<dyn Clock>) -> Option<Self> {
        let path = path_in(repo.worktree_git_dir());
        let file = repo.sharing().ok()?.open(&path).ok()?;
        file.lock_shared().ok()?;
        Some(Self { file, clock })
    }
}

impl Drop for WaitMark {
    fn drop(&mut self) {
        // With a fixed width, two waits that end together leave a whole number.
        let time = format!("{:020}", self.clock.entry_time());
        // Without the time, the change reaches a person sooner.
        let _ = self.file.write_all_at(time.as_bytes(), 0);
    }
}

/// Returns when a command last waited in the working tree with this git directory, in seconds since
/// 1970. That is `now` during a wait. `None` if no wait has ever ended there.
pub(crate) fn last_seen_waiting(git_dir: &Path, now: u64) -> Option<u64> {
    let path = path_in(git_dir);
    if is_locked(&path) {
        return Some(now);
    }
    std::fs::read_to_string(path).ok()?.parse().ok()
}

fn path_in(git_dir: &Path) -> PathBuf {
    git_dir.join(QUORUM_DIR).join("waiting")
}
