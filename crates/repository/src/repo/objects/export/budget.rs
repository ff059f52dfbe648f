//! Limits what one export writes, with the files of submodules and of Git LFS.
//!
//! A small commit can ask for any amount: a submodule, a directory or a large file can be in it
//! many times, also inside each other.

use git_quorum_core::id::Oid;

use crate::repo::RepoError;
use crate::repo::objects::database::check_limit;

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
    /// What is counted, as an error names it.
    unit: &'static str,
}

impl Allowance {
    const fn of(most: u64, unit: &'static str) -> Self {
        let used = 0;
        Self { most, used, unit }
    }

    /// Counts `amount` as used. Fails if the export of `commit` then exceeds the limit.
    fn take(&mut self, amount: u64, commit: Oid) -> Result<(), RepoError> {
        self.used = self.used.saturating_add(amount);
        check_limit(commit, self.used, self.most, self.unit)
    }
}

impl Budget {
    /// Creates the budget for the export of a commit.
    pub(crate) fn new(commit: Oid) -> Self {
        Self {
            commit,
            paths: Allowance::of(
                MOST_PATHS,
                "files and directories, with those of submodules",
            ),
            submodules: Allowance::of(MOST_SUBMODULES, "submodules, with those inside of others"),
            bytes: Allowance::of(
                MOST_BYTES,
                "bytes in all files, with submodules and Git LFS",
            ),
        }
    }

    /// Counts a path that is about to be written.
    pub(crate) fn take_path(&mut self) -> Result<(), RepoError> {
        self.paths.take(1, self.commit)
    }

    /// Counts a submodule.
    pub(crate) fn take_submodule(&mut self) -> Result<(), RepoError> {
        self.submodules.take(1, self.commit)
    }

    /// Counts the bytes of a file that is about to be written.
    pub(crate) fn take_bytes(&mut self, count: u64) -> Result<(), RepoError> {
        self.bytes.take(count, self.commit)
    }
}
