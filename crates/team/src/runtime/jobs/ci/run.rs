//! One wait for the forge's CI, from the push to the report.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use git_quorum_core::charter::{CI_BRANCHES, RefName};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::with_and;
use git_quorum_repository::{failpoint, quote};

use super::super::log::RunLog;
use super::super::reports::is_safe_to_check;
use super::branch::ScratchBranch;
use super::reader::{CiFailure, CiReader, CiState, ConnectCi};
use super::report::{RunResult, TestedCommit, failure_report, pass_report};
use super::stand_in::StandIn;
use crate::changes::checks::ci_cause::unchecked;
use crate::changes::reviewing::check::proposed_commit;
use crate::changes::versions::stacks::is_approved;
use crate::ci_change::CiChange;
use crate::error::{Error, Result};
use crate::session::watch_mark::CheckOf;
use crate::session::writer::Writer;
use crate::{Code, Retry, hints};

/// How long a named result may take to appear, and how long an outage may last.
const START_LIMIT: Duration = Duration::from_secs(300);

/// The shortest and the longest pause between two readings. It grows with the wait.
const PAUSES: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(15));

/// How soon a pause notices that the wait should end.
const STOP_DELAY: Duration = Duration::from_millis(50);

/// How many attempts are made in a row while their runs end without a result.
const ATTEMPTS: usize = 3;

/// Gitea reads a branch only when it handles a push. If the second push came before that, both would
/// start a run, and one would cancel the other.
const TIME_BETWEEN_PUSHES: Duration = Duration::from_secs(1);

/// A check that the forge's CI performs. It can run in another thread.
pub struct CiRun {
    repo: Repo,
    remote: String,
    connect: ConnectCi,
    change: CiChange,
    /// The ref that the change moves.
    target: RefName,
    branch: ScratchBranch,
    /// The commits for that branch. `None` until they are written.
    stand_in: Option<StandIn>,
    /// How many further attempts may follow this one.
    attempts_left: usize,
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
    Waiting,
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
            change: CiChange {
                check: name.clone(),
                names,
                from: change.from.map(|it| objects.peel(it)).transpose()?,
                to: objects.peel(proposed)?,
            },
            target: change.name.clone(),
            stand_in: None,
            attempts_left: ATTEMPTS - 1,
            branch: ScratchBranch::due(tally, writer.member(), *version, name),
            stage: Stage::Resuming,
            since: Instant::now(),
            time_limit,
            log: RunLog::create(&session.repo, &log_name, &[])?,
        }))
    }

    /// Returns the branches that this run may push.
    pub(super) fn branches(&self) -> impl Iterator<Item = ScratchBranch> {
        std::iter::successors(Some(self.branch.clone()), |it| Some(it.next())).take(ATTEMPTS)
    }

    /// Counts the time limits from an earlier moment, unless the run has to push.
    pub(super) fn waiting_since(self, since: Instant) -> Self {
        Self { since, ..self }
    }

    /// Says what the run waits for.
    pub fn describe(&self) -> String {
        let names = with_and(self.change.names.iter().map(|it| quote::line(it.as_str())));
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
        if matches!(self.stage, Stage::Waiting) {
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
            None => connected.insert(self.connect_and_examine()?),
        };
        let stand_in = match self.stand_in {
            Some(written) => written,
            None => *self
                .stand_in
                .insert(StandIn::write(&self.repo, &self.change, &self.branch)?),
        };
        // Reading comes first, so that nothing is pushed whose result cannot be read.
        let reading = reader.read(&self.change.names, &self.branch.name(), stand_in.tested)?;
        if !matches!(self.stage, Stage::Waiting) {
            let value = self.branch.value_on(&self.repo, &self.remote)?;
            let is_unused = !reading.has_runs && matches!(reading.state, CiState::Missing(_));
            if is_unused && value != Some(stand_in.tested) {
                self.push(stand_in)?;
                return Ok(None);
            }
            if matches!(self.stage, Stage::Choosing) {
                self.take_next_branch();
                return self.poll(connected);
            }
            self.stage = Stage::Waiting;
        }
        let tested = TestedCommit {
            branch: &self.branch,
            stand_in: stand_in.tested,
            landing: self.change.to,
        };
        match reading.state {
            CiState::Missing(names) => self.check_may_appear(&names).map(|()| None),
            CiState::Running(names) => self.check_may_end(&names).map(|()| None),
            CiState::NoResult(ended) => {
                self.try_again(&ended)?;
                self.poll(connected)
            }
            CiState::Failed(failure) => {
                self.check_target_is_green(reader.as_ref(), &failure)?;
                Ok(Some(failure_report(&failure, &tested, &mut self.log)))
            }
            CiState::Passed(pass) => Ok(Some(pass_report(
                &self.change.names,
                &pass,
                &tested,
                &mut self.log,
            ))),
        }
    }

    fn connect_and_examine(&self) -> Result<Box<dyn CiReader>> {
        let reader = (self.connect)(&self.repo, &self.remote)?;
        if let Err(error) = reader.examine(&self.change) {
            let Some(hint) = error.offered_hint() else {
                return Err(error);
            };
            let cause = format!("{} Next, {}", error.message, hint.text);
            return Err(no_result(Code::NoCommand, cause));
        }
        Ok(reader)
    }

    fn push(&mut self, stand_in: StandIn) -> Result<()> {
        // If the connection breaks after the forge has moved the branch, that push is ours.
        self.stage = Stage::Resuming;
        self.since = Instant::now();
        if let Some(base) = stand_in.base {
            self.branch.set(&self.repo, &self.remote, Some(base))?;
            failpoint::point("ci.between-pushes");
            std::thread::sleep(TIME_BETWEEN_PUSHES);
        }
        self.branch
            .set(&self.repo, &self.remote, Some(stand_in.tested))?;
        self.stage = Stage::Waiting;
        Ok(())
    }

    /// Goes on to the next attempt. Fails after the last one, whose run somebody may still repeat.
    fn try_again(&mut self, ended: &CiFailure) -> Result<()> {
        if self.attempts_left == 0 {
            let mut cause = format!("{} {}.", ended.name.as_str(), ended.ending);
            cause += &format!(" That was the last of {ATTEMPTS} attempts.");
            if let Some(link) = &ended.link {
                cause += &format!(" Remove the cause, and repeat that run on the forge: {link}");
            }
            return Err(no_result(Code::NoCommand, quote::line(&cause)));
        }
        if self.branch.value_on(&self.repo, &self.remote)?.is_some() {
            self.branch.set(&self.repo, &self.remote, None)?;
        }
        self.attempts_left -= 1;
        self.stage = Stage::Resuming;
        self.take_next_branch();
        Ok(())
    }

    fn take_next_branch(&mut self) {
        self.branch = self.branch.next();
        self.stand_in = None;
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
        let Some(before) = self.change.from else {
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
