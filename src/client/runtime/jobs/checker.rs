//! Runs the checks that are due from a member, one at a time, and reports them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::time::Duration;

use super::command::{RunOptions, runner};
use super::due::{candidates, has_quorum};
use super::job::Job;
use super::turns::Turns;
use crate::charter::MemberName;
use crate::client::Retry;
use crate::client::changes::check::{CheckOutcome, check};
use crate::client::error::{Error, Result};
use crate::client::runtime::watch_mark::mark_given_up;
use crate::client::session::Session;
use crate::client::session::timer_file::TimerFile;
use crate::client::session::writer::Writer;
use crate::consensus::{Slot, State};
use crate::id::EntryId;
use crate::ledger::CheckReport;
use crate::quote;
use crate::store::{Soundness, check_binding};

/// When a check without a result is tried again, in milliseconds.
const RETRY_AFTER: i64 = 600_000;

/// What happened to a check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckNews {
    /// The proposal.
    pub proposal: EntryId,
    /// How far the check is.
    pub stage: CheckStage,
    /// The name of the check, and what came of it.
    pub text: String,
}

/// How far a check is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CheckStage {
    /// Its command runs.
    Started,
    /// Its result is signed.
    Reported,
    /// Nothing was signed.
    GivenUp,
}

/// Runs due checks. Call [`Checker::advance`] after each exchange, and [`Checker::wait`] in place of
/// the pause before the next one. Dropping the checker ends its command.
pub struct Checker {
    options: RunOptions,
    /// Whether code that no quorum approves may run, if there is a runner.
    runs_unapproved: bool,
    job: Option<Job>,
    /// When checks ended without a result.
    given_up: BTreeMap<(EntryId, MemberName), i64>,
    /// The open proposals that match their objects.
    bound: BTreeSet<EntryId>,
}

impl Checker {
    /// Creates a checker that runs nothing yet.
    pub fn new(options: RunOptions) -> Self {
        Self {
            options,
            runs_unapproved: true,
            job: None,
            given_up: BTreeMap::new(),
            bound: BTreeSet::new(),
        }
    }

    /// Runs only approved code, even with a runner. Use it if the variables may hold secrets.
    #[must_use]
    pub fn only_approved(mut self) -> Self {
        self.runs_unapproved = false;
        self
    }

    /// Whether a check was started and is not reported yet.
    pub fn is_busy(&self) -> bool {
        self.job.is_some()
    }

    /// Waits until the command ends, but no longer than `limit`. Returns `false` at once if no
    /// command runs. Close the [`Writer`] first, because it locks the key.
    pub fn wait(&mut self, limit: Duration) -> bool {
        match &mut self.job {
            Some(job) if job.result.is_none() => {
                job.wait(limit);
                true
            }
            _ => false,
        }
    }

    /// Reports the check that has ended, and starts the next one if it is the member's turn. `now`
    /// is the time of the caller's clock.
    ///
    /// # Errors
    /// If the report cannot be pushed now. The next call tries again, without another run.
    pub fn advance(&mut self, writer: &mut Writer, now: i64) -> Result<Vec<CheckNews>> {
        let mut news = Vec::from_iter(self.report(writer, now)?);
        let session = writer.session();
        if self
            .job
            .as_ref()
            .is_none_or(|job| !is_approved(session, job.proposal))
            && let Some((proposal, name)) = self.choose(writer, now)?
            && (self.job.is_none() || is_approved(session, proposal))
        {
            // Any member can propose a command that never ends. It gives way, and runs again later.
            self.job = None;
            let log = log_file(writer, &name)?;
            match Job::start(session, proposal, &name, &self.options, &log) {
                Ok(job) => {
                    self.job = Some(job);
                    let text = format!("{name}, with its output in {}", quote::path(&log));
                    news.push(CheckNews {
                        proposal,
                        stage: CheckStage::Started,
                        text,
                    });
                }
                Err(error) => news.push(self.give_up(proposal, &name, &error, now)),
            }
        }
        mark_given_up(&session.repo, writer.member(), self.given_up.keys());
        Ok(news)
    }

    fn report(&mut self, writer: &mut Writer, now: i64) -> Result<Option<CheckNews>> {
        let Some(mut job) = self.job.take() else {
            return Ok(None);
        };
        if !job.is_wanted(writer.session(), writer.member()) {
            return Ok(None);
        }
        job.wait(Duration::ZERO);
        let outcome = match &job.result {
            Some(Ok(outcome)) => outcome,
            Some(Err(error)) => return Ok(Some(self.give_up(job.proposal, &job.name, error, now))),
            None => {
                self.job = Some(job);
                return Ok(None);
            }
        };
        match sign(writer, &job, outcome) {
            Ok(news) => Ok(Some(news)),
            Err(error) if error.retry() == Retry::Never => {
                Ok(Some(self.give_up(job.proposal, &job.name, &error, now)))
            }
            Err(error) => {
                self.job = Some(job);
                Err(error)
            }
        }
    }

