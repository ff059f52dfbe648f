//! What a watcher remembers between its checks by the forge's CI.

use std::time::{Duration, Instant};

use git_quorum_core::id::EntryId;
use git_quorum_repository::backoff::Backoff;

use super::super::reports::CHECK_BACKOFF;
use super::cleanup::ScratchBranches;
use super::reader::{ConnectCi, without_forges};
use super::run::CiRun;
use crate::error::Result;
use crate::session::watch_mark::CheckOf;
use crate::session::writer::Writer;

pub(in super::super) struct CiTester {
    pub connect: ConnectCi,
    branches: ScratchBranches,
    /// The pause after a failure to delete a branch.
    cleanup: Backoff,
}

impl Default for CiTester {
    fn default() -> Self {
        Self {
            connect: without_forges,
            branches: ScratchBranches::default(),
            cleanup: Backoff::default(),
        }
    }
}

impl CiTester {
    /// Prepares the run of a check. Returns `None` if the check has a command.
    pub(crate) fn prepare(
        &mut self,
        writer: &Writer,
        check: &CheckOf,
        time_limit: Duration,
    ) -> Result<Option<CiRun>> {
        let Some(run) = CiRun::of(writer, check, self.connect, time_limit)? else {
            return Ok(None);
        };
        // A wait that has ended without a result must not hold other changes up a second time.
        let since = run.branches().map(|it| self.branches.note(&it)).min();
        Ok(Some(run.waiting_since(since.unwrap_or_else(Instant::now))))
    }

    /// Deletes the branches that nobody waits for. A failure must not stop the checks, so it only
    /// puts that off.
    pub(crate) fn clean_up(&mut self, writer: &Writer, running: Option<EntryId>, now: i64) {
        if !self.cleanup.left(now).is_zero() {
            return;
        }
        match self.branches.delete_unused(writer, running) {
            Ok(()) => self.cleanup = Backoff::default(),
            Err(error) => {
                tracing::warn!(code = error.code.as_str(), "a branch for CI is left");
                self.cleanup.fail(now, CHECK_BACKOFF.0, CHECK_BACKOFF.1);
            }
        }
    }
}
