//! Durably records what one key has signed for one ledger on this machine.
//!
//! The record is outside of any clone. So a clone that was lost or restored from an old copy cannot
//! make its owner sign a second, contradicting entry. There are two guarantees:
//!
//! - While a [`SignState`] exists, no other process on this machine signs with this key.
//! - When [`SignState::record`] returns, the record is on disk. An entry that is published only
//!   after that is never forgotten.
//!
//! Does not know what an entry means, nor which entry would be wrong to sign. The caller decides
//! that.

mod error;
mod log;
mod record;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use git_quorum_core::id::{Digest, EntryId};

use super::private_fs;
use crate::failpoint;
use crate::file_lock::{self, Lock, LockError};

pub use error::StateError;
use log::Log;
pub use record::{Repair, SignedRecord};

/// The sign state of one key for one ledger. The value holds the lock until it is dropped.
#[derive(Debug)]
pub struct SignState {
    log: Log,
    repair: Option<Repair>,
    _lock: Lock,
}

impl SignState {
    /// Opens the sign state of the key `public` for `ledger` in the directory `root`, or creates
    /// it. Waits up to `wait` for each other process that has it open.
    ///
    /// # Errors
    /// If another process keeps the lock, the log is damaged, or a file cannot be used. The caller
    /// must not sign then.
    pub fn open(
        root: &Path,
        ledger: EntryId,
        public: [u8; 32],
        wait: Duration,
    ) -> Result<Self, StateError> {
        Self::open_before(root, ledger, public, wait, None)
    }

    /// The same, but also gives up at a deadline. The error then has a shorter time than `wait`.
    pub fn open_before(
        root: &Path,
        ledger: EntryId,
        public: [u8; 32],
        wait: Duration,
        deadline: Option<Instant>,
    ) -> Result<Self, StateError> {
        let dir = directory(root, ledger, public);
        crate::private_directory::create(&dir)
            .map_err(StateError::io("create the directory", &dir))?;
        private_fs::close_dir(&dir).map_err(StateError::io("close to others", &dir))?;
        failpoint::point("state.made");
        let lock = lock(&dir.join("lock"), wait, deadline)?;
        failpoint::point("state.locked");
        let (log, repair) = Log::open(&dir.join("signed.log"))?;
        sync_dirs(&dir, root)?;
        Ok(Self {
            log,
            repair,
            _lock: lock,
        })
    }

    /// Returns what opening repaired. `None` if nothing was wrong.
    pub fn repair(&self) -> Option<Repair> {
        self.repair
    }

    /// Returns the last record. `None` if nothing was signed yet.
    pub fn last(&self) -> Option<&SignedRecord> {
        self.log.last()
    }

    /// Returns the records, oldest first. A restored clone gets its missing entries from them. A
    /// member's tool drops old records that the home remote has.
    ///
    /// # Errors
    /// If the log cannot be read, or any record is damaged.
    pub(crate) fn records(&self) -> Result<Vec<SignedRecord>, StateError> {
        self.log.records()
    }

    /// Drops the older records of a long log. Call it only if a clone and its home remote both have
    /// the last entry, and so all that it builds on.
    pub(crate) fn trim(&mut self) -> Result<(), StateError> {
        self.log.trim()
    }

    /// Gives up the last record: its entry can never be published, so the next entry does not build
    /// on it. The log remembers that once the next entry is recorded.
    pub(crate) fn bury_last(&mut self) {
        self.log.bury_last();
    }

    /// Appends a record. When this returns `Ok`, the record is on disk and the entry may be
    /// published.
    ///
    /// # Errors
    /// If the record contradicts itself or cannot be written, or if its sequence number is not above
    /// that of a last record that is not buried. The entry must not be published then.
    pub fn record(&mut self, record: &SignedRecord) -> Result<(), StateError> {
        self.log.write_record(record)
    }
}

