//! One wait for the forge's CI, from the push to the report.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use git_quorum_core::charter::{CI_BRANCHES, CiNames, RefName};
use git_quorum_core::id::Oid;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::with_and;
use git_quorum_repository::{failpoint, quote};

use super::super::check_run::is_safe_to_check;
use super::super::log::RunLog;
use super::branch::ScratchBranch;
use super::reader::{CiFailure, CiReader, CiState, ConnectCi};
use super::report::{RunResult, failure_report, pass_report};
use crate::changes::checks::check::proposed_commit;
use crate::changes::checks::ci_cause::unchecked;
use crate::changes::state::stacks::is_approved;
use crate::error::{Error, Result};
use crate::hints;
use crate::session::watch_mark::CheckOf;
use crate::session::writer::Writer;
use crate::{Code, Retry};

/// How long a named result may take to appear, and how long an outage may last.
const START_LIMIT: Duration = Duration::from_secs(300);

/// The shortest and the longest pause between two readings. It grows with the wait.
const PAUSES: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(15));

/// How soon a pause notices that the wait should end.
const STOP_DELAY: Duration = Duration::from_millis(50);

/// A check that the forge's CI performs. It can run in another thread.
pub struct CiRun {
    repo: Repo,
    remote: String,
    connect: ConnectCi,
    names: CiNames,
    commit: Oid,
    /// The ref that the change moves, and its commit without the change.
    target: RefName,
    before: Option<Oid>,
    branch: ScratchBranch,
    stage: Stage,
    since: Instant,
    time_limit: Duration,
    log: RunLog,
}

enum Stage {
    /// The branch must be one that the forge has not seen.
    Choosing,
    /// An earlier process may have pushed the branch.
    Resuming,
    Waiting {
        /// The failure that was there before the push. A status belongs to a commit and not to a
        /// branch, so that of an earlier attempt stays until the CI replaces it.
        earlier: Option<CiFailure>,
    },
}

impl CiRun {
    /// Prepares a run without using the network. Returns `None` if the check has a command.
    ///
    /// # Errors
    /// If the proposal or one below it lacks approvals, or does not match its objects.
    pub fn of(
        writer: &Writer,
        check: &CheckOf,
        connect: ConnectCi,
        time_limit: Duration,
    ) -> Result<Option<Self>> {
        let (version, name) = check;
        let session = writer.session();
        let tally = &session.loaded.tally;
        let Some(names) = session.charter()?.1.ci_of(name) else {
            return Ok(None);
        };
        let proposed = proposed_commit(session, *version)?;
        let Some(change) = tally.ref_change(*version) else {
            return Err(Error::internal("A proposal with a commit changes no ref."));
        };
        if !is_approved(tally, *version) || !is_safe_to_check(session, *version)? {
            let message = format!(
                "Nothing was pushed, because a workflow gets the repository's secrets. {name} \
                 runs only on the files of an approved change."
            );
            return Err(Error::new(Code::WouldNotCount, message).hint(hints::status(*version)));
        }
        let Some(remote) = writer.remote_in_use() else {
            let message = format!("{name} waits for the forge's CI, so it needs the remote.");
            return Err(Error::new(Code::Usage, message).hint("leave out --local"));
        };
        let objects = session.loaded.objects();
        let log_name = format!("{}.{name}", version.short());
        Ok(Some(Self {
            repo: session.repo.clone(),
            remote: remote.to_owned(),
            connect,
            names,
            commit: objects.peel(proposed)?,
            target: change.name.clone(),
            before: change.from.map(|it| objects.peel(it)).transpose()?,
            branch: ScratchBranch::due(tally, writer.member(), *version, name),
            stage: Stage::Resuming,
            since: Instant::now(),
            time_limit,
            log: RunLog::create(&session.repo, &log_name, &[])?,
        }))
    }

    pub(super) fn branch(&self) -> &ScratchBranch {
        &self.branch
    }

    /// Counts the time limits from an earlier moment, unless the run has to push.
    pub(super) fn waiting_since(self, since: Instant) -> Self {
        Self { since, ..self }
    }

    /// Says what the run waits for.
    pub fn describe(&self) -> String {
        let names = with_and(self.names.iter().map(|it| quote::line(it.as_str())));
        format!("waiting for {names} on the forge")
    }

    /// Returns the file that gets the result. `None` if there is none.
    pub fn log_path(&self) -> Option<&Path> {
        self.log.path()
    }

    /// Pushes a new attempt, waits for its result, and deletes its branch.
    pub fn run_anew(mut self) -> Result<RunResult> {
        self.stage = Stage::Choosing;
        let result = self.run(&AtomicBool::new(false));
        if matches!(self.stage, Stage::Waiting { .. }) {
            // The result matters more, and the member's next cleanup finds the branch.
            let _ = self.branch.set(&self.repo, &self.remote, None);
        }
        result
    }

    /// Pushes the commit unless that has happened, and waits for its result. Ends early when `stop`
    /// is set. The branch stays, so that another run can go on waiting.
    pub(in super::super) fn run(&mut self, stop: &AtomicBool) -> Result<RunResult> {
        let mut reader = None;
        let mut last_answer = Instant::now();
        loop {
            match self.poll(&mut reader) {
                Ok(Some(result)) => return Ok(result),
                Ok(None) => last_answer = Instant::now(),
                Err(error) if error.retry() == Retry::Never => return Err(error),
                Err(error) if last_answer.elapsed() >= self.start_limit() => return Err(error),
                Err(error) => tracing::debug!(code = error.code.as_str(), "CI is read again"),
            }
            let pause = (self.since.elapsed() / 10).clamp(PAUSES.0, PAUSES.1);
            sleep(pause, stop)?;
        }
    }

