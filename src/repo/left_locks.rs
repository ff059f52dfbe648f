//! Finds the lock files that a killed Git has left, and says how long to wait for a lock.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use super::{Repo, RepoError, list_directory};
use crate::interrupt::running;

/// The setting that says how long Git waits for the one lock of all refs in tables.
pub(crate) const TABLE_TIMEOUT_KEY: &str = "reftable.lockTimeout";
/// Our value for it, in milliseconds. Git's 100 are too few when hooks run under that lock.
pub(crate) const TABLE_TIMEOUT: &str = "5000";

/// The same two for the lock of one ref in a file.
pub(crate) const REF_TIMEOUT_KEY: &str = "core.filesRefLockTimeout";
pub(crate) const REF_TIMEOUT: &str = "2000";

/// Git's default for that lock.
const DEFAULT_REF_TIMEOUT: &str = "100";

/// The age at which a lock is not worth another wait. Callers retry at several levels, so their waits
/// would add up.
const OVERDUE_AFTER: Duration = Duration::from_secs(5);

/// The age at which a lock is stale, unless a git process may hold it.
const STALE_AFTER: Duration = Duration::from_secs(20);

/// The directories of the refs that a sync moves. No person commits to them.
const SYNCED_REFS: [&str; 3] = ["refs/git-quorum-fetch", "refs/quorum", "refs/remotes"];

impl Repo {
    /// Removes the locks that a sync has left in a person's clone, when the power failed or the clone
    /// was moved. Returns whether there were any. Does nothing where processes cannot be seen.
    pub(crate) fn remove_stale_sync_locks(&self) -> Result<bool, RepoError> {
        let git_dir = self.git_dir();
        let synced = SYNCED_REFS.map(|it| git_dir.join(it));
        let mut locks = locks_in(git_dir)?;
        locks.retain(|lock| is_old(lock) && synced.iter().any(|it| lock.starts_with(it)));
        if locks.is_empty() || git_processes_in(git_dir).is_none() {
            return Ok(false);
        }
        for tree in self.working_tree_paths()? {
            if !outlast_git_processes(&tree) {
                return Ok(false);
            }
        }
        // A transaction that deletes a ref holds these too. Alone, they may be anybody's.
        locks.extend(["packed-refs.new", "packed-refs.lock"].map(|it| git_dir.join(it)));
        remove_if_old(&locks)?;
        Ok(true)
    }

    /// Returns the settings with which Git does not wait for an overdue lock of many refs. A timeout
    /// that the user has chosen stays.
    pub(super) fn lock_timeouts(&self) -> Result<Vec<(&str, &str)>, RepoError> {
        let mut settings = Vec::new();
        for (lock, key, usual) in [
            (
                "reftable/tables.list.lock",
                TABLE_TIMEOUT_KEY,
                TABLE_TIMEOUT,
            ),
            ("packed-refs.lock", "core.packedRefsTimeout", "1000"),
        ] {
            if is_overdue(&self.git_dir().join(lock))
                && self.config(key)?.is_none_or(|it| it == usual)
            {
                settings.push((key, "0"));
            }
        }
        // The longer wait is for the user's commands. Ours retry, and report a stale lock soon.
        if self.config(REF_TIMEOUT_KEY)?.as_deref() == Some(REF_TIMEOUT) {
            settings.push((REF_TIMEOUT_KEY, DEFAULT_REF_TIMEOUT));
        }
        Ok(settings)
    }
}

pub(super) fn is_overdue(lock: &Path) -> bool {
    age(lock) >= OVERDUE_AFTER
}

/// Returns the locks of refs and settings in a git directory, whether or not somebody holds them.
pub(crate) fn locks_in(git_dir: &Path) -> Result<Vec<PathBuf>, RepoError> {
    let refs = git_dir.join("refs");
    let mut directories = vec![git_dir.to_owned(), git_dir.join("reftable"), refs.clone()];
    let mut locks = Vec::new();
    while let Some(directory) = directories.pop() {
        for entry in list_directory(&directory)? {
            let path = entry.path();
            // Git creates the new list of packed refs as it creates a lock, and fails if it exists.
            if path.extension().is_some_and(|it| it == "lock")
                || path == git_dir.join("packed-refs.new")
            {
                locks.push(path);
            } else if directory.starts_with(&refs) && entry.file_type().is_ok_and(|it| it.is_dir())
            {
                directories.push(path);
            }
        }
    }
    Ok(locks)
}

/// Removes the stale locks of a repository without linked worktrees, which no person uses.
pub(crate) fn remove_stale_locks(git_dir: &Path) -> Result<(), RepoError> {
    let top = match git_dir.parent() {
        Some(parent) if git_dir.ends_with(".git") => parent,
        _ => git_dir,
    };
    let mut locks = locks_in(git_dir)?;
    locks.retain(|it| is_old(it));
    if locks.is_empty() || !outlast_git_processes(top) {
        return Ok(());
    }
    remove_if_old(&locks)
}

fn is_old(lock: &Path) -> bool {
    age(lock) >= STALE_AFTER
}

fn remove_if_old(locks: &[PathBuf]) -> Result<(), RepoError> {
    // A new lock may have taken the name meanwhile.
    for lock in locks.iter().filter(|it| is_old(it)) {
        match fs::remove_file(lock) {
            Ok(()) => tracing::info!(?lock, "removed a stale lock"),
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(RepoError::io(lock)(error)),
        }
    }
    Ok(())
}

/// Waits briefly for the git processes that now work in a directory, and returns whether all ended.
///
/// Later ones hold no old lock. They must not count, because authors who retry a failing push may
/// never leave the repository idle.
fn outlast_git_processes(top: &Path) -> bool {
    let started = Instant::now();
    let mut possible_holders = git_processes_in(top).unwrap_or_default();
    while !possible_holders.is_empty() && started.elapsed() < OVERDUE_AFTER {
        std::thread::sleep(Duration::from_millis(100));
        let working = git_processes_in(top).unwrap_or_default();
        possible_holders.retain(|it| working.contains(it));
    }
    possible_holders.is_empty()
}

/// A lock that is gone counts as new.
fn age(lock: &Path) -> Duration {
    let Ok(modified) = lock.metadata().and_then(|it| it.modified()) else {
        return Duration::ZERO;
    };
    // After a power cut, the clock may be behind.
    modified.elapsed().unwrap_or_else(|ahead| ahead.duration())
}

/// Returns the git processes that work in a directory, without those that have started this one.
///
/// Git goes to the git directory when it receives a push. Processes of other users are not seen, and
/// whoever examines a server does it as the user that receives pushes. Returns `None` if the system
/// does not show processes as files.
pub(crate) fn git_processes_in(top: &Path) -> Option<Vec<u32>> {
    if !Path::new("/proc/self/cwd").exists() {
        return None;
    }
    let top = top.canonicalize().ok()?;
    let mut others = running();
    let mut own = std::process::id();
    while let Some(index) = others.iter().position(|it| it.id == own) {
        own = others.remove(index).parent;
    }
    others.retain(|process| {
        // A process that cannot be read has ended, or belongs to another user.
        let directory = fs::read_link(format!("/proc/{}/cwd", process.id));
        process.name.starts_with("git") && directory.is_ok_and(|it| it.starts_with(&top))
    });
    Some(others.iter().map(|process| process.id).collect())
}
