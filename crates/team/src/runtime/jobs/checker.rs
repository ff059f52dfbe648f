//! Runs the checks that are due from a member, and reports them.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use git_quorum_core::consensus::{Slot, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Statement;
use git_quorum_repository::backoff::Backoff;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Obstacle;

use super::check_run::{CheckRun, Tested};
use super::ci::{CiTester, ConnectCi, RunResult};
use super::closed_ports::waits_for_approvals;
use super::company::Checks;
use super::deletions::{due_on_deletions, nothing_to_test};
use super::early_runs::{EarlyRuns, RenewalTurns, awaited_runs};
use super::exempt_changes::{Examined, exempt_changes};
use super::files::CheckFiles;
use super::job::Job;
use super::launcher::{Launcher, Purpose};
use super::log::Logs;
use super::neighbours::Neighbours;
use super::protection::Protection;
use super::reports::{CHECK_BACKOFF, check_report, describe_run, is_safe_to_check, outcome_text};
use super::reruns::Candidate;
use super::schedule::{Attempt, Schedule, Tester, is_approved};
use super::turns::Turns;
use crate::changes::checks::early_success::announce_early_success;
use crate::changes::checks::no_result::{FilesNotFetched, announce_no_result, output_of};
use crate::changes::checks::retry::{evidence_of_retry, requested_runs};
use crate::changes::checks::unusual_passes::changes_setup_after_failure;
use crate::changes::landing::renew::renew_first;
use crate::changes::reviewing::check::check;
use crate::changes::reviewing::doubts::doubts_to_sign;
use crate::changes::versions::open::can_go_on;
use crate::changes::versions::outsiders::has_unapproved_outside_code;
use crate::changes::versions::stacks::{is_below, is_tested_as_it_is};
use crate::error::{Error, Result};
use crate::session::Session;
use crate::session::test_settings::has_approvals_of_quorum;
use crate::session::watch_mark::{CheckOf, GivenUp};
use crate::session::watch_report::RunningCheck;
use crate::session::writer::Writer;
use crate::{Code, Context, Retry};

/// What happened to a check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CheckNews {
    /// The proposal.
    pub proposal: EntryId,
    /// How far the check is.
    pub stage: CheckStage,
    /// The name of the check, and what came of it.
    pub text: String,
}

/// How far a check is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum CheckStage {
    /// Its command runs.
    Started,
    /// Its result is signed.
    Reported,
    /// Nothing was signed.
    GivenUp,
}

/// Runs due checks beside a member's loop. Dropping the checker ends its commands.
pub struct Checker {
    launcher: Launcher,
    neighbours: Option<Neighbours>,
    ci: CiTester,
    /// The oldest first.
    runs: Vec<Run>,
    /// How many of them there may be.
    jobs: usize,
    company: Arc<Checks>,
    /// Whether a check is due that this member may run later.
    is_waiting: bool,
    /// The checks that ended without a result.
    given_up: BTreeMap<CheckOf, Backoff>,
    /// The changes that cannot be tested for now, by their first versions. A renewal fares no better.
    postponed: BTreeMap<EntryId, Postponed>,
    /// The open proposals that match their objects.
    bound: BTreeSet<EntryId>,
    examined: Examined,
    renewal_turns: RenewalTurns,
    /// The runs that had failed, and whose confirmation an approved proposal has ended.
    unconfirmed: Vec<Attempt>,
}

/// When a tester tries a change again.
enum Postponed {
    OnceApproved,
    After(Backoff),
}

/// The job of a check that has just begun.
struct Started {
    job: Job<RunResult>,
    has_failed: Arc<AtomicBool>,
    /// What the check does, for people.
    text: String,
}

/// A check that was started, and is not reported yet.
struct Run {
    attempt: Attempt,
    job: Job<RunResult>,
    /// Set by the job when its first run has failed.
    has_failed: Arc<AtomicBool>,
    shown: RunningCheck,
    /// Tells the neighbours of this run. `None` if the change is not approved.
    _mark: Option<File>,
}

impl Checker {
    /// Creates a checker that runs nothing yet.
    pub fn new(launcher: Launcher) -> Self {
        Self {
            launcher,
            neighbours: None,
            ci: CiTester::default(),
            runs: Vec::new(),
            jobs: 1,
            company: Arc::default(),
            is_waiting: false,
            given_up: BTreeMap::new(),
            postponed: BTreeMap::new(),
            bound: BTreeSet::new(),
            examined: Examined::default(),
            renewal_turns: RenewalTurns::default(),
            unconfirmed: Vec::new(),
        }
    }