/// Returns whether the key `public` has signed anything for `ledger` on this machine, as far as the
/// directory `root` shows. Locks and creates nothing.
pub fn has_signed(root: &Path, ledger: EntryId, public: [u8; 32]) -> bool {
    let log = directory(root, ledger, public).join("signed.log");
    log.metadata().is_ok_and(|metadata| metadata.len() > 0)
}

/// Returns the directory for one key and one ledger. Signing writes nowhere else below `root`.
///
/// The name holds the whole ledger id. Somebody can found two ledgers whose ids begin alike, and
/// must not make a member's tool take the entries of one for entries of the other. The user chooses
/// the keys, so a part of the key's hash is enough.
pub fn directory(root: &Path, ledger: EntryId, public: [u8; 32]) -> PathBuf {
    root.join(format!("{ledger}-{}", Digest::of(&public).short()))
}

/// Takes the lock, and waits up to `wait` for each holder.
///
/// The system releases the lock when the process ends, so a crash leaves no lock behind. The file
/// stays: removing it would let two processes lock two files of the same name.
fn lock(path: &Path, wait: Duration, deadline: Option<Instant>) -> Result<Lock, StateError> {
    let file = private_fs::open_or_create(path).map_err(StateError::io("open", path))?;
    let is_late = || deadline.is_some_and(|end| Instant::now() >= end);
    match file_lock::acquire(&file, wait, is_late) {
        Ok(()) => Ok(Lock(file)),
        Err(LockError::Io(error)) => Err(StateError::io("lock", path)(error)),
        Err(LockError::Busy(waited)) => Err(StateError::Busy {
            path: path.to_owned(),
            waited,
        }),
    }
}

/// Syncs the directories of the sign state to disk.
///
/// This happens every time, because a crash may have come between the creation of a directory and
/// its sync. It is cheap if there is nothing to write.
fn sync_dirs(dir: &Path, root: &Path) -> Result<(), StateError> {
    for path in [dir, root] {
        private_fs::sync_dir(path).map_err(StateError::io("sync the directory", path))?;
    }
    // The directories above may be new as well. Others may own them, so a failure is no reason to
    // refuse.
    for path in root.ancestors().skip(1).take(3) {
        let _ = private_fs::sync_dir(path);
    }
    Ok(())
}

/// The values that decide where sign states are kept. An empty value counts as unset.
///
/// The caller reads them from the environment, or sets them itself.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct StateRoot {
    /// The directory to use, usually from `GIT_QUORUM_STATE`. It must be an absolute path.
    pub chosen: Option<PathBuf>,
    /// The user's state directory, usually from `XDG_STATE_HOME`. A relative path is ignored.
    pub xdg_state_home: Option<PathBuf>,
    /// The user's home directory, usually from `HOME`. It must be an absolute path.
    pub home: Option<PathBuf>,
}

impl StateRoot {
    /// Returns the directory for [`SignState::open`]: the chosen one, else `git-quorum` in the
    /// user's state directory, else `.local/state/git-quorum` in the home directory.
    ///
    /// # Errors
    /// If no value is set, or the one that decides is a relative path.
    pub fn resolve(self) -> Result<PathBuf, StateError> {
        if let Some(chosen) = non_empty(self.chosen) {
            return absolute("GIT_QUORUM_STATE", chosen);
        }
        // The XDG specification says that a relative path is to be ignored.
        if let Some(base) = self.xdg_state_home
            && base.is_absolute()
        {
            return Ok(base.join("git-quorum"));
        }
        let home = non_empty(self.home).ok_or(StateError::NoRoot)?;
        Ok(absolute("HOME", home)?.join(".local/state/git-quorum"))
    }
}

fn non_empty(path: Option<PathBuf>) -> Option<PathBuf> {
    path.filter(|path| !path.as_os_str().is_empty())
}

/// Refuses a relative path: it would name another directory in every working directory, and so
/// forget what was signed.
fn absolute(name: &'static str, path: PathBuf) -> Result<PathBuf, StateError> {
    if path.is_absolute() {
        Ok(path)
    } else {
        Err(StateError::RelativeRoot { name, path })
    }
}

#[cfg(test)]
mod tests;
