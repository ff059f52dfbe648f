//! One job of a check, for a watcher, for `check` and for a panel. It makes the runs that `reruns`
//! asks for.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, Oid};
use git_quorum_repository::repo::{Lacking, Warmth};

use super::closed_ports::{ports_in_use, ports_of_early_test};
use super::command::{Access, CheckCommand};
use super::company::Checks;
use super::editable_installs::refuse_imported_tree;
use super::files::CheckFiles;
use super::fixed_directory::FixedDirectory;
use super::log::{Logs, RunLog};
use super::missing_toolchain::refuse_missing_toolchain;
use super::passed_trial::{EarlyRun, PassedTrial};
use super::reruns::{self, Base, Candidate, Ended, Next, Run};
use super::services::{Need, Sample};
use super::summary::Shown;
use crate::Code;
use crate::changes::checks::no_result::FailedInConfinement;
use crate::changes::reviewing::check::CheckOutcome;
use crate::error::{Error, Result};
use crate::logs::{OutputEnds, without_colors};
use crate::masking::SecretValues;

/// What a failure adds if its run could not connect to the services of this machine.
const CLOSED_PORTS: &str = " If it needs a service on the tester's machine, ask for a retry once the \
                            change has its approvals.";

/// What a job tests. That decides which runs it makes.
#[derive(Debug, Clone, Copy)]
pub enum Tested {
    Proposal(Candidate),
    /// The main branch. Unless the job `must_run`, a known pass of the same tree is its result.
    Main {
        must_run: bool,
    },
    /// Files on which the first run is the result.
    Once,
}

/// A job that can run in another thread.
pub struct CheckRun {
    pub name: MemberName,
    pub log: RunLog,
    /// The jobs that may disturb this one. By default it knows of none.
    pub company: Arc<Checks>,
    /// Whether a pass is followed by a run with closed ports, which shows whether the tests need a
    /// service.
    pub is_trial: bool,
    /// Set when the first run has failed, before the runs that confirm it.
    pub(super) has_failed: Arc<AtomicBool>,
    command: CheckCommand,
    files: CheckFiles,
    tested: Tested,
    /// What the output of the last run has shown.
    shown: Option<Shown>,
}

/// How a job has ended.
pub struct Finished {
    pub outcome: CheckOutcome,
    /// How long a run on the main branch takes at most. `None` if that is not known.
    pub longest: Option<Duration>,
    /// Whether the main branch fails cold, but passes with the warm state.
    pub warm_hides_failure: bool,
    /// Empty unless the job is a trial, and has passed.
    pub trial: PassedTrial,
}

/// Receives the pieces of a command's output.
type Output<'a> = &'a mut dyn FnMut(&[u8]);

/// A job at work.
struct Running<'a> {
    job: &'a mut CheckRun,
    stop: &'a AtomicBool,
    /// Receives what the first run prints. `None` after that run.
    output: Option<Output<'a>>,
    warm_hides_failure: bool,
}

impl CheckRun {
    pub fn new(
        name: &MemberName,
        command: CheckCommand,
        files: CheckFiles,
        tested: Tested,
        logs: &Logs,
    ) -> Result<Self> {
        let secrets = SecretValues::of(&command.request.environment).and(command.files.values()?);
        let log_name = format!("{}.{name}", files.label);
        Ok(Self {
            name: name.clone(),
            log: RunLog::create_in(logs.clone(), &files.repo, &log_name, secrets)?,
            company: Arc::default(),
            is_trial: false,
            has_failed: Arc::default(),
            command,
            files,
            tested,
            shown: None,
        })
    }

    /// Returns what this clone lacks of the tested commit. Fetches nothing.
    pub fn lacking(&mut self) -> Result<Lacking> {
        let repo = &self.files.repo;
        let prepared = self
            .command
            .prepare(repo, self.files.tested, Warmth::Warm)?;
        Ok(prepared.lacking.clone())
    }

    /// Runs the job. Ends early when `stop` is set. `output` receives what its first run prints, and
    /// what the further runs of a trial print.
    ///
    /// # Errors
    /// If the job has no result, as when the command also fails without the change.
    pub fn run(&mut self, stop: &AtomicBool, output: &mut dyn FnMut(&[u8])) -> Result<Finished> {
        let mut running = Running {
            job: self,
            stop,
            output: Some(&mut *output),
            warm_hides_failure: false,
        };
        let outcome = running.test();
        let warm_hides_failure = running.warm_hides_failure;
        let mut outcome =
            outcome.map_err(|error| self.command.explain_no_result(error, &self.log))?;
        let mut trial = PassedTrial::default();
        if outcome.passed {
            outcome.text += self.command.note_on_reuse;
            if self.is_trial {
                trial = self.compare_ports(stop, output)?;
            }
        }
        let directory = self.command.directory.as_ref();
        Ok(Finished {
            outcome,
            longest: directory.and_then(FixedDirectory::longest_run),
            warm_hides_failure,
            trial,
        })
    }