    /// Lets so many checks run at once.
    pub fn with_jobs(mut self, jobs: usize) -> Self {
        self.jobs = jobs;
        self
    }

    /// Lets the member perform the checks that name the forge's CI. Otherwise they have no result.
    pub fn reading_ci(mut self, connect: ConnectCi) -> Self {
        self.ci.connect = connect;
        self
    }

    /// Lets the runs of this user's other members hold back a run that only a passed turn would start.
    pub(crate) fn on_machine(mut self, context: &Context) -> Self {
        self.neighbours = Neighbours::of(context);
        self
    }

    /// Returns the checks that were started and are not reported yet.
    pub(crate) fn running(&self) -> Vec<RunningCheck> {
        self.runs.iter().map(|run| run.shown.clone()).collect()
    }

    /// Whether a check was started and is not reported yet.
    pub(crate) fn is_busy(&self) -> bool {
        !self.runs.is_empty()
    }

    fn has_room(&self) -> bool {
        self.runs.len() < self.jobs
    }

    /// Returns the approved proposal that is being tested.
    fn landing(&self, tally: &Tally) -> Option<EntryId> {
        let mut proposals = self.runs.iter().map(|run| run.attempt.id.proposal);
        proposals.find(|proposal| is_approved(tally, *proposal))
    }

    /// Returns the index of the run that would make room for an approved proposal: the newest one, but a
    /// failed one last. `None` while there is room.
    fn displaceable(&self) -> Option<usize> {
        if self.has_room() {
            return None;
        }
        let newest_first = self.runs.iter().enumerate().rev();
        let (index, _) = newest_first.min_by_key(|(_, run)| run.attempt.has_failed)?;
        Some(index)
    }

    /// Whether a check runs, or can become due although no entry arrives.
    pub(crate) fn has_work(&self) -> bool {
        self.is_busy() || self.is_waiting
    }

    /// Whether a command has ended, and its result is not reported yet.
    pub(crate) fn has_ended(&mut self) -> bool {
        let mut runs = self.runs.iter_mut();
        runs.any(|run| run.job.wait(Duration::ZERO).is_some())
    }

    /// Reports the checks that have ended, and ends those that cannot matter any more or must give way.
    pub(crate) fn collect(&mut self, writer: &mut Writer, now: i64) -> Result<Vec<CheckNews>> {
        let mut news = Vec::new();
        let mut index = 0;
        while index < self.runs.len() {
            let mut run = self.runs.remove(index);
            run.attempt.has_failed = run.has_failed.load(Ordering::Relaxed);
            if !run.attempt.is_wanted(&writer.session().loaded.tally) {
                continue;
            }
            let took = run.job.started.elapsed();
            let signed = match run.job.wait(Duration::ZERO) {
                Some(Ok(result)) => sign(writer, &run.attempt, result, took).map(Some),
                Some(Err(error)) => {
                    news.push(self.give_up(writer, &run.attempt.check(), error, now)?);
                    continue;
                }
                None => give_way(writer, &run.attempt, now),
            };
            match signed {
                Ok(Some(ended)) => news.push(ended),
                Err(error) if !may_sign_later(&error) => {
                    news.push(self.give_up(writer, &run.attempt.check(), &error, now)?);
                }
                unfinished => {
                    self.runs.insert(index, run);
                    index += 1;
                    unfinished?;
                }
            }
        }
        Ok(news)
    }

    /// Starts the checks that are due from the member. Starts none in the `awaited` slots: a batch or
    /// a renewal of older changes is about to come there.
    pub(crate) fn start(
        &mut self,
        writer: &mut Writer,
        awaited: &BTreeSet<Slot>,
        now: i64,
    ) -> Result<Vec<CheckNews>> {
        self.raise_doubts(writer, now)?;
        let mut news = Vec::from_iter(self.report_on_deletion(writer, now)?);
        while news.len() < self.jobs
            && let Some(check) = self.next_check(writer, awaited, now)?
        {
            if let Some(index) = self.displaceable() {
                let displaced = self.runs.remove(index);
                if displaced.attempt.has_failed {
                    self.unconfirmed.push(displaced.attempt);
                }
            }
            news.push(match self.launch(writer, &check, now) {
                Ok(started) => started,
                Err(error) => self.give_up(writer, &check, &error, now)?,
            });
        }
        let landing = self.landing(&writer.session().loaded.tally);
        self.ci.clean_up(writer, landing, now);
        let given_up = GivenUp {
            without_result: self.given_up.keys().cloned().collect(),
            declined: self.early_runs(writer, now)?.declined,
        };
        given_up.publish(&writer.session().repo, writer.member());
        Ok(news)
    }

