//! One check that runs in a thread of its own, so that its member goes on voting.

use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use super::command::{RunOptions, charter_command, confirm_failure};
use crate::charter::MemberName;
use crate::client::changes::check::{CheckOutcome, check_whole, outcome_of, prepare_check};
use crate::client::error::{Error, Result};
use crate::client::session::Session;
use crate::consensus::State;
use crate::id::EntryId;
use crate::repo::{IsolatedCommand, Prepared};

/// How much output a log keeps, in bytes.
const LOG_BYTES: usize = 1 << 24;

/// A check that was started. Dropping it ends the command.
pub(super) struct Job {
    pub proposal: EntryId,
    pub name: MemberName,
    pub started: Instant,
    /// `None` while the command runs.
    pub result: Option<Result<CheckOutcome>>,
    charter: EntryId,
    stop: Arc<AtomicBool>,
    ended: Receiver<Result<CheckOutcome>>,
}

impl Job {
    /// Starts the command of the charter. Its output goes to the file `log`.
    pub fn start(
        session: &Session,
        proposal: EntryId,
        name: &MemberName,
        options: &RunOptions,
        log: &Path,
    ) -> Result<Self> {
        let request = charter_command(session, proposal, name, options)?;
        let prepared = prepare_check(session, proposal, &request.scratch)?;
        check_whole(session, proposal, &prepared)?;
        let file = File::create(log).map_err(|error| Error::file(log, error))?;
        let tally = &session.loaded.tally;
        let before = tally.ref_change(proposal).and_then(|change| change.from);
        let (sender, ended) = channel();
        let job = Self {
            proposal,
            name: name.clone(),
            started: Instant::now(),
            result: None,
            charter: tally.charter_in_force(),
            stop: Arc::default(),
            ended,
        };
        let (repo, stop) = (session.repo.clone(), job.stop.clone());
        std::thread::spawn(move || {
            let result = match run_logged(prepared, &request, &stop, file) {
                Ok(outcome) if !outcome.passed && !stop.load(Ordering::Relaxed) => {
                    confirm_failure(&repo, before, &request, &stop).map(|()| outcome)
                }
                other => other,
            };
            let _ = sender.send(result);
        });
        Ok(job)
    }

    /// Waits until there is a result, but no longer than `limit`.
    pub fn wait(&mut self, limit: Duration) {
        if self.result.is_none() {
            self.result = match self.ended.recv_timeout(limit) {
                Ok(result) => Some(result),
                Err(RecvTimeoutError::Timeout) => None,
                Err(RecvTimeoutError::Disconnected) => {
                    Some(Err(Error::internal("The check ended without a result.")))
                }
            };
        }
    }

    /// Whether the member's report can still matter. Another charter may name another command.
    pub fn is_wanted(&self, session: &Session, member: &MemberName) -> bool {
        let tally = &session.loaded.tally;
        let has_reported = tally
            .check_results(self.proposal)
            .iter()
            .any(|result| result.check == self.name && result.member == *member);
        !has_reported
            && tally.charter_in_force() == self.charter
            && matches!(
                tally.state(self.proposal),
                Some(State::Open | State::Approved)
            )
    }
}

impl Drop for Job {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        // The thread removes its files before it answers.
        let _ = self.ended.recv();
    }
}

fn run_logged(
    prepared: Prepared,
    request: &IsolatedCommand,
    stop: &AtomicBool,
    mut log: File,
) -> Result<CheckOutcome> {
    let mut room = LOG_BYTES;
    let ran = prepared.run_until(request, stop, &mut |piece| {
        // The report does not depend on the log.
        let _ = log.write_all(piece.get(..room).unwrap_or(piece));
        room = room.saturating_sub(piece.len());
    });
    outcome_of(request, ran)
}
