//! The directory of a panel, and its temporary files.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use git_quorum_core::charter::MemberName;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Scratch, remove_all};
use git_quorum_team::background::lock;
use git_quorum_team::file::create_private_directory;
use git_quorum_team::logs::without_colors;
use git_quorum_team::session::Session;
use git_quorum_team::{Code, Error, Result};
use serde::{Deserialize, Serialize};

use super::health::Health;
use super::upkeep::Upkeep;
use super::{Readiness, StateFile};

/// How the name of a panel's temporary directory begins. It is short, because tests put sockets below
/// it, and the path of a socket has at most 107 bytes.
const SCRATCH_PREFIX: &str = "gq-";

/// The size at which the log gets a new file, in bytes. One older file is kept.
const LOG_BYTES: u64 = 512 << 10;

/// The file that the process of a panel keeps locked.
const LOCK: &str = "lock";

/// The directory of a running panel. While the value lives, no other process serves that panel.
pub(crate) struct Directory {
    path: PathBuf,
    scratch: Scratch,
    recorded: Recorded,
    /// Whether the file holds `recorded`.
    is_written: bool,
    upkeep: Upkeep,
    _lock: File,
}

/// What a panel records about itself in `health.json`.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Recorded {
    #[serde(flatten)]
    pub health: Health,
    /// What failed in its last round.
    #[serde(default)]
    pub failures: BTreeSet<String>,
    #[serde(default)]
    pub readiness: Readiness,
}

/// Returns whether a process serves the panel in a directory.
pub(crate) fn is_served(directory: &Path) -> Result<bool> {
    lock::is_held(&directory.join(LOCK))
}

/// Returns the home of a reviewer in the directory of its panel.
pub(crate) fn home_in(directory: &Path, reviewer: &MemberName) -> PathBuf {
    directory.join("homes").join(reviewer.as_str())
}

/// Makes a temporary directory for the jobs of a panel.
pub(crate) fn new_scratch(parent: &Path) -> Result<Scratch> {
    let made = tempfile::TempDir::with_prefix_in(SCRATCH_PREFIX, parent);
    Ok(Scratch(made.map_err(|error| Error::file(parent, error))?))
}

impl Directory {
    /// Locks the directory, and removes what the jobs of a killed process left in `temporary`.
    ///
    /// Jobs run there and not in the user's home, because build tools read the settings of all
    /// directories above a project. A confined tool fails on those.
    pub(crate) fn open(path: &Path, temporary: &Path) -> Result<Self> {
        create_private_directory(path)?;
        let Some(lock) = lock::acquire(&path.join(LOCK))? else {
            let message = format!("The panel in {} is served already.", quote::path(path));
            let next = "end the other process first, and name each file once";
            return Err(Error::new(Code::Locked, message).hint(next));
        };
        if let Some(old) = StateFile::TEMPORARY.read::<PathBuf>(path)?
            && let Some(name) = old.file_name()
            && name.to_string_lossy().starts_with(SCRATCH_PREFIX)
        {
            // What stays is the system's to remove.
            let _ = remove_all(&old);
        }
        let scratch = new_scratch(temporary)?;
        StateFile::TEMPORARY.write(path, &scratch.0.path().to_string_lossy())?;
        Ok(Self {
            path: path.to_owned(),
            scratch,
            recorded: Recorded::default(),
            is_written: false,
            upkeep: Upkeep::default(),
            _lock: lock,
        })
    }

    /// Writes the health of the panel, unless the file has it already.
    pub(crate) fn record(&mut self, health: Health) -> Result<()> {
        self.is_written &= self.recorded.health == health;
        self.recorded.health = health;
        self.write()
    }

    /// Returns the health that was recorded last.
    pub(crate) fn health(&self) -> &Health {
        &self.recorded.health
    }

    /// Adds to the health what has failed in the last round, and what follows from that.
    pub(crate) fn record_round(&mut self, failures: BTreeSet<String>, readiness: Readiness) {
        self.is_written &=
            self.recorded.failures == failures && self.recorded.readiness == readiness;
        self.recorded.failures = failures;
        self.recorded.readiness = readiness;
        if let Err(error) = self.write() {
            // The next `record` tries again, and returns the error.
            tracing::debug!(%error, "the failures were not recorded");
        }
    }