    /// Signs why exempt changes need their approvals all the same.
    fn raise_doubts(&mut self, writer: &mut Writer, now: i64) -> Result<()> {
        let session = writer.session();
        let (_, charter) = session.charter()?;
        let changes = exempt_changes(&session.loaded.tally, charter, writer.member());
        if changes.is_empty() {
            return Ok(());
        }
        let runs_early = charter.ci_checks().next().is_none()
            && Machine::of(self, session, now)?.runs_unapproved();
        let doubts = self.examined.doubts(session, &changes, |first| {
            !runs_early || matches!(self.postponed.get(&first), Some(Postponed::OnceApproved))
        });
        if doubts.is_empty() {
            return Ok(());
        }
        for doubt in doubts {
            writer.append(vec![doubt], None)?;
        }
        writer.finish(&[])
    }

    /// Returns the check to start, and renews its change if that is needed. `None` if none is due.
    ///
    /// An approved proposal comes first, because it is about to land. A failure that lacks only its
    /// confirmation is next. A change without any result comes before one that is tested again, and
    /// before those that are stacked on it.
    fn next_check(
        &mut self,
        writer: &mut Writer,
        awaited: &BTreeSet<Slot>,
        now: i64,
    ) -> Result<Option<CheckOf>> {
        let due = self.choose(writer, awaited, now)?;
        let tally = &writer.session().loaded.tally;
        if !self.has_room() || due.as_ref().is_some_and(|due| is_approved(tally, due.0)) {
            return Ok(due);
        }
        self.unconfirmed.retain(|attempt| attempt.is_wanted(tally));
        if let Some(check) = self.unconfirmed.first().map(Attempt::check) {
            let machine = Machine::of(self, writer.session(), now)?;
            if machine.runs_unapproved() && !machine.is_paused(&check) {
                return Ok(Some(check));
            }
        }
        let untested = awaited_runs(writer.session(), writer.member());
        let is_first = due.as_ref().is_some_and(|due| {
            untested.contains(due) && !untested.iter().any(|lower| is_below(tally, lower.0, due.0))
        });
        // The landing would take the slot from a renewal before its run ends.
        if is_first || self.landing(tally).is_some() {
            return Ok(due);
        }
        if self.renew_for_test(writer, awaited, now)? {
            return self.choose(writer, awaited, now);
        }
        Ok(due)
    }

    /// Renews one change that has lost its slot before its test. Returns whether it did.
    fn renew_for_test(
        &mut self,
        writer: &mut Writer,
        awaited: &BTreeSet<Slot>,
        now: i64,
    ) -> Result<bool> {
        let changes = self.early_runs(writer, now)?.to_renew;
        // Time alone brings the member's turn.
        self.is_waiting |= !changes.is_empty();
        let Some(due) = self.renewal_turns.next(writer, changes, awaited, now)? else {
            return Ok(false);
        };
        if renew_first(writer, vec![due.change], &due.slot)?.is_none() {
            self.postponed.insert(due.change, Postponed::OnceApproved);
            return Ok(false);
        }
        writer.finish(&[])?;
        Ok(true)
    }

    fn early_runs(&mut self, writer: &Writer, now: i64) -> Result<EarlyRuns> {
        let session = writer.session();
        let awaited = awaited_runs(session, writer.member());
        // Most ticks find none, and need not read the settings.
        if awaited.is_empty() {
            return Ok(EarlyRuns::default());
        }
        let mut machine = Machine::of(self, session, now)?;
        EarlyRuns::of(session, writer.member(), &mut machine, awaited)
    }