    fn start_limit(&self) -> Duration {
        failpoint::deadline(START_LIMIT).min(self.time_limit)
    }

    /// Takes the next step. Returns `None` while there is no result.
    fn poll(&mut self, connected: &mut Option<Box<dyn CiReader>>) -> Result<Option<RunResult>> {
        let reader = match connected {
            Some(reader) => reader,
            None => connected.insert((self.connect)(&self.repo, &self.remote)?),
        };
        // Reading comes first, so that nothing is pushed whose result cannot be read.
        let reading = reader.read(&self.names, &self.branch.name(), self.commit)?;
        if !matches!(self.stage, Stage::Waiting { .. }) {
            let value = self.branch.value_on(&self.repo, &self.remote)?;
            if !reading.has_runs && value != Some(self.commit) {
                self.push(reading.state)?;
                return Ok(None);
            }
            if matches!(self.stage, Stage::Choosing) {
                self.branch = self.branch.next();
                return Ok(None);
            }
            self.stage = Stage::Waiting { earlier: None };
        }
        match reading.state {
            CiState::Missing(names) => self.check_may_appear(&names).map(|()| None),
            CiState::Running(names) => self.check_may_end(&names).map(|()| None),
            CiState::Failed(failure) if self.was_there_before(&failure) => {
                let name = failure.name.as_str().to_owned();
                self.check_may_appear(&[name]).map(|()| None)
            }
            CiState::Failed(failure) => {
                self.check_target_is_green(reader.as_ref(), &failure)?;
                let value = self.branch.value_on(&self.repo, &self.remote)?;
                let is_moved = value.is_some_and(|it| it != self.commit);
                let report = failure_report(&failure, is_moved, &self.branch, &mut self.log);
                Ok(Some(report))
            }
            CiState::Passed(pass) => {
                let report = pass_report(&self.names, &pass, &self.branch, &mut self.log);
                Ok(Some(report))
            }
        }
    }

    fn push(&mut self, before: CiState) -> Result<()> {
        // If the connection breaks after the forge has moved the branch, that push is ours.
        self.stage = Stage::Resuming;
        self.since = Instant::now();
        self.branch
            .set(&self.repo, &self.remote, Some(self.commit))?;
        let earlier = match before {
            CiState::Failed(failure) => Some(failure),
            _ => None,
        };
        self.stage = Stage::Waiting { earlier };
        Ok(())
    }

    fn was_there_before(&self, failure: &CiFailure) -> bool {
        matches!(&self.stage, Stage::Waiting { earlier: Some(it) } if it == failure)
    }

    fn check_may_appear(&self, names: &[String]) -> Result<()> {
        if self.since.elapsed() < self.start_limit() {
            return Ok(());
        }
        let cause = format!(
            "{} has not started on {}. It must run on every push below {CI_BRANCHES}, and no \
             commit message may skip it.",
            quote::line(&with_and(names)),
            self.branch.name()
        );
        let hint = Hint::after("see what keeps it from starting", "git quorum doctor");
        Err(no_result(Code::NoCommand, cause).hint(hint))
    }

    /// A run can wait for a runner or a person, so its time says nothing about the change.
    fn check_may_end(&self, names: &[String]) -> Result<()> {
        if self.since.elapsed() < self.time_limit {
            return Ok(());
        }
        let cause = format!(
            "{} has not ended on {} within {} s. It may be waiting for a runner or a person.",
            quote::line(&with_and(names)),
            self.branch.name(),
            self.time_limit.as_secs()
        );
        Err(no_result(Code::NoCommand, cause).hint("look at that run on the forge"))
    }

    fn check_target_is_green(&self, reader: &dyn CiReader, failure: &CiFailure) -> Result<()> {
        let Some(before) = self.before else {
            return Ok(());
        };
        let Some(red) = reader.known_failure(&failure.name, &self.target, before)? else {
            return Ok(());
        };
        let target = self.target.short();
        let mut cause = format!(
            "{target} is red: {} has failed there too ({red}).",
            failure.name.as_str()
        );
        if let Some(link) = &failure.link {
            cause += &format!(" The result with the change is {link}");
        }
        let hint = format!("fix {target} first, or repeat its failed run on the forge");
        Err(no_result(Code::CommandFailed, quote::line(&cause)).hint(hint))
    }
}

fn no_result(code: Code, cause: String) -> Error {
    let error = Error::new(code, format!("No result was signed: {cause}"));
    unchecked(error, cause)
}

/// Fails as soon as `stop` is set. Nobody reads the result of a job that was stopped.
fn sleep(pause: Duration, stop: &AtomicBool) -> Result<()> {
    let start = Instant::now();
    while !stop.load(Ordering::Relaxed) {
        if start.elapsed() >= pause {
            return Ok(());
        }
        std::thread::sleep(STOP_DELAY);
    }
    Err(Error::new(Code::NoCommand, "The wait for CI was ended."))
}
