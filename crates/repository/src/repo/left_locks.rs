//! Removes the lock files that a killed Git has left, and says how long to wait for a lock.
//!
//! A lock is *stale* if it is old, and no Git process that is older than the lock still runs in the
//! repository. A younger process cannot have made it (ADR 0050).

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use super::git_processes::{GitProcess, git_processes_in};
use super::{Repo, RepoError, list_directory};

/// The setting that says how long Git waits for the one lock of all refs in tables.
pub const TABLE_TIMEOUT_KEY: &str = "reftable.lockTimeout";
/// Our value for it, in milliseconds. Git's 100 are too few when hooks run under that lock.
pub const TABLE_TIMEOUT: &str = "5000";

/// The same two for the lock of one ref in a file.
pub const REF_TIMEOUT_KEY: &str = "core.filesRefLockTimeout";
pub const REF_TIMEOUT: &str = "2000";

/// Git's default for that lock.
const DEFAULT_REF_TIMEOUT: &str = "100";

/// The age at which a lock is not worth another wait. Callers retry at several levels, so their waits
/// would add up.
const OVERDUE_AFTER: Duration = Duration::from_secs(5);

/// The age at which a lock is old. This protects a Git that we cannot see, as in another container.
const OLD_AFTER: Duration = Duration::from_secs(20);

/// The directories of the refs that a sync moves. No person commits to them.
const SYNCED_REFS: [&str; 4] = [
    "refs/git-quorum-fetch",
    "refs/quorum",
    "refs/remotes",
    "refs/worktree/git-quorum-push",
];

/// The locks that all refs share. Git creates the new list of packed refs as it creates a lock, and
/// fails if it exists.
const SHARED_LOCKS: [&str; 3] = [
    "packed-refs.new",
    "packed-refs.lock",
    "reftable/tables.list.lock",
];

impl Repo {
    /// Removes the stale locks that would stop a sync in a person's clone. Returns whether there were
    /// any. Does nothing where processes cannot be seen.
    pub fn remove_stale_locks(&self) -> bool {
        // The command that meets such a lock names it.
        self.try_removing_stale_locks().unwrap_or_else(|_| {
            tracing::warn!("stale locks not removed");
            false
        })
    }

    fn try_removing_stale_locks(&self) -> Result<bool, RepoError> {
        let git_dir = self.git_dir();
        let mut locks = locks_below(SYNCED_REFS.map(|it| git_dir.join(it)).into())?;
        locks.extend(SHARED_LOCKS.map(|it| git_dir.join(it)));
        if !locks
            .iter()
            .any(|it| age(it, SystemTime::now()) >= OLD_AFTER)
        {
            return Ok(false);
        }
        let mut tops = self.working_tree_paths()?;
        tops.push(git_dir.to_owned());
        let now = time_of_files(git_dir);
        match git_processes_in(&tops) {
            Some(processes) => remove_if_stale(&locks, now, &processes),
            None => Ok(false),
        }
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
    age(lock, SystemTime::now()) >= OVERDUE_AFTER
}

/// Returns the locks of refs and settings in a git directory, whether or not somebody holds them.
pub fn locks_in(git_dir: &Path) -> Result<Vec<PathBuf>, RepoError> {
    let mut locks = locks_below(vec![git_dir.join("refs"), git_dir.join("reftable")])?;
    for entry in list_directory(git_dir)? {
        let path = entry.path();
        if is_lock(&path) || SHARED_LOCKS.iter().any(|it| entry.file_name() == *it) {
            locks.push(path);
        }
    }
    Ok(locks)
}

fn locks_below(mut directories: Vec<PathBuf>) -> Result<Vec<PathBuf>, RepoError> {
    let mut locks = Vec::new();
    while let Some(directory) = directories.pop() {
        for entry in list_directory(&directory)? {
            let path = entry.path();
            if is_lock(&path) {
                locks.push(path);
            } else if entry.file_type().is_ok_and(|it| it.is_dir()) {
                directories.push(path);
            }
        }
    }
    Ok(locks)
}

fn is_lock(path: &Path) -> bool {
    path.extension().is_some_and(|it| it == "lock")
}

/// Removes every stale lock of a repository without linked worktrees, which no person uses.
pub fn remove_all_stale_locks(git_dir: &Path) -> Result<(), RepoError> {
    let locks = locks_in(git_dir)?;
    if locks.is_empty() {
        return Ok(());
    }
    let top = match git_dir.parent() {
        Some(parent) if git_dir.ends_with(".git") => parent,
        _ => git_dir,
    };
    let now = time_of_files(git_dir);
    // Where processes cannot be seen, the age decides alone.
    let processes = git_processes_in(&[top.to_owned()]).unwrap_or_default();
    remove_if_stale(&locks, now, &processes).map(drop)
}

/// Applies the rule, and returns whether it has removed a lock. Read `now` before you list the
/// repository's `processes`, or a holder could look younger than its lock.
fn remove_if_stale(
    locks: &[PathBuf],
    now: SystemTime,
    processes: &[GitProcess],
) -> Result<bool, RepoError> {
    let mut has_removed = false;
    for lock in locks {
        let age = age(lock, now);
        if age < OLD_AFTER || processes.iter().any(|it| it.age >= age) {
            continue;
        }
        match fs::remove_file(lock) {
            Ok(()) => tracing::info!(?lock, "removed a stale lock"),
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(RepoError::io(lock)(error)),
        }
        has_removed = true;
    }
    Ok(has_removed)
}

/// Returns the time that a new file gets. By our clock, a file server's new locks could look old.
fn time_of_files(directory: &Path) -> SystemTime {
    let time = tempfile::tempfile_in(directory).and_then(|file| file.metadata()?.modified());
    // A full disk takes no file.
    time.unwrap_or_else(|_| SystemTime::now())
}

/// A lock that is gone counts as new.
fn age(lock: &Path, now: SystemTime) -> Duration {
    let Ok(modified) = lock.metadata().and_then(|it| it.modified()) else {
        return Duration::ZERO;
    };
    // After a power cut, the clock may be behind.
    now.duration_since(modified)
        .unwrap_or_else(|ahead| ahead.duration())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_goes_if_it_is_old_and_older_than_every_git_process() {
        let directory = tempfile::tempdir().unwrap();
        let lock = directory.path().join("packed-refs.lock");
        for (lock_age, process_ages, goes) in [
            (600, &[][..], true),
            (600, &[1, 300], true),
            (600, &[1, 900], false),
            (1, &[], false),
        ] {
            let made = SystemTime::now() - Duration::from_secs(lock_age);
            fs::File::create(&lock).unwrap().set_modified(made).unwrap();
            let processes = Vec::from_iter(process_ages.iter().map(|seconds| GitProcess {
                id: 1,
                age: Duration::from_secs(*seconds),
            }));
            remove_if_stale(std::slice::from_ref(&lock), SystemTime::now(), &processes).unwrap();
            assert_eq!(!lock.exists(), goes, "{lock_age}, {process_ages:?}");
        }
    }
}