    /// Passes one check on the deletion of a ref. Returns `None` if none is due.
    fn report_on_deletion(&mut self, writer: &mut Writer, now: i64) -> Result<Option<CheckNews>> {
        let mut due = due_on_deletions(&writer.session().loaded.tally, writer.member());
        due.retain(|it| {
            self.given_up
                .get(it)
                .is_none_or(|pause| pause.left(now).is_zero())
        });
        let Some((proposal, name)) = due.pop() else {
            return Ok(None);
        };
        match check(writer, nothing_to_test(proposal, name.clone())) {
            Ok(_) => Ok(Some(CheckNews {
                proposal,
                stage: CheckStage::Reported,
                text: format!("{name} passed, because a deletion has nothing to test"),
            })),
            Err(error) if may_sign_later(&error) => Err(error),
            Err(error) => self
                .give_up(writer, &(proposal, name), &error, now)
                .map(Some),
        }
    }

    /// Starts the command of the charter, or the wait for the CI that it names.
    fn launch(&mut self, writer: &Writer, check: &CheckOf, now: i64) -> Result<CheckNews> {
        let session = writer.session();
        let proposal = check.0;
        let name = &check.1;
        let time_limit = self.launcher.options.time_limit;
        let mut attempt = Attempt::new(&session.loaded.tally, writer.member(), check, now);
        let resumed = self.unconfirmed.extract_if(.., |old| old.check() == *check);
        attempt.has_failed = resumed.count() > 0;
        let started = match self.ci.prepare(writer, check, time_limit)? {
            Some(mut run) => Started {
                text: format!("{name}, {}", run.describe()),
                has_failed: Arc::default(),
                job: Job::start(move |stop| run.run(stop)),
            },
            None => self.start_command(writer, &attempt)?,
        };
        // Any member can propose a command that never ends, and that must hold nobody back.
        let mark = match &self.neighbours {
            Some(it) if is_approved(&session.loaded.tally, proposal) => {
                it.mark_run(session.ledger())
            }
            _ => None,
        };
        self.runs.push(Run {
            shown: RunningCheck {
                change: session.change_id(proposal),
                name: name.clone(),
                since: now,
            },
            _mark: mark,
            attempt,
            has_failed: started.has_failed,
            job: started.job,
        });
        Ok(CheckNews {
            proposal,
            stage: CheckStage::Started,
            text: started.text,
        })
    }

    fn start_command(&self, writer: &Writer, attempt: &Attempt) -> Result<Started> {
        let id = &attempt.id;
        let session = writer.session();
        let proposal = id.proposal;
        let name = &id.check;
        let command = self
            .launcher
            .command(session, proposal, Purpose::Charter(name))?;
        let evidence = command.evidence.clone();
        let tally = &session.loaded.tally;
        if changes_setup_after_failure(tally, proposal, name, writer.member(), &evidence) {
            let message = "quorum.runner has changed since this check failed, so only a person at a \
                           terminal can run it again.";
            return Err(Error::new(Code::NotConfirmed, message));
        }
        let files = CheckFiles::of(session, proposal, writer.remote_in_use())?;
        let tested = Tested::Proposal(if attempt.has_failed {
            Candidate::FailedBefore
        } else {
            Candidate::of(tally, id)
        });
        let mut run = CheckRun::new(name, command, files, tested, &Logs::of(&session.repo))?;
        run.company = self.company.clone();
        run.has_failed.store(attempt.has_failed, Ordering::Relaxed);
        Ok(Started {
            text: describe_run(name, run.log.path()),
            has_failed: run.has_failed.clone(),
            job: Job::start(move |stop| {
                let outcome = run.run(stop, &mut |_| {})?.outcome;
                Ok(RunResult { outcome, evidence })
            }),
        })
    }

    /// Tells the authors that a check has no result, and pauses it.
    fn give_up(
        &mut self,
        writer: &mut Writer,
        check: &CheckOf,
        error: &Error,
        now: i64,
    ) -> Result<CheckNews> {
        let proposal = check.0;
        let name = &check.1;
        let tally = &writer.session().loaded.tally;
        if waits_for_approvals(tally, proposal, error) {
            // An exempt change gets its doubt in the next tick, which no entry would bring about.
            self.is_waiting |= tally.relies_on_trust(proposal);
            for change in tally.parts(proposal).iter().chain([&proposal]) {
                self.postponed
                    .insert(tally.first_version(*change), Postponed::OnceApproved);
            }
            return Ok(CheckNews {
                proposal,
                stage: CheckStage::GivenUp,
                text: format!(
                    "{name} waits for the approvals. Without the services of this machine, it also \
                     fails without the change."
                ),
            });
        }
        self.pause(tally, check, error, now);
        announce_no_result(writer, proposal, name, error)?;
        let id = writer.session().change_id(proposal).short();
        if let Some(cause) = FilesNotFetched::behind(error) {
            let text = match cause.obstacle {
                Obstacle::NewAddress => format!("{name}: {cause}"),
                _ => format!("{name}: {} The fetch is tried again.", error.message),
            };
            return Ok(CheckNews {
                proposal,
                stage: CheckStage::GivenUp,
                text,
            });
        }
        let mut why = error.message.clone();
        // Another run would lack the same files. The further lines are about options of `check`.
        if error.code == Code::FilesMissing
            && let Some(steps) = error.offered_hint()
            && let Some(first) = steps.text.lines().next()
        {
            let clone = quote::path(writer.session().repo.work_dir());
            why += &format!(" In {clone}, {first}.");
        }
        let mut text = format!("{name}: {why} To run it again: git quorum check {id} {name}");
        if let Some(output) = output_of(error) {
            text += &format!("\n{output}");
        }
        Ok(CheckNews {
            proposal,
            stage: CheckStage::GivenUp,
            text,
        })
    }

