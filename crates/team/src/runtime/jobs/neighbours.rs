//! Shows the members of a ledger that run as one user whether one of them is testing an approved
//! change. The mark is a lock on a file, so it ends with its process.

use std::fs::{File, TryLockError};
use std::path::PathBuf;

use git_quorum_core::id::EntryId;

use crate::Context;
use crate::file::create_private_directory;

/// Without the marks, members only start more runs. So every failure here is ignored.
pub(super) struct Neighbours {
    /// It is beside the sign state, where neither other users nor confined tests can take a lock.
    directory: PathBuf,
}

impl Neighbours {
    pub(crate) fn of(context: &Context) -> Option<Self> {
        let directory = context.sign_state_root().ok()?.join("running-checks");
        Some(Self { directory })
    }

    /// Marks a run until the file is dropped.
    pub(crate) fn mark_run(&self, ledger: EntryId) -> Option<File> {
        create_private_directory(&self.directory).ok()?;
        let file = File::create(self.directory.join(ledger.to_string())).ok()?;
        file.lock_shared().ok()?;
        Some(file)
    }

    pub(crate) fn has_run(&self, ledger: EntryId) -> bool {
        File::open(self.directory.join(ledger.to_string()))
            .is_ok_and(|file| matches!(file.try_lock(), Err(TryLockError::WouldBlock)))
    }
}
