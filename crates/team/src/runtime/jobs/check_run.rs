//! One job of a check, for a watcher, for `check` and for a panel. It makes the runs that `reruns`
//! asks for.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, Oid};
use git_quorum_repository::repo::{Lacking, Warmth};

use super::command::CheckCommand;
use super::company::Checks;
use super::editable_installs::refuse_imported_tree;
use super::files::CheckFiles;
use super::log::{Logs, RunLog};
use super::missing_toolchain::refuse_missing_toolchain;
use super::reruns::{self, Base, Candidate, Ended, Next, Run};
use crate::changes::checks::no_result::FailedInConfinement;
use crate::changes::reviewing::check::CheckOutcome;
use crate::error::{Error, Result};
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
    /// Set when the first run has failed, before the runs that confirm it.
    pub(super) has_failed: Arc<AtomicBool>,
    command: CheckCommand,
    files: CheckFiles,
    tested: Tested,
}

/// How a job has ended.
pub struct Finished {
    pub outcome: CheckOutcome,
    /// How long a run on the main branch takes at most. `None` if that is not known.
    pub longest: Option<Duration>,
    /// Whether the main branch fails cold, but passes with the warm state.
    pub warm_hides_failure: bool,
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
            has_failed: Arc::default(),
            command,
            files,
            tested,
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

    /// Runs the job. Ends early when `stop` is set. `output` receives what its first run prints.
    ///
    /// # Errors
    /// If the job has no result, as when the command also fails without the change.
    pub fn run(&mut self, stop: &AtomicBool, output: &mut dyn FnMut(&[u8])) -> Result<Finished> {
        let mut running = Running {
            job: self,
            stop,
            output: Some(output),
            warm_hides_failure: false,
        };
        let outcome = running.test();
        let warm_hides_failure = running.warm_hides_failure;
        let directory = self.command.directory.as_ref();
        Ok(Finished {
            outcome: outcome.map_err(|error| self.command.explain_no_result(error, &self.log))?,
            longest: directory.and_then(|it| it.longest_run()),
            warm_hides_failure,
        })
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
    ///
    /// # Errors
    /// Also if `stop` is set, because such a run says nothing about its commit.
    fn run(&mut self, run: Run) -> Result<Ended> {
        let job = &mut *self.job;
        let is_tested = run.commit == job.files.tested;
        let prepared = job.files.prepare(&mut job.command, run, self.stop)?;
        refuse_imported_tree(&job.files.repo, &job.command, &prepared, self.stop)?;
        let note = job.files.note_on(&prepared.lacking);
        if is_tested {
            job.log.restart();
        }
        let turn = job.company.enter(run.company, self.stop);
        let mut output = self.output.take();
        let mut outcome = job.command.run(prepared, self.stop, &mut |piece| {
            if is_tested {
                job.log.write(piece);
            }
            if let Some(output) = &mut output {
                output(piece);
            }
        })?;
        outcome.text += &note;
        if self.stop.load(Ordering::Relaxed) {
            return Err(Error::internal("The run was ended."));
        }
        if is_tested && !outcome.passed {
            if matches!(job.tested, Tested::Proposal(_)) {
                refuse_missing_toolchain(&job.log)?;
            }
            job.has_failed.store(true, Ordering::Relaxed);
            outcome.log = job.log.keep();
        }
        let directory = job.command.directory.as_ref();
        let was_cold = directory.is_none_or(|it| it.warmth == Warmth::Cold);
        Ok(Ended {
            outcome,
            was_cold_and_alone: was_cold && turn.was_alone(),
        })
    }

    fn keep_if_landed(&mut self) {
        if let Some(directory) = &mut self.job.command.directory {
            directory.keep_if_landed();
        }
    }
}