    /// Sets when a check without a result runs again.
    fn pause(&mut self, tally: &Tally, check: &CheckOf, error: &Error, now: i64) {
        let change = tally.first_version(check.0);
        let obstacle = FilesNotFetched::behind(error).map(|it| it.obstacle);
        if obstacle == Some(Obstacle::NewAddress) {
            self.postponed.insert(change, Postponed::OnceApproved);
            return;
        }
        let backoff = self.given_up.entry(check.clone()).or_default();
        if let Some(Postponed::After(of_earlier_version)) = self.postponed.remove(&change) {
            *backoff = of_earlier_version;
        }
        backoff.fail(now, CHECK_BACKOFF.0, CHECK_BACKOFF.1);
        if obstacle.is_some() {
            self.postponed.insert(change, Postponed::After(*backoff));
        }
    }

    /// Returns the proposal and the check to run now. `None` if it is not the member's turn.
    fn choose(
        &mut self,
        writer: &Writer,
        awaited: &BTreeSet<Slot>,
        now: i64,
    ) -> Result<Option<CheckOf>> {
        let session = writer.session();
        let tally = &session.loaded.tally;
        self.given_up.retain(|(id, _), _| {
            is_tested_as_it_is(tally, *id) || !requested_runs(tally, *id).is_empty()
        });
        self.postponed.retain(|id, _| can_go_on(tally, *id));
        self.bound.retain(|id| is_tested_as_it_is(tally, *id));
        // Most ticks come during such a run. They need neither the settings nor the file of turns.
        if !self.has_room() && self.landing(tally).is_some() {
            self.is_waiting = false;
            return Ok(None);
        }
        let displaceable = self.displaceable().and_then(|index| self.runs.get(index));
        let running = displaceable.map(|run| run.attempt.clone());
        let mut machine = Machine::of(self, session, now)?;
        Turns::edit(&turns_file(writer)?, |turns| {
            let mut schedule = Schedule::new(writer, turns, now)?;
            let due = schedule.next(&mut machine, awaited, running.as_ref())?;
            machine.checker.is_waiting = schedule.is_waiting;
            Ok(due)
        })
    }
}

/// A checker and its clone, as its schedule sees them.
struct Machine<'a> {
    checker: &'a mut Checker,
    session: &'a Session,
    protection: Protection,
    /// Found out only when a change needs it, because that lists the ports of this machine.
    runs_unapproved: OnceCell<bool>,
    now: i64,
}

impl<'a> Machine<'a> {
    fn of(checker: &'a mut Checker, session: &'a Session, now: i64) -> Result<Self> {
        Ok(Self {
            protection: checker.launcher.protector.protection(&session.repo)?,
            runs_unapproved: OnceCell::new(),
            checker,
            session,
            now,
        })
    }

    fn may_run_code(&self, proposal: EntryId) -> bool {
        let tally = &self.session.loaded.tally;
        let is_protected = !matches!(self.protection, Protection::Unavailable(_));
        (is_protected || has_approvals_of_quorum(tally, proposal))
            && !has_unapproved_outside_code(tally, proposal)
    }

    /// The forge's CI needs approvals whatever protects this machine, and a command needs protection.
    fn may_start(&self, check: &CheckOf) -> bool {
        let loaded = &self.session.loaded;
        match loaded.charter().and_then(|it| it.ci_of(&check.1)) {
            Some(_) => is_approved(&loaded.tally, check.0),
            None => self.may_run_code(check.0),
        }
    }
}