    /// Completes a trial whose job has passed: runs the command as before the approvals, and remembers
    /// whether that makes a difference. `output` receives what it prints.
    fn compare_ports(&mut self, stop: &AtomicBool, output: Output<'_>) -> Result<PassedTrial> {
        let Some(mut open) = self.shown else {
            return Ok(PassedTrial::default());
        };
        let mut trial = PassedTrial::of(&open);
        let Some(services) = self.command.services.take() else {
            return Ok(trial);
        };
        if services.is_settled() {
            return Ok(trial);
        }
        trial.early = EarlyRun::of_one_run(&open);
        // If no port can be closed now, a later pair will tell.
        let ports = ports_of_early_test(&self.command.request.environment).unwrap_or_default();
        if ports.is_empty() {
            return Ok(trial);
        }
        let closed = self.run_with(Access::Early(ports.clone()), stop, output)?;
        // The first run may also have printed what it downloaded and compiled.
        if closed.is_some_and(|closed| closed.summary.is_none() && closed.differs_from(&open)) {
            open = self.run_with(Access::Full, stop, output)?.unwrap_or(open);
        }
        let need = Need::of_pair(&open, closed.as_ref(), ports);
        if matches!(need, Need::Service { .. }) {
            trial.early = EarlyRun::of_other_run(closed.as_ref());
        }
        // Other lines are no evidence if every run prints other ones. The need then stays, to be safe.
        if matches!(trial.early, EarlyRun::PrintsOtherLines)
            && let Some(again) = self.run_with(Access::Full, stop, output)?
            && again.differs_from(&open)
        {
            trial.early = EarlyRun::Varies;
        }
        services.start_over(need);
        Ok(trial)
    }

    /// Makes one more run, which leaves the log and the warm state as they are. Returns `None` if it fails.
    fn run_with(
        &mut self,
        access: Access,
        stop: &AtomicBool,
        output: Output<'_>,
    ) -> Result<Option<Shown>> {
        self.command
            .set_access(access)
            .map_err(|error| Error::new(Code::NoCommand, error.to_string()))?;
        let ended = self.run_once(Run::warm(self.files.tested), false, stop, output)?;
        self.discard_run();
        Ok(if ended.outcome.passed {
            self.shown
        } else {
            None
        })
    }

    fn discard_run(&mut self) {
        if let Some(directory) = &mut self.command.directory {
            directory.discard_run();
        }
    }

    /// Runs the command once, and reads its summary.
    ///
    /// # Errors
    /// Also if `stop` is set, because such a run says nothing about its commit.
    fn run_once(
        &mut self,
        run: Run,
        is_logged: bool,
        stop: &AtomicBool,
        output: Output<'_>,
    ) -> Result<Ended> {
        let prepared = self.files.prepare(&mut self.command, run, stop)?;
        refuse_imported_tree(&self.files.repo, &self.command, &prepared, stop)?;
        let note = self.files.note_on(&prepared.lacking);
        if is_logged {
            self.log.restart();
        }
        let turn = self.company.enter(run.company, stop);
        let mut printed = OutputEnds::default();
        let mut outcome = self.command.run(prepared, stop, &mut |piece| {
            if is_logged {
                self.log.write(piece);
            }
            printed.push(piece);
            output(piece);
        })?;
        if stop.load(Ordering::Relaxed) {
            return Err(Error::internal("The run was ended."));
        }
        let directory = self.command.directory.as_ref();
        let was_cold = directory.is_none_or(|directory| directory.warmth == Warmth::Cold);
        let was_cold_and_alone = was_cold && turn.was_alone();
        let shown = Shown::read(printed.to_log(without_colors).as_str())?;
        if let Some(summary) = shown.summary {
            outcome.text += &format!(" Tests: {summary}.");
        }
        outcome.text += &note;
        self.shown = Some(shown);
        Ok(Ended {
            outcome,
            was_cold_and_alone,
        })
    }

