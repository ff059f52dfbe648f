//! One job of a check in its fixed directory. It makes the runs that `reruns` asks for, and keeps
//! the warm state up to date.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, SystemTime};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, Oid};
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Checkout, Keeping, Warmth};
use git_quorum_team::changes::checks::check::{CheckOutcome, note_on_lacking, refuse_lacking_in};
use git_quorum_team::runtime::jobs::{CheckCommand, RunLog};
use git_quorum_team::{Error, Result};

use super::check_directory::{CheckDirectory, Pass};
use super::company::CHECKS;
use super::reruns::{self, Base, Candidate, Ended, Next, Run};
use crate::reviewer::isolation::Isolation;
use crate::service::state::StateFile;

/// The directories of one check. The planner starts no more jobs than there are.
pub(super) type Directories = Arc<[Mutex<CheckDirectory>]>;

/// What a job tests.
#[derive(Debug, Clone, Copy)]
pub(super) enum Tested {
    /// A proposal, and the value of its ref without it.
    Proposal {
        before: Option<Oid>,
        candidate: Candidate,
    },
    /// The main branch. Unless the job `must_run`, a known pass of the same tree is its result.
    Main { must_run: bool },
}

/// A job that is ready for another thread.
pub(super) struct WarmRun {
    pub check: MemberName,
    pub log: RunLog,
    /// The command, without its confinement and its cache.
    pub command: CheckCommand,
    /// The confinement, and more paths that it lets the command read.
    pub confinement: Option<(Isolation, Vec<PathBuf>)>,
    pub has_secrets: bool,
    /// Whether a run may start with ignored files of the warm state.
    pub may_be_warm: bool,
    pub keeping: Keeping,
    pub checkout: Checkout,
    pub tested: Tested,
    /// The tree of the main branch.
    pub main_tree: Option<Oid>,
    pub directories: Directories,
    /// The directory of the panel.
    pub panel: PathBuf,
}

/// A job in the directory that it has taken.
struct Running<'a> {
    job: WarmRun,
    directory: MutexGuard<'a, CheckDirectory>,
    stop: &'a AtomicBool,
}

impl WarmRun {
    /// Runs the job. Ends early when `stop` is set. Also returns how long a run on the main branch
    /// takes at most.
    pub(crate) fn run(mut self, stop: &AtomicBool) -> Result<(CheckOutcome, Option<Duration>)> {
        let directories = self.directories.clone();
        let mut directory = take_one(&directories)?;
        let (top, cache) = (directory.files.top(), directory.files.cache());
        let request = &mut self.command.request;
        let described = format!(
            "{top:?} {:?} {:?} {:?}",
            request.command, request.environment, self.command.files
        );
        directory.adopt(Digest::of(described.as_bytes()), self.has_secrets)?;
        request
            .environment
            .push(("XDG_CACHE_HOME".into(), cache.into()));
        if let Some((isolation, read)) = &self.confinement {
            // One rule for the files and the cache, because no hard link leads from one rule to another.
            let read = [read.as_slice(), &[directory.files.history()]].concat();
            request
                .command
                .splice(..0, isolation.prefix_writing(&read, &[top])?);
        }
        self.may_be_warm &= StateFile::WARM_OFF.read::<String>(&self.panel)?.is_none();
        let mut running = Running {
            job: self,
            directory,
            stop,
        };
        running.keep_if_landed();
        let mut outcome = match running.job.tested {
            Tested::Proposal { before, candidate } => running.test_proposal(before, candidate)?,
            Tested::Main { must_run } => running.test_main(must_run)?,
        };
        // The result on a proposal is signed, and only the owner reads that on the main branch.
        if !outcome.passed
            && matches!(running.job.tested, Tested::Main { .. })
            && let Some(end) = running.job.log.end()
        {
            outcome.text += &format!("\n{end}");
        }
        Ok((outcome, running.directory.longest_run()))
    }
}

/// Takes the first free directory. It has had most jobs, so its warm state is the newest.
fn take_one(directories: &Directories) -> Result<MutexGuard<'_, CheckDirectory>> {
    if let Some(free) = directories.iter().find_map(|it| it.try_lock().ok()) {
        return Ok(free);
    }
    let first = directories
        .first()
        .ok_or_else(|| Error::internal("A check has no directory."))?;
    Ok(first.lock().unwrap_or_else(PoisonError::into_inner))
}