    fn write(&mut self) -> Result<()> {
        if !self.is_written {
            StateFile::HEALTH.write(&self.path, &self.recorded)?;
            self.is_written = true;
        }
        Ok(())
    }

    /// Packs objects, and prunes old prompts and caches. Call it in each round: it returns at once
    /// unless a run is due, and the slow part has a thread of its own.
    pub(crate) fn keep_up(&mut self, session: &Session) -> Result<()> {
        self.upkeep.run_if_due(&self.path, session)
    }

    /// Returns the directory in which jobs run.
    pub(crate) fn scratch(&self) -> &Path {
        self.scratch.0.path()
    }

    /// Makes that directory again if it is gone. Shells and systems clear temporary directories.
    pub(crate) fn keep_scratch(&self) -> Result<()> {
        let path = self.scratch();
        create_private_directory(path)?;
        // Once it was gone, another user could take its name.
        let found = path
            .symlink_metadata()
            .map_err(|it| Error::file(path, it))?;
        if found.uid() != rustix::process::geteuid().as_raw() {
            let why = io::Error::other("another user owns it. Restart the service");
            return Err(Error::file(path, why));
        }
        Ok(())
    }
}

/// The end of a file, without the codes for colours. It is untrusted.
#[derive(Default)]
pub struct Tail {
    pub text: String,
    /// How many bytes come before it.
    pub left_out: u64,
}

impl Tail {
    pub fn of(path: &Path, most_bytes: u64) -> Result<Self> {
        let read = || -> io::Result<Self> {
            let mut file = File::open(path)?;
            let left_out = file.metadata()?.len().saturating_sub(most_bytes);
            file.seek(SeekFrom::Start(left_out))?;
            let mut bytes = Vec::new();
            file.take(most_bytes).read_to_end(&mut bytes)?;
            let text = without_colors(&String::from_utf8_lossy(&bytes));
            Ok(Self { text, left_out })
        };
        read().map_err(|error| Error::file(path, error))
    }
}

/// Appends a line to the log of a panel. A full disk loses the line, and stops nothing.
pub(crate) fn append_to_log(directory: &Path, line: &str) {
    let path = directory.join("events.jsonl");
    let append = || {
        if path.metadata().is_ok_and(|file| file.len() > LOG_BYTES) {
            fs::rename(&path, directory.join("events.old.jsonl"))?;
        }
        let mut file = File::options()
            .create(true)
            .read(true)
            .append(true)
            .open(&path)?;
        let start = if ends_in_a_line(&mut file)? { "\n" } else { "" };
        file.write_all(format!("{start}{line}\n").as_bytes())
    };
    if let Err(error) = append() {
        tracing::warn!(%error, "an event was not logged");
    }
}

/// Returns whether a crash or a full disk has cut the last line of a file short.
fn ends_in_a_line(file: &mut File) -> io::Result<bool> {
    if file.metadata()?.len() == 0 {
        return Ok(false);
    }
    let mut last = [0];
    file.seek(SeekFrom::End(-1))?;
    file.read_exact(&mut last)?;
    Ok(last != *b"\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_after_a_torn_line_gets_a_line_of_its_own() {
        let directory = tempfile::tempdir().unwrap();
        let log = directory.path().join("events.jsonl");
        fs::write(&log, "{\"to").unwrap();
        append_to_log(directory.path(), "{}");
        append_to_log(directory.path(), "{}");
        assert_eq!(fs::read_to_string(log).unwrap(), "{\"to\n{}\n{}\n");
    }

    #[test]
    fn the_directory_of_jobs_is_made_again_with_its_parent() {
        let top = tempfile::tempdir().unwrap();
        let temporary = top.path().join("tmp");
        fs::create_dir(&temporary).unwrap();
        let directory = Directory::open(&top.path().join("panel"), &temporary).unwrap();
        fs::remove_dir_all(temporary).unwrap();
        directory.keep_scratch().unwrap();
        assert!(directory.scratch().is_dir());
    }
}
