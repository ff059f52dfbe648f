//! Shows other processes of a clone that a member's `watch` runs. The mark is a lock on a file, so
//! it ends with its process. Without the mark, `next --wait` repeats the sync that `watch` does.

use std::fs::{File, TryLockError};
use std::path::PathBuf;

use crate::charter::MemberName;
use crate::client::{Identity, WriteOptions};
use crate::id::EntryId;
use crate::repo::Repo;

/// What a `watch` does for its member.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Mark {
    /// It runs, with whatever options.
    Runs,
    Exchanges,
    Checks,
}

fn path(repo: &Repo, member: &MemberName, mark: Mark) -> PathBuf {
    let doing = match mark {
        Mark::Runs => "running",
        Mark::Exchanges => "watching",
        Mark::Checks => "checking",
    };
    repo.git_dir()
        .join("quorum")
        .join(format!("{doing}-{member}"))
}

/// Sets the mark until the file is dropped. Returns `None` for an observer, and where files cannot be
/// locked. With `--local` or `--remote`, a watch might not sync with the default remote, so it only
/// shows that it runs.
pub(crate) fn mark_watching(repo: &Repo, options: &WriteOptions, mark: Mark) -> Option<File> {
    if !matches!(mark, Mark::Runs) && (options.local || options.remote.is_some()) {
        return None;
    }
    // Without the mark, other commands only sync by themselves.
    let member = Identity::resolve(repo, options).ok()?.member;
    let file = repo.sharing().ok()?.open(&path(repo, &member, mark)).ok()?;
    file.lock_shared().ok()?;
    Some(file)
}

/// Returns whether a `watch` of this member has set this mark in this clone.
pub(crate) fn is_watching(repo: &Repo, member: &MemberName, mark: Mark) -> bool {
    File::open(path(repo, member, mark))
        .is_ok_and(|file| matches!(file.try_lock(), Err(TryLockError::WouldBlock)))
}

/// Returns whether a `watch` of this member has ever run in this clone.
pub(super) fn has_watched(repo: &Repo, member: &MemberName) -> bool {
    path(repo, member, Mark::Runs).exists()
}

/// A proposal, and the name of a check on it.
pub(crate) type CheckOf = (EntryId, MemberName);

pub(crate) fn given_up_path(repo: &Repo, member: &MemberName) -> PathBuf {
    repo.git_dir()
        .join("quorum")
        .join(format!("unchecked-{member}"))
}

/// Shows which checks the member's `watch` could not run. Ignores failures: the next look tries again.
pub(crate) fn mark_given_up<'a>(
    repo: &Repo,
    member: &MemberName,
    checks: impl Iterator<Item = &'a CheckOf>,
) {
    let list: Vec<_> = checks.cloned().collect();
    if list != given_up(repo, member)
        && let (Ok(sharing), Ok(bytes)) = (repo.sharing(), serde_json::to_vec(&list))
    {
        let _ = sharing.write(&given_up_path(repo, member), &bytes);
    }
}

/// Returns the checks that the member's `watch` could not run.
pub(crate) fn given_up(repo: &Repo, member: &MemberName) -> Vec<CheckOf> {
    // The file is a cache, which the watch writes again.
    let bytes = std::fs::read(given_up_path(repo, member)).unwrap_or_default();
    serde_json::from_slice(&bytes).unwrap_or_default()
}