impl Running<'_> {
    fn test_proposal(&mut self, before: Option<Oid>, candidate: Candidate) -> Result<CheckOutcome> {
        let commit = self.job.checkout.commit;
        // A pass of the base may expire during the runs, so each step looks at it again.
        let result = self.follow(|running, runs| {
            let base = before.map(|it| running.base(it)).transpose()?;
            Ok(reruns::on_proposal((commit, candidate), base, runs))
        })?;
        if let (Some(base), Some(passed)) = (before, result.base_passed) {
            self.remember(base, passed)?;
        }
        result.outcome
    }

    fn base(&self, commit: Oid) -> Result<Base> {
        Ok(Base {
            commit,
            has_passed_lately: self.directory.has_passed_lately(self.tree_of(commit)?),
        })
    }

    fn test_main(&mut self, must_run: bool) -> Result<CheckOutcome> {
        let commit = self.job.checkout.commit;
        if self.directory.is_cold_run_due() {
            return self.test_cold(commit);
        }
        if must_run || !self.directory.has_passed(self.tree_of(commit)?) {
            let outcome = self.follow(|_, runs| Ok(reruns::on_landed(commit, runs)))?;
            self.remember(commit, outcome.passed)?;
            return Ok(outcome);
        }
        self.job.log.discard();
        Ok(CheckOutcome {
            passed: true,
            text: "The command has succeeded on the same files.".to_owned(),
            log: Digest::of(b""),
        })
    }

    /// Tests the main branch cold. Turns warm runs off if they hide a failure.
    fn test_cold(&mut self, commit: Oid) -> Result<CheckOutcome> {
        self.directory.files.limit_size()?;
        let may_be_warm = self.job.may_be_warm;
        let result = self.follow(|_, runs| Ok(reruns::on_main_cold(commit, may_be_warm, runs)))?;
        let mut outcome = result.outcome;
        if result.warm_hides_failure {
            outcome.text = format!("{} {}", outcome.text, self.turn_warm_off(commit)?);
        }
        self.remember(commit, outcome.passed)?;
        Ok(outcome)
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

    /// Takes note of the result on a commit that has landed.
    fn remember(&mut self, commit: Oid, passed: bool) -> Result<()> {
        if !passed {
            let tree = self.tree_of(commit)?;
            self.directory.forget_pass(tree)?;
        }
        self.keep_if_landed();
        Ok(())
    }

    /// Returns the sentences for the owner.
    fn turn_warm_off(&self, commit: Oid) -> Result<String> {
        let (panel, check) = (&self.job.panel, &self.job.check);
        let text = format!(
            "At {}, {check} passed only with the ignored files of earlier runs, so all runs are cold \
             now. When the cause is fixed: rm {}",
            commit.short(),
            quote::shell_path(&StateFile::WARM_OFF.path(panel))
        );
        StateFile::WARM_OFF.write(panel, &text)?;
        Ok(text)
    }

    /// Runs the command once. The log gets the output, unless the commit is the base of a proposal.
    ///
    /// # Errors
    /// Also if `stop` is set, because such a run says nothing about its commit.
    fn run(&mut self, run: Run) -> Result<Ended> {
        let commit = run.commit;
        let tree = self.tree_of(commit)?;
        let (job, directory) = (&mut self.job, &mut self.directory);
        let is_tested = commit == job.checkout.commit;
        let checkout = Checkout {
            commit,
            ..job.checkout.clone()
        };
        let may_be_warm = job.may_be_warm && directory.has_warm_state();
        let asked = if may_be_warm {
            run.warmth
        } else {
            Warmth::Cold
        };
        directory.last_pass = None;
        let scratch = &job.command.request.scratch;
        let (prepared, warmth) = directory.files.prepare(&checkout, asked, scratch)?;
        if let Tested::Proposal { before, .. } = job.tested
            && is_tested
        {
            refuse_lacking_in(&checkout.repo, (before, commit), &prepared.lacking)?;
        }
        if is_tested {
            job.log.restart();
        }
        let turn = CHECKS.enter(run.company, self.stop);
        let started = Instant::now();
        let note = note_on_lacking(&prepared.lacking, commit);
        let mut outcome = job.command.run(prepared, self.stop, &mut |piece| {
            if is_tested {
                job.log.write(piece);
            }
        })?;
        outcome.text += &note;
        if self.stop.load(Ordering::Relaxed) {
            return Err(Error::internal("The run was ended."));
        }
        if outcome.passed {
            directory.last_pass = Some(Pass {
                tree,
                warmth,
                ended: SystemTime::now(),
                took: started.elapsed(),
            });
        } else if is_tested {
            outcome.log = job.log.keep();
        }
        Ok(Ended {
            outcome,
            was_cold_and_alone: warmth == Warmth::Cold && turn.was_alone(),
        })
    }

    fn keep_if_landed(&mut self) {
        if let Some(main) = self.job.main_tree {
            self.directory.keep_if_landed(&self.job.checkout.repo, main);
        }
    }

    fn tree_of(&self, commit: Oid) -> Result<Oid> {
        let objects = self.job.checkout.repo.objects()?;
        Ok(objects.tree_of(objects.peel(commit)?)?)
    }
}
