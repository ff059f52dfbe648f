//! Shows other processes of a clone that a member's `watch` runs. The mark is a lock on a file, so
//! it ends with its process. Without the mark, a waiting command repeats the syncs of `watch`.

use std::fs::{File, TryLockError};
use std::path::{Path, PathBuf};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{Repo, list_directory};
use serde::{Deserialize, Serialize};

/// What a `watch` does for its member.
#[derive(Debug, Clone, Copy)]
pub enum Mark {
    /// It runs, with whatever options.
    Runs,
    Exchanges,
    Lands,
    Checks,
    /// It runs the program of this model.
    Reviews,
}

/// Returns the path of a file about the watcher of a member, or of an observer.
pub(super) fn file_of(repo: &Repo, stem: &str, member: Option<&MemberName>) -> PathBuf {
    let name = match member {
        Some(member) => format!("{stem}-{member}"),
        None => format!("{stem}_observer"),
    };
    repo.quorum_dir().join(name)
}

fn path(repo: &Repo, member: Option<&MemberName>, mark: Mark) -> PathBuf {
    let doing = match mark {
        Mark::Runs => "running",
        Mark::Exchanges => "watching",
        Mark::Lands => "landing",
        Mark::Checks => "checking",
        Mark::Reviews => "reviewing",
    };
    file_of(repo, doing, member)
}

/// Sets the mark of a member or an observer until the file is dropped. Returns `None` where files
/// cannot be locked. Without the mark, other commands only sync by themselves.
pub fn mark_watching(repo: &Repo, member: Option<&MemberName>, mark: Mark) -> Option<File> {
    let file = repo.sharing().ok()?.open(&path(repo, member, mark)).ok()?;
    file.lock_shared().ok()?;
    Some(file)
}

/// Returns whether a `watch` of this member has set this mark in this clone.
pub fn is_watching(repo: &Repo, member: &MemberName, mark: Mark) -> bool {
    is_locked(&path(repo, Some(member), mark))
}

/// Returns whether a `watch` without a member runs in this clone.
pub(super) fn is_observing(repo: &Repo) -> bool {
    is_locked(&path(repo, None, Mark::Runs))
}

/// Returns whose watchers run in this clone. `None` stands for an observer.
pub(crate) fn running_watchers(repo: &Repo) -> Vec<Option<MemberName>> {
    let mut found = Vec::new();
    if is_observing(repo) {
        found.push(None);
    }
    // Where the directory cannot be read, no watcher has set a mark.
    for entry in list_directory(&repo.quorum_dir()).unwrap_or_default() {
        let file = entry.file_name().to_string_lossy().into_owned();
        if let Some((_, name)) = file.split_once('-')
            && let Ok(member) = name.parse()
            && entry.path() == path(repo, Some(&member), Mark::Runs)
            && is_locked(&entry.path())
        {
            found.push(Some(member));
        }
    }
    found
}

pub(crate) fn is_locked(path: &Path) -> bool {
    File::open(path).is_ok_and(|file| matches!(file.try_lock(), Err(TryLockError::WouldBlock)))
}

/// Returns whether a `watch` of this member has ever run in this clone.
pub(crate) fn has_watched(repo: &Repo, member: &MemberName) -> bool {
    path(repo, Some(member), Mark::Runs).exists()
}

/// Notes that `watch --land` runs in this clone without a member.
pub(crate) fn mark_landing_account(repo: &Repo) {
    // Only the file counts, and not its lock.
    drop(mark_watching(repo, None, Mark::Lands));
}

/// Returns whether `watch --land` has ever run in this clone without a member.
pub(crate) fn has_been_landing_account(repo: &Repo) -> bool {
    path(repo, None, Mark::Lands).exists()
}

/// A proposal, and the name of a check on it.
pub type CheckOf = (EntryId, MemberName);

pub(crate) fn given_up_path(repo: &Repo, member: &MemberName) -> PathBuf {
    file_of(repo, "unchecked", Some(member))
}

/// The runs for which nobody should wait on a member's `watch`.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct GivenUp {
    /// Those that it has tried in vain. Its member may have more luck by hand.
    pub without_result: Vec<CheckOf>,
    /// Those that reviewers wait for, and that it will not make before the approvals.
    pub declined: Vec<CheckOf>,
}

impl GivenUp {
    pub(crate) fn read(repo: &Repo, member: &MemberName) -> Self {
        // The file is a cache, which the watch writes again.
        let bytes = std::fs::read(given_up_path(repo, member)).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    /// Returns whether the watcher could not make a run, or will not make it before the approvals.
    pub(crate) fn has(&self, run: &CheckOf) -> bool {
        self.without_result.contains(run) || self.declined.contains(run)
    }

    /// Ignores failures, because the next tick tries again.
    pub(crate) fn publish(&self, repo: &Repo, member: &MemberName) {
        if *self != Self::read(repo, member)
            && let Ok(sharing) = repo.sharing()
            && let Ok(bytes) = serde_json::to_vec(self)
        {
            let _ = sharing.write(&given_up_path(repo, member), &bytes);
        }
    }
}
