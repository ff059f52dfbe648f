//! Limits what one export writes, with the files of submodules and of Git LFS.
//!
//! A small commit can ask for any amount: a submodule, a directory or a large file can be in it
//! many times, also inside each other.

use crate::id::Oid;
use crate::repo::RepoError;

/// The most files, directories and links.
const MOST_PATHS: u64 = 2_000_000;
/// The most submodules. Few repositories have a hundred.
const MOST_SUBMODULES: u64 = 4096;
/// The most bytes in all files.
const MOST_BYTES: u64 = 64 << 30;

/// How much one export may write, and how much it has written.
#[derive(Debug, Clone)]
pub(super) struct Budget {
    /// The commit to export.
    commit: Oid,
    pub paths: Allowance,
    pub submodules: Allowance,
    pub bytes: Allowance,
}

/// A limit, and how much of it is used.
#[derive(Debug, Clone, Copy)]
pub(super) struct Allowance {
    pub most: u64,
    used: u64,
}

impl Allowance {
    const fn of(most: u64) -> Self {
        Self { most, used: 0 }
    }

    /// Counts `amount` as used. Returns whether the total is still within the limit.
    fn take(&mut self, amount: u64) -> bool {
        self.used = self.used.saturating_add(amount);
        self.used <= self.most
    }
}

impl Budget {
    /// Creates the budget for the export of a commit.
    pub fn new(commit: Oid) -> Self {
        Self {
            commit,
            paths: Allowance::of(MOST_PATHS),
            submodules: Allowance::of(MOST_SUBMODULES),
            bytes: Allowance::of(MOST_BYTES),
        }
    }

    /// Counts a path that is about to be written.
    pub fn take_path(&mut self) -> Result<(), RepoError> {
        if self.paths.take(1) {
            return Ok(());
        }
        Err(self.exceeded(
            self.paths.most,
            "files and directories, with those of submodules",
        ))
    }

    /// Counts a submodule.
    pub fn take_submodule(&mut self) -> Result<(), RepoError> {
        if self.submodules.take(1) {
            return Ok(());
        }
        Err(self.exceeded(
            self.submodules.most,
            "submodules, with those inside of others",
        ))
    }

    /// Counts the bytes of a file that is about to be written.
    pub fn take_bytes(&mut self, count: u64) -> Result<(), RepoError> {
        if self.bytes.take(count) {
            return Ok(());
        }
        Err(self.exceeded(
            self.bytes.most,
            "bytes in all files, with submodules and Git LFS",
        ))
    }

    fn exceeded(&self, most: u64, what: &str) -> RepoError {
        RepoError::TooLarge {
            oid: self.commit,
            what: format!("at most {most} {what}"),
        }
    }
}
