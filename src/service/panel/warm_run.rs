//! One job of a check in its fixed directory: the first run, and those that confirm a failure.
//!
//! A failure counts only if it happened cold and alone. So neither the warm state nor another check
//! can turn a change away.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant, SystemTime};

use super::check_directory::{CheckDirectory, Pass};
use super::company::{CHECKS, Company};
use crate::charter::MemberName;
use crate::client::changes::check::{CheckOutcome, note_on_lacking, refuse_lacking_in};
use crate::client::runtime::jobs::{CheckCommand, RunLog, passed_again, unconfirmed_failure};
use crate::client::{Error, Result};
use crate::id::{Digest, Oid};
use crate::quote;
use crate::repo::{Checkout, Warmth};
use crate::service::reviewer::isolation::Isolation;
use crate::service::state::StateFile;

/// The directories of one check. The planner starts no more jobs than there are.
pub(super) type Directories = Arc<[Mutex<CheckDirectory>]>;

/// What a job tests.
#[derive(Debug, Clone, Copy)]
pub(super) enum Tested {
    /// A proposal, and the value of its ref without it.
    Proposal { before: Option<Oid> },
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
    /// The setting `warm`.
    pub may_be_warm: bool,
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

/// How one run ended.
struct Ended {
    outcome: CheckOutcome,
    was_cold_and_alone: bool,
}

impl WarmRun {
    /// Runs the job. Ends early when `stop` is set. Also returns how long a run on the main branch
    /// takes at most.
    pub fn run(mut self, stop: &AtomicBool) -> Result<(CheckOutcome, Option<Duration>)> {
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
            Tested::Proposal { before } => running.test_proposal(before)?,
            Tested::Main { must_run } => running.test_main(must_run)?,
        };
        if !outcome.passed {
            running.job.log.append_end(&mut outcome.text);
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
    fn test_proposal(&mut self, before: Option<Oid>) -> Result<CheckOutcome> {
        let commit = self.job.checkout.commit;
        let first = self.run(commit, Warmth::Warm, Company::Any)?.outcome;
        if first.passed {
            return Ok(first);
        }
        let second = self.run(commit, Warmth::Cold, Company::Alone)?.outcome;
        if second.passed {
            return Ok(passed_again(first));
        }
        match before {
            Some(base) if self.directory.has_passed_lately(self.tree_of(base)?) => Ok(second),
            Some(base) if self.test_landed(base)?.passed => Ok(second),
            _ => Err(unconfirmed_failure(before)),
        }
    }

    fn test_main(&mut self, must_run: bool) -> Result<CheckOutcome> {
        let commit = self.job.checkout.commit;
        if self.directory.is_cold_run_due() {
            return self.test_cold(commit);
        }
        if must_run || !self.directory.has_passed(self.tree_of(commit)?) {
            return self.test_landed(commit);
        }
        self.job.log.discard();
        Ok(CheckOutcome {
            passed: true,
            text: "The command has succeeded on the same files.".to_owned(),
            log: Digest::of(b""),
        })
    }

    /// Tests a commit that has landed.
    fn test_landed(&mut self, commit: Oid) -> Result<CheckOutcome> {
        let mut ended = self.run(commit, Warmth::Warm, Company::Any)?;
        if !ended.outcome.passed && !ended.was_cold_and_alone {
            ended = self.run(commit, Warmth::Cold, Company::Alone)?;
        }
        self.remember(commit, ended.outcome)
    }

    /// Tests the main branch cold. Turns warm runs off if they hide a failure.
    fn test_cold(&mut self, commit: Oid) -> Result<CheckOutcome> {
        self.directory.limit_size()?;
        let mut outcome = self.run(commit, Warmth::Cold, Company::Any)?.outcome;
        if !outcome.passed {
            let passes_warm = self.run(commit, Warmth::Warm, Company::Any)?.outcome.passed;
            outcome = self.run(commit, Warmth::Cold, Company::Alone)?.outcome;
            if passes_warm && !outcome.passed && self.job.may_be_warm {
                outcome.text = format!("{} {}", outcome.text, self.turn_warm_off(commit)?);
            }
        }
        self.remember(commit, outcome)
    }

    /// Takes note of the result on a commit that has landed.
    fn remember(&mut self, commit: Oid, outcome: CheckOutcome) -> Result<CheckOutcome> {
        if !outcome.passed {
            let tree = self.tree_of(commit)?;
            self.directory.forget_pass(tree)?;
        }
        self.keep_if_landed();
        Ok(outcome)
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
    fn run(&mut self, commit: Oid, asked: Warmth, company: Company) -> Result<Ended> {
        let tree = self.tree_of(commit)?;
        let (job, directory) = (&mut self.job, &mut self.directory);
        let is_tested = commit == job.checkout.commit;
        let checkout = Checkout {
            commit,
            ..job.checkout.clone()
        };
        let may_be_warm = job.may_be_warm && directory.has_warm_state();
        let asked = if may_be_warm { asked } else { Warmth::Cold };
        directory.last_pass = None;
        let scratch = &job.command.request.scratch;
        let (prepared, warmth) = directory.files.prepare(&checkout, asked, scratch)?;
        if let Tested::Proposal { before } = job.tested
            && is_tested
        {
            refuse_lacking_in(&checkout.repo, (before, commit), &prepared.lacking)?;
        }
        if is_tested {
            job.log.restart();
        }
        let turn = CHECKS.enter(company, self.stop);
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
            job.log.keep(outcome.log);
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