    /// Returns whether the last run, which has succeeded on the tested commit, is an early success.
    ///
    /// # Errors
    /// If it could have been the pass of a proposal, but a service was down.
    fn judge_success(&self) -> Result<bool> {
        if self.command.lacks_variables {
            return Ok(true);
        }
        let (Some(services), Some(shown)) = (&self.command.services, self.shown) else {
            return Ok(false);
        };
        let objects = self.files.repo.objects()?;
        let sample = Sample {
            tree: objects.tree_of(objects.peel(self.files.tested)?)?,
            closed_ports: self.command.closed_ports(),
            shown,
        };
        if self.command.is_early() {
            return Ok(services.add_early_run(sample));
        }
        services.add_open_run(sample);
        if matches!(self.tested, Tested::Proposal(_)) {
            services.check_none_has_stopped(&shown, &ports_in_use()?)?;
        }
        Ok(false)
    }
}

impl Running<'_> {
    fn test(&mut self) -> Result<CheckOutcome> {
        self.keep_if_landed();
        let commit = self.job.files.tested;
        let outcome = match self.job.tested {
            Tested::Proposal(candidate) => self.test_proposal(commit, candidate),
            Tested::Main { must_run } => self.test_main(commit, must_run),
            Tested::Once => Ok(self.run(Run::warm(commit))?.outcome),
        };
        self.keep_if_landed();
        outcome
    }

    fn test_proposal(&mut self, commit: Oid, candidate: Candidate) -> Result<CheckOutcome> {
        // A pass of the base may expire during the runs, so each step looks at it again.
        let result = self.follow(|running, runs| {
            Ok(reruns::on_proposal(
                commit,
                candidate,
                running.base()?,
                runs,
            ))
        })?;
        match (result, self.job.command.limitation) {
            (Err(error), Some(cause)) => Err(cause.explain(error)),
            (Ok(mut outcome), Some(FailedInConfinement::ClosedPorts)) if !outcome.passed => {
                outcome.text += CLOSED_PORTS;
                Ok(outcome)
            }
            (result, _) => result,
        }
    }

    fn base(&self) -> Result<Option<Base>> {
        let Some(commit) = self.job.files.before else {
            return Ok(None);
        };
        let command = &self.job.command;
        let has_passed_lately = match (&command.directory, command.limitation) {
            // The known pass may have needed a port that is closed now.
            (None, _) | (_, Some(FailedInConfinement::ClosedPorts)) => false,
            (Some(directory), _) => directory.has_passed_lately(commit)?,
        };
        Ok(Some(Base {
            commit,
            has_passed_lately,
        }))
    }

    fn test_main(&mut self, commit: Oid, must_run: bool) -> Result<CheckOutcome> {
        if let Some(directory) = &mut self.job.command.directory {
            if directory.is_cold_run_due() {
                directory.files.limit_size()?;
                let may_be_warm = directory.may_be_warm;
                let result =
                    self.follow(|_, runs| Ok(reruns::on_main_cold(commit, may_be_warm, runs)))?;
                self.warm_hides_failure = result.warm_hides_failure;
                return Ok(result.outcome);
            }
            if !must_run && directory.has_passed(commit)? {
                self.job.log.discard();
                return Ok(CheckOutcome {
                    is_early_success: false,
                    passed: true,
                    text: "The command has succeeded on the same files.".to_owned(),
                    log: Digest::of(b""),
                });
            }
        }
        self.follow(|_, runs| Ok(reruns::on_landed(commit, runs)))
    }

    /// Makes the runs that a rule asks for, and returns the rule's result.
    fn follow<T>(&mut self, rule: impl Fn(&Self, &[Ended]) -> Result<Next<T>>) -> Result<T> {
        let mut runs = Vec::new();
        loop {
            match rule(self, &runs)? {
                Next::Run(run) => runs.push(self.run(run)?),
                Next::Done(result) => return Ok(result),
            }
        }
    }

    /// Runs the command once. The log gets the output, unless the commit is the base of a proposal.
    fn run(&mut self, run: Run) -> Result<Ended> {
        let job = &mut *self.job;
        let is_tested = run.commit == job.files.tested;
        let mut output = self.output.take();
        let mut ended = job.run_once(run, is_tested, self.stop, &mut |piece| {
            if let Some(output) = &mut output {
                output(piece);
            }
        })?;
        if is_tested && ended.outcome.passed {
            ended.outcome.is_early_success = job.judge_success()?;
            if ended.outcome.is_early_success {
                job.discard_run();
            }
        } else if is_tested {
            if matches!(job.tested, Tested::Proposal(_)) {
                refuse_missing_toolchain(&job.log)?;
            }
            job.has_failed.store(true, Ordering::Relaxed);
            ended.outcome.log = job.log.keep();
        }
        Ok(ended)
    }

    fn keep_if_landed(&mut self) {
        if let Some(directory) = &mut self.job.command.directory {
            directory.keep_if_landed();
        }
    }
}
