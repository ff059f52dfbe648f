//! The directory of a panel, and its temporary files.

use std::fs::{self, File, TryLockError};
use std::io::Write as _;
use std::path::{Path, PathBuf};

use super::StateFile;
use super::health::Health;
use crate::charter::MemberName;
use crate::client::file::create_private_directory;
use crate::client::{Code, Error, NextStep, Result};
use crate::quote;
use crate::repo::{Scratch, remove_all};

/// How the name of a panel's temporary directory begins.
const SCRATCH_PREFIX: &str = "git-quorum-jobs-";

/// The size at which the log gets a new file, in bytes. One older file is kept.
const LOG_BYTES: u64 = 16 << 20;

/// The directory of a running panel. While the value lives, no other process serves that panel.
pub(crate) struct Directory {
    path: PathBuf,
    scratch: Scratch,
    /// What was written last.
    health: Option<Health>,
    _lock: File,
}

/// Returns the home of a reviewer in the directory of its panel.
pub(crate) fn home_in(directory: &Path, reviewer: &MemberName) -> PathBuf {
    directory.join("homes").join(reviewer.as_str())
}

impl Directory {
    /// Locks the directory, and removes what the jobs of a killed process left in `temporary`.
    ///
    /// Jobs run there and not in the user's home, because build tools read the settings of all
    /// directories above a project. A confined tool fails on those.
    pub fn open(path: &Path, temporary: &Path) -> Result<Self> {
        create_private_directory(path)?;
        let lock_file = path.join("lock");
        let lock = File::create(&lock_file).map_err(|error| Error::file(&lock_file, error))?;
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            let message = format!("The panel in {} is served already.", quote::path(path));
            let next = "end the other process first, and name each file once";
            return Err(Error::new(Code::Locked, message).next(NextStep::Do(next.to_owned())));
        }
        if let Some(old) = StateFile::TEMPORARY.read::<PathBuf>(path)?
            && let Some(name) = old.file_name()
            && name.to_string_lossy().starts_with(SCRATCH_PREFIX)
        {
            // What stays is the system's to remove.
            let _ = remove_all(&old);
        }
        let scratch = tempfile::TempDir::with_prefix_in(SCRATCH_PREFIX, temporary)
            .map_err(|error| Error::file(temporary, error))?;
        StateFile::TEMPORARY.write(path, &scratch.path().to_string_lossy())?;
        Ok(Self {
            path: path.to_owned(),
            scratch: Scratch(scratch),
            health: None,
            _lock: lock,
        })
    }

    /// Writes the health of the panel, unless the file has it already.
    pub fn record(&mut self, health: Health) -> Result<()> {
        if self.health.as_ref() != Some(&health) {
            health.write(&self.path)?;
            self.health = Some(health);
        }
        Ok(())
    }

    /// Returns the directory in which jobs run.
    pub fn scratch(&self) -> &Path {
        self.scratch.0.path()
    }
}

/// Appends a line to the log of a panel. A full disk loses the line, and stops nothing.
pub(crate) fn append_to_log(directory: &Path, line: &str) {
    let path = directory.join("events.jsonl");
    if path.metadata().is_ok_and(|file| file.len() > LOG_BYTES) {
        let _ = fs::rename(&path, directory.join("events.old.jsonl"));
    }
    if let Ok(mut file) = File::options().create(true).append(true).open(&path) {
        let _ = file.write_all(format!("{line}\n").as_bytes());
    }
}
