//! Brings a job's directory to what it should hold. Writes only what differs.

use std::collections::{BTreeMap, HashSet};
use std::ffi::OsStr;
use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::Path;
use std::time::{Duration, SystemTime};

use super::contents::{
    Content, Contents, Entry, FILES, Key, SAVED, Stamp, modified, path_in_commit,
};
use super::{WarmDirectory, Warmth, plan, sweep};
use crate::repo::objects::export::files::{create_or_share_directory, path_below};
use crate::repo::objects::export::listing::Listing;
use crate::repo::text::clean_bytes;
use crate::repo::{Lacking, Objects, RepoError};

/// How far the dates of the warm state may lie ahead. After more, the clock was set back.
const AHEAD: Duration = Duration::from_secs(2);

/// How long to wait for the clock of a file system at most. That of a server may be late.
const CLOCK_WAIT: Duration = Duration::from_secs(5);

/// How a job starts.
pub(super) struct Filled {
    pub warmth: Warmth,
    pub lacking: Lacking,
    /// The date of the files that differ from the warm tree.
    pub fresh: Duration,
}

/// The time of the machine. Files are dated by it, so no other clock can stand in.
pub(super) fn now() -> Duration {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or(Duration::ZERO)
}

fn next_second(time: Duration) -> Duration {
    Duration::from_secs(time.as_secs() + 1)
}

impl WarmDirectory {
    /// Fills the directory with a commit and the warm state.
    pub(super) fn fill(
        &mut self,
        objects: &Objects,
        listing: &Listing,
        asked: Warmth,
        staging: &Path,
    ) -> Result<Filled, RepoError> {
        let top = self.top();
        let fresh = self.fresh_date()?;
        let (mut wanted, warmth) = plan::wanted(listing, &self.warm, (asked, self.keeping), fresh);
        let kept = self.keep_what_fits(&wanted, staging)?;
        if !self.has_saved_files(&wanted, &kept) {
            tracing::warn!("the warm state is damaged, so the job starts without it");
            self.clear()?;
            return self.fill(objects, listing, asked, staging);
        }

        let exported = path_below(staging, FILES);
        fs::create_dir(&exported).map_err(RepoError::io(&exported))?;
        let mut missing = HashSet::new();
        for (key, entry) in &wanted.entries {
            if entry.is_tracked() && !kept.contains_key(key) {
                missing.extend(path_in_commit(key).map(|it| path_below(&exported, it)));
            }
        }
        let mut lacking = objects.export_only(listing.commit, &exported, missing)?;
        let pointers = HashSet::<_>::from_iter(lacking.large_files.iter().cloned());
        lacking.submodules.extend(listing.lacking.iter().cloned());
        lacking.submodules.sort();
        lacking.submodules.dedup();

        for (key, entry) in &mut wanted.entries {
            let (path, found) = (path_below(&top, key), kept.get(key));
            let failed = RepoError::io(&path);
            if found.is_none() {
                self.create(&path, entry, &path_below(staging, key))
                    .map_err(failed)?;
            }
            entry.stamp = match found {
                _ if entry.is_directory() => None,
                Some(found) if found.modified == entry.modified => found.stamp,
                _ => Some(date(&path, entry).map_err(failed)?),
            };
            // A pointer of Git LFS must not stay, because its file may be there next time.
            if found.is_none() && pointers.contains(&shown(key)) {
                entry.stamp = None;
            }
        }
        self.present = wanted;
        Ok(Filled {
            warmth,
            lacking,
            fresh,
        })
    }

    /// Returns the date for sources that differ from the warm tree. It lies in a later second than
    /// all restored files, because some tools compare whole seconds.
    fn fresh_date(&mut self) -> Result<Duration, RepoError> {
        let dates = self.warm.entries.values().map(|it| it.modified);
        let fresh = next_second(dates.max().unwrap_or(Duration::ZERO)).max(now());
        if fresh > now() + AHEAD {
            self.clear()?;
            return Ok(now());
        }
        Ok(fresh)
    }