impl Tester for Machine<'_> {
    fn runs_unapproved(&self) -> bool {
        *self
            .runs_unapproved
            .get_or_init(|| self.checker.launcher.runs_unapproved(&self.protection))
    }

    fn may_run(&self, proposal: EntryId) -> Result<bool> {
        let (_, charter) = self.session.charter()?;
        Ok(self.may_run_code(proposal) || charter.ci_checks().next().is_some())
    }

    fn is_machine_busy(&self) -> bool {
        let neighbours = self.checker.neighbours.as_ref();
        neighbours.is_some_and(|it| it.has_run(self.session.ledger()))
    }

    fn is_covered(&self, check: &CheckOf) -> bool {
        let tally = &self.session.loaded.tally;
        let has_rival = is_approved(tally, check.0)
            && self
                .checker
                .landing(tally)
                .is_some_and(|other| other != check.0);
        has_rival
            || self
                .checker
                .runs
                .iter()
                .any(|run| run.attempt.check() == *check)
    }

    fn is_paused(&self, check: &CheckOf) -> bool {
        if !self.may_start(check) {
            return true;
        }
        let tally = &self.session.loaded.tally;
        let backoff = match self.checker.postponed.get(&tally.first_version(check.0)) {
            Some(Postponed::OnceApproved) => return !is_approved(tally, check.0),
            Some(Postponed::After(backoff)) => Some(backoff),
            None => self.checker.given_up.get(check),
        };
        backoff.is_some_and(|it| !it.left(self.now).is_zero())
    }

    fn verify(&mut self, id: EntryId) -> Result<bool> {
        let bound = &mut self.checker.bound;
        if !bound.contains(&id) && is_safe_to_check(self.session, id)? {
            bound.insert(id);
        }
        Ok(bound.contains(&id))
    }
}

/// Returns whether a result is worth keeping after a failure to sign or push it.
fn may_sign_later(error: &Error) -> bool {
    error.retry() != Retry::Never
        || error.may_be_full_disk()
        || matches!(error.code, Code::Agent | Code::Refused | Code::AccessDenied)
}

/// Signs that a run gives way, if it must. Returns `None` if it goes on.
fn give_way(writer: &mut Writer, attempt: &Attempt, now: i64) -> Result<Option<CheckNews>> {
    let notices = Turns::edit(&turns_file(writer)?, |turns| {
        Schedule::new(writer, turns, now)?.give_way(attempt)
    })?;
    if notices.is_empty() {
        return Ok(None);
    }
    writer.append(notices, None)?;
    writer.finish(&[])?;
    Ok(Some(CheckNews {
        proposal: attempt.id.proposal,
        stage: CheckStage::GivenUp,
        text: format!(
            "{} took far longer than usual, and gives way to other changes. It runs again later.",
            attempt.id.check
        ),
    }))
}

fn sign(
    writer: &mut Writer,
    attempt: &Attempt,
    result: &RunResult,
    took: Duration,
) -> Result<CheckNews> {
    let proposal = attempt.id.proposal;
    let name = &attempt.id.check;
    let outcome = &result.outcome;
    let mut report = check_report(proposal, name, outcome);
    report.evidence.extend_from_slice(&result.evidence);
    report
        .evidence
        .extend(evidence_of_retry(&writer.session().loaded.tally, proposal));
    if outcome.is_early_success {
        announce_early_success(writer, proposal, name, &outcome.text)?;
    } else if attempt.id.is_retry {
        // It answers a failure, so it counts even if its version has lost the slot.
        let mut statements = Vec::new();
        if report.passed {
            statements = doubts_to_sign(writer.session(), proposal)?;
        }
        statements.push(Statement::Check(report));
        writer.append(statements, None)?;
        writer.finish(&[])?;
    } else {
        check(writer, report)?;
    }
    if outcome.passed {
        Turns::edit(&turns_file(writer)?, |turns| {
            turns.record_run(name, took);
            Ok(())
        })?;
    }
    Ok(CheckNews {
        proposal,
        stage: CheckStage::Reported,
        text: outcome_text(&Logs::of(&writer.session().repo), name, outcome),
    })
}

/// Returns the path of the file with the member's timers of turns.
fn turns_file(writer: &Writer) -> Result<PathBuf> {
    let directory = writer.session().repo.cache_folder()?;
    Ok(directory.join(format!("{}.turns.json", writer.member())))
}