    fn give_up(
        &mut self,
        proposal: EntryId,
        name: &MemberName,
        error: &Error,
        now: i64,
    ) -> CheckNews {
        self.given_up.insert((proposal, name.clone()), now);
        let text = format!(
            "{name}: {} To run it again: git quorum check {} {name}",
            error.message,
            proposal.short()
        );
        CheckNews {
            proposal,
            stage: CheckStage::GivenUp,
            text,
        }
    }

    /// Returns the proposal and the check to run now. `None` if it is not the member's turn.
    fn choose(&mut self, writer: &Writer, now: i64) -> Result<Option<(EntryId, MemberName)>> {
        let tally = &writer.session().loaded.tally;
        self.given_up
            .retain(|_, since| now.saturating_sub(*since) < RETRY_AFTER);
        self.bound
            .retain(|id| tally.state(*id) == Some(State::Open));
        let file = turns_file(writer)?;
        let mut turns = Turns::read(&file);
        turns.begin_look();
        let mut due = Vec::new();
        // The timers of all slots run, whichever check comes first.
        for slot in tally.next_ref_slots() {
            if !writer.is_under_vote(&slot) {
                due.extend(self.choose_in(writer, &slot, &mut turns, now)?);
            }
        }
        turns.save(&file)?;
        Ok(due
            .into_iter()
            .min_by_key(|(proposal, _)| !is_approved(writer.session(), *proposal)))
    }

    fn choose_in(
        &mut self,
        writer: &Writer,
        slot: &Slot,
        turns: &mut Turns,
        now: i64,
    ) -> Result<Option<(EntryId, MemberName)>> {
        let (session, member) = (writer.session(), writer.member());
        let (_, charter) = session.charter()?;
        let (_, timers) = TimerFile::open(&session.repo, session.ledger(), member)?;
        let patience = timers.patience(charter, now).unit;
        let has_runner = runner(&session.repo)?.is_some();
        for candidate in candidates(&session.loaded.tally, charter, slot) {
            let proposal = candidate.proposal;
            let may_run = (has_runner && self.runs_unapproved) || candidate.is_approved;
            if !may_run || !self.verify(session, proposal)? {
                continue;
            }
            let mut awaits_others = false;
            for due in candidate.checks {
                if self.given_up.contains_key(&(proposal, due.name.clone())) {
                    continue;
                }
                let passed = turns.wait_for(proposal, &due.name, patience, now);
                if due.turn_of(member).is_some_and(|turn| turn <= passed) {
                    return Ok(Some((proposal, due.name)));
                }
                awaits_others |= passed < due.turns();
            }
            // Only one proposal wins the slot, so a run on its rival would be in vain.
            if awaits_others && candidate.is_approved {
                break;
            }
        }
        Ok(None)
    }

    /// Verifies that the files of a proposal are those of its ref with the change that members
    /// judged. Nobody reads a renewal or batch, so its maker could put any code there.
    fn verify(&mut self, session: &Session, id: EntryId) -> Result<bool> {
        if self.bound.contains(&id) {
            return Ok(true);
        }
        let tally = &session.loaded.tally;
        let Some(change) = tally.ref_change(id) else {
            return Ok(false);
        };
        let builds_on_ref = tally
            .ref_change(change.base)
            .is_some_and(|base| base.to == change.from)
            || session.ref_value(change.name.as_str())? == change.from;
        if !builds_on_ref {
            return Ok(false);
        }
        let is_bound = if change.is_renewal_or_batch() {
            session.soundness(id) == Soundness::Sound
        } else {
            check_binding(tally, session.loaded.objects(), id).is_ok()
        };
        if is_bound {
            self.bound.insert(id);
        }
        Ok(is_bound)
    }
}

fn is_approved(session: &Session, id: EntryId) -> bool {
    session
        .loaded
        .tally
        .report(id)
        .is_some_and(|report| has_quorum(&report))
}

fn sign(writer: &mut Writer, job: &Job, outcome: &CheckOutcome) -> Result<CheckNews> {
    let (proposal, name) = (job.proposal, &job.name);
    check(
        writer,
        CheckReport {
            evidence: Vec::new(),
            log: Some(outcome.log),
            name: name.clone(),
            passed: outcome.passed,
            proposal,
            text: outcome.text.clone(),
        },
    )?;
    let text = if outcome.passed {
        let file = turns_file(writer)?;
        let mut turns = Turns::read(&file);
        turns.record_run(name, job.started.elapsed());
        turns.save(&file)?;
        format!("{name} passed")
    } else {
        format!("{name} FAILED. {}", outcome.text)
    };
    Ok(CheckNews {
        proposal,
        stage: CheckStage::Reported,
        text,
    })
}

fn turns_file(writer: &Writer) -> Result<PathBuf> {
    Ok(writer
        .session()
        .repo
        .cache_folder()?
        .join(format!("{}.turns.json", writer.member())))
}

fn log_file(writer: &Writer, check: &MemberName) -> Result<PathBuf> {
    Ok(writer
        .session()
        .repo
        .cache_folder()?
        .join(format!("{}.{check}.log", writer.member())))
}