    /// Removes all that differs from `wanted`, and returns the rest.
    fn keep_what_fits(
        &self,
        wanted: &Contents,
        staging: &Path,
    ) -> Result<BTreeMap<Key, Entry>, RepoError> {
        let top = self.top();
        let swept = sweep::renew(&top, &staging.join(format!("old-{}", now().as_nanos())))
            .and_then(|()| sweep::sweep(&top, &self.present, wanted));
        swept.or_else(|error| {
            // A job can leave what nobody can remove, such as a path that is too long.
            tracing::warn!(%error, "the directory of the last job is set aside");
            fs::rename(&top, staging.join("aside"))
                .and_then(|()| crate::private_directory::create(&top))
                .map(|()| BTreeMap::new())
                .map_err(RepoError::io(&top))
        })
    }

    /// Returns whether each file to restore is whole. They are not flushed, so a crash can cut them.
    fn has_saved_files(&self, wanted: &Contents, kept: &BTreeMap<Key, Entry>) -> bool {
        let mut missing = wanted
            .entries
            .iter()
            .filter(|(key, _)| !kept.contains_key(*key));
        missing.all(|(_, entry)| match entry.content {
            Content::Saved { number, size, .. } => {
                let file = self.store.join(SAVED).join(number.to_string());
                file.metadata().is_ok_and(|it| it.len() == size)
            }
            _ => true,
        })
    }

    /// Creates a file, link or directory. A tracked file comes from `exported`.
    fn create(&self, path: &Path, entry: &Entry, exported: &Path) -> io::Result<()> {
        // Some file systems take two names for one. Nothing may be written through the other.
        if !entry.is_directory() && path.symlink_metadata().is_ok() {
            return Err(io::ErrorKind::AlreadyExists.into());
        }
        match &entry.content {
            Content::Directory { mode } => {
                create_or_share_directory(path)?;
                fs::set_permissions(path, Permissions::from_mode(*mode))
            }
            Content::Tracked { .. } => fs::rename(exported, path),
            Content::Saved { mode, number, .. } => {
                fs::copy(self.store.join(SAVED).join(number.to_string()), path)?;
                fs::set_permissions(path, Permissions::from_mode(*mode))
            }
            Content::Link { target } => symlink(OsStr::from_bytes(target), path),
        }
    }

    /// Dates the directories. Call it last, because each new entry dates its directory anew.
    pub(super) fn date_directories(&mut self) -> io::Result<()> {
        let top = self.top();
        for (key, entry) in &mut self.present.entries {
            if entry.is_directory() {
                entry.stamp = Some(date(&path_below(&top, key), entry)?);
            }
        }
        Ok(())
    }

    /// Waits until the file system dates a write after `date`, and after each stamp. Its clock moves
    /// in steps, and a write within the same step would keep the stamp.
    pub(super) fn wait_for_clock(&self, date: Duration, staging: &Path) -> io::Result<()> {
        let stamps = self.present.entries.values().filter_map(|it| it.stamp);
        let latest = stamps.map(|it| it.changed).fold(date, Duration::max);
        let (probe, started) = (staging.join("clock"), std::time::Instant::now());
        while started.elapsed() < CLOCK_WAIT {
            fs::write(&probe, "now")?;
            if Stamp::of(&probe.metadata()?).changed > latest {
                return Ok(());
            }
            std::thread::sleep(Duration::from_millis(5));
        }
        Err(io::Error::other("the clock of this file system is late"))
    }
}

/// Returns a key as [`Lacking`] names its file.
fn shown(key: &[u8]) -> String {
    clean_bytes(path_in_commit(key).unwrap_or_default())
}

/// Gives a file or directory the date of its entry, and returns its stamp. A link keeps its date.
fn date(path: &Path, entry: &mut Entry) -> io::Result<Stamp> {
    let found = path.symlink_metadata()?;
    if found.is_symlink() {
        entry.modified = modified(&found);
    }
    if modified(&found) == entry.modified {
        return Ok(Stamp::of(&found));
    }
    let file = File::open(path)?;
    file.set_modified(SystemTime::UNIX_EPOCH + entry.modified)?;
    Ok(Stamp::of(&file.metadata()?))
}
