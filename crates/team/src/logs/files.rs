//! The files in which a clone keeps logs, and what it has yet to do about them. All of its working
//! trees share these files, and any of them may be lost.

use std::cmp::Reverse;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use git_quorum_core::id::Digest;
use git_quorum_repository::repo::Repo;

use super::masked_log::MaskedLog;
use super::name::LogName;
use crate::error::Result;
use crate::input::number_in_settings;

/// The setting that says how many lines of a log are shown. With 0, no log leaves this clone.
const LINES_SETTING: &str = "quorum.logLines";
pub(super) const DEFAULT_LINES: usize = 20;

/// How many files a clone keeps, and for how long. A reader fetches a log again if it needs to.
const MOST_FILES: usize = 200;
const LONGEST_STAY: Duration = Duration::from_secs(30 * 24 * 3600);

/// For how long a reader does not ask again for a log that it could not fetch. A page and a wait
/// compute their views again and again.
const PAUSE_AFTER_MISS: Duration = Duration::from_secs(30);

/// Returns how many of the last lines of a log are shown.
///
/// # Errors
/// If `quorum.logLines` is not a number.
pub(crate) fn shown_lines(repo: &Repo) -> Result<usize> {
    number_in_settings(repo, LINES_SETTING, DEFAULT_LINES)
}

/// Stores a tester's log where its writer finds it, unless the clone withholds its logs.
pub fn store_log(repo: &Repo, log: &MaskedLog) {
    // A setting that cannot be read may be meant to withhold them.
    if shown_lines(repo).is_ok_and(|lines| lines > 0) {
        save(repo, log.as_str().as_bytes());
    }
}

pub(super) fn save(repo: &Repo, log: &[u8]) {
    remove_old_files(repo);
    repo.write_cache(&path_of(repo, Digest::of(log)), log);
}

/// Returns the log with this digest. `None` if the clone has no such file, or cannot read it.
pub(super) fn load(repo: &Repo, digest: Digest) -> Option<Vec<u8>> {
    let log = fs::read(path_of(repo, digest)).ok()?;
    (Digest::of(&log) == digest).then_some(log)
}

pub(crate) fn forget_log(repo: &Repo, digest: Digest) {
    // A file that stays goes with the old ones.
    let _ = fs::remove_file(path_of(repo, digest));
}

pub(super) fn path_of(repo: &Repo, digest: Digest) -> PathBuf {
    directory(repo).join(format!("{}.log", digest.short()))
}

fn directory(repo: &Repo) -> PathBuf {
    repo.quorum_dir().join("logs")
}

fn remove_old_files(repo: &Repo) {
    let mut files = files_in(&directory(repo));
    files.sort_by_cached_key(|file| Reverse(fs::metadata(file).and_then(|it| it.modified()).ok()));
    for (index, file) in files.iter().enumerate() {
        if index >= MOST_FILES || !is_younger(file, LONGEST_STAY) {
            // Another process may have removed it.
            let _ = fs::remove_file(file);
        }
    }
}

pub(super) fn note_miss(repo: &Repo, digest: Digest) {
    remove_old_files(repo);
    repo.write_cache(&path_of(repo, digest).with_extension("missing"), b"");
}

pub(super) fn was_just_missed(repo: &Repo, digest: Digest) -> bool {
    let mark = path_of(repo, digest).with_extension("missing");
    is_younger(&mark, PAUSE_AFTER_MISS)
}

pub(super) fn mark_unsent(repo: &Repo, name: LogName) {
    repo.write_cache(&outbox(repo).join(name.to_string()), b"");
}

pub(super) fn unmark_unsent(repo: &Repo, names: &[LogName]) {
    for name in names {
        // If the mark stays, the same ref is pushed once more.
        let _ = fs::remove_file(outbox(repo).join(name.to_string()));
    }
}

/// Returns the logs that signed statements name, and that have not reached the home.
pub(super) fn unsent(repo: &Repo) -> Vec<LogName> {
    let marks = files_in(&outbox(repo));
    let names = marks.iter().filter_map(|it| it.file_name()?.to_str());
    names.filter_map(LogName::parse).collect()
}

fn outbox(repo: &Repo) -> PathBuf {
    repo.quorum_dir().join("logs-unsent")
}

/// Returns the file that says when the clone last looked for old logs at its home, in seconds since
/// 1970. It exists from the first log that the clone sends until the home has none.
pub(crate) fn expiry_stamp(repo: &Repo) -> PathBuf {
    repo.quorum_dir().join("logs-checked")
}

/// Most clones never have these directories, so one that cannot be read is empty.
fn files_in(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    entries.map(|entry| entry.path()).collect()
}

fn is_younger(file: &Path, limit: Duration) -> bool {
    let written = fs::metadata(file).and_then(|it| it.modified());
    // The time of a file system can be a little ahead.
    written.is_ok_and(|time| time.elapsed().unwrap_or_default() < limit)
}
