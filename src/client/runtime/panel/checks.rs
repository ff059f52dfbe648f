//! Which checks the testers of a panel run, and their reports.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use super::cache::Caches;
use super::round::Round;
use super::settings::{Settings, TesterSettings};
use super::slots::{Priority, Slot};
use crate::backoff::Backoff;
use crate::charter::MemberName;
use crate::client::changes::check::CheckOutcome;
use crate::client::changes::no_result::no_result_notices;
use crate::client::changes::proposal::ProposalView;
use crate::client::reviewer::isolation::{Host, Isolation};
use crate::client::runtime::events::EventKind;
use crate::client::runtime::jobs::{
    CHECK_BACKOFF, CheckRun, Job, RunOptions, charter_command, check_report, is_safe_to_check,
    outcome_text, passes, shell_command,
};
use crate::client::session::Session;
use crate::client::{Error, Result};
use crate::consensus::{ConditionKind, ProposalReport, State};
use crate::id::{EntryId, Oid};
use crate::ledger::Statement;
use crate::repo::{IsolatedCommand, Scratch};

/// The shortest time between two runs that fill the cache of a check.
const CACHE_INTERVAL: Duration = Duration::from_secs(600);

/// Whether a change has passed the tests that run before its reviews.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Tests {
    Pending,
    Passed,
    /// This panel runs none before the approvals.
    Later,
}

/// A run of one tester.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct RunId {
    proposal: EntryId,
    check: MemberName,
    tester: MemberName,
}

struct Run {
    /// Another charter may name another command.
    charter: EntryId,
    job: Option<Job<CheckOutcome>>,
    result: Option<Result<CheckOutcome>>,
    backoff: Backoff,
}

/// The last run that filled the cache of a check.
struct CacheRun {
    commit: Oid,
    started: Instant,
    job: Job<()>,
}

/// The testers of a panel, and their runs.
pub(super) struct Checks {
    testers: BTreeMap<MemberName, TesterSettings>,
    /// The reviewers. `init --check` makes all voters holders, and a failure is final only after a
    /// second report. So they stand in for testers, with the settings of the first one.
    stand_ins: BTreeSet<MemberName>,
    host: Host,
    isolation: Isolation,
    caches: Caches,
    runs: BTreeMap<RunId, Run>,
    cache_runs: BTreeMap<MemberName, CacheRun>,
}

impl Checks {
    pub fn new(settings: &Settings, host: &Host, isolation: &Isolation) -> Result<Self> {
        for tester in settings.testers.values() {
            isolation.prefix(&tester.read)?;
        }
        Ok(Self {
            testers: settings.testers.clone(),
            stand_ins: settings.reviewers.keys().cloned().collect(),
            host: host.clone(),
            isolation: isolation.clone(),
            caches: Caches::open(&settings.directory)?,
            runs: BTreeMap::new(),
            cache_runs: BTreeMap::new(),
        })
    }

    fn tester(&self, name: &MemberName) -> Option<&TesterSettings> {
        match self.testers.get(name) {
            None if self.stand_ins.contains(name) => self.testers.values().next(),
            own => own,
        }
    }

    /// A runner takes the place of the confinement, because it needs the socket of its engine.
    fn is_confined(&self, tester: &TesterSettings) -> bool {
        tester.confine && self.isolation.is_confined() && !self.isolation.has_runner()
    }

    /// Whether a tester may run code that nobody has read. Its variables could be secrets.
    fn runs_early(&self, tester: &TesterSettings) -> bool {
        let inherits = tester.env.iter().any(|variable| !variable.contains('='));
        self.is_confined(tester) && self.isolation.blocks_sockets() && !inherits
    }

    /// Signs the results of the runs that have ended, and ends those that cannot matter any more.
    pub fn collect(&mut self, round: &mut Round<'_>, open: &[&ProposalView]) {
        let session = round.session;
        let tally = &session.loaded.tally;
        let early: BTreeSet<_> = open.iter().map(|view| view.change_id).collect();
        self.runs.retain(|id, run| {
            let mut results = tally.check_results(id.proposal).into_iter();
            let is_open = tally.state(id.proposal) == Some(State::Open)
                || (early.contains(&tally.first_version(id.proposal))
                    && !tally.is_reviewed(id.proposal));
            is_open
                && run.charter == tally.charter_in_force()
                && !results.any(|it| it.check == id.check && it.member == id.tester)
        });
        for (id, run) in &mut self.runs {
            if let Some(result) = run.job.as_mut().and_then(Job::take) {
                run.end(round, id, result);
            }
            let statements = match &run.result {
                Some(Ok(outcome)) => {
                    vec![Statement::Check(check_report(
                        id.proposal,
                        &id.check,
                        outcome,
                    ))]
                }
                Some(Err(error)) => {
                    no_result_notices(session, &id.tester, id.proposal, &id.check, error)
                }
                None => Vec::new(),
            };
            for statement in statements {
                round.sign(&id.tester, statement);
            }
        }
    }

    /// Tests the approved version that comes first in each slot.
    pub fn test_for_landing(&mut self, round: &mut Round<'_>) -> Result<()> {
        let session = round.session;
        let tally = &session.loaded.tally;
        for slot in tally.next_ref_slots() {
            let mut rivals = tally.rivals(&slot);
            let is_under_vote = rivals.any(|rival| {
                tally.state(rival.id) == Some(State::Approved)
                    && is_safe_to_check(session, rival.id).unwrap_or(false)
            });
            if is_under_vote {
                continue;
            }
            for report in tally.order_of_checks(&slot) {
                if report.has_quorum()
                    && is_safe_to_check(session, report.id)?
                    && self.run_due(round, &report, Priority::Landing) == Some(true)
                {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Tests a change that lacks approvals on its own base, also if its branch has moved on.
    pub fn test_early(&mut self, round: &mut Round<'_>, view: &ProposalView) -> Result<Tests> {
        let tally = &round.session.loaded.tally;
        let has_files = view.to.is_some() && view.parts.is_empty();
        if !has_files
            || tally.is_reviewed(view.id)
            || !self.testers.values().any(|it| self.runs_early(it))
        {
            return Ok(Tests::Later);
        }
        // A version whose runs had no result may have a red base, which a renewal leaves behind.
        let mut versions = tally.versions(view.change_id);
        let begun = versions.find(|version| {
            let mut runs = self.runs.iter().filter(|(id, _)| id.proposal == *version);
            runs.any(|(_, run)| run.is_at_work()) || !tally.check_results(*version).is_empty()
        });
        let report = round.session.report(begun.unwrap_or(view.id))?;
        let conditions = report.conditions.iter();
        let mut checks = conditions
            .filter(|it| it.kind == ConditionKind::Check)
            .peekable();
        Ok(match self.run_due(round, &report, Priority::Early) {
            Some(_) => Tests::Pending,
            None if checks.peek().is_some() && checks.all(|it| it.satisfied) => Tests::Passed,
            // Holders outside of the panel may wait for the approvals.
            None => Tests::Later,
        })
    }

    /// Starts as many testers as passes are missing. Returns whether one is at work, or `None` if no
    /// check of the proposal is due from the panel.
    fn run_due(
        &mut self,
        round: &mut Round<'_>,
        report: &ProposalReport,
        priority: Priority,
    ) -> Option<bool> {
        let mut is_at_work = None;
        let due_checks = round.session.loaded.tally.due_checks(report);
        for due in due_checks.iter().filter(|due| due.has_command) {
            let mut at_work = 0;
            let mut idle = Vec::new();
            let has_tester = due.holders.iter().any(|it| self.testers.contains_key(it));
            for name in &due.holders {
                match self.tester(name) {
                    _ if has_tester && !self.testers.contains_key(name) => continue,
                    Some(tester) if priority == Priority::Landing || self.runs_early(tester) => {}
                    _ => continue,
                }
                is_at_work.get_or_insert(false);
                let id = RunId {
                    proposal: report.id,
                    check: due.name.clone(),
                    tester: name.clone(),
                };
                match self.runs.get(&id) {
                    Some(run) if run.is_at_work() => at_work += 1,
                    Some(run) if !run.backoff.left(round.now).is_zero() => round.is_waiting = true,
                    _ => idle.push(id),
                }
            }
            for id in idle.into_iter().take(due.wanted.saturating_sub(at_work)) {
                at_work += 1;
                if priority == Priority::Early && self.has_used_share(round, report.id) {
                    continue;
                }
                if let Some(slot) = round.slot(priority) {
                    self.start(round, id, slot);
                }
            }
            if at_work > 0 {
                is_at_work = Some(true);
            }
        }
        is_at_work
    }

    /// Returns whether the tests of a change's author take as many slots as one author may.
    fn has_used_share(&self, round: &Round<'_>, change: EntryId) -> bool {
        let tally = &round.session.loaded.tally;
        let author = tally.proposal(change).map(|it| &it.author);
        let own = self.runs.iter().filter(|(id, run)| {
            run.job.is_some() && tally.proposal(id.proposal).map(|it| &it.author) == author
        });
        own.count() >= round.slots.share_of_author()
    }

    fn start(&mut self, round: &mut Round<'_>, id: RunId, slot: Slot) {
        let earlier = self.runs.remove(&id);
        let mut run = Run {
            charter: round.session.loaded.tally.charter_in_force(),
            job: None,
            result: None,
            backoff: earlier.map(|run| run.backoff).unwrap_or_default(),
        };
        match self.prepare(round.session, &id) {
            Ok((check_run, copy)) => {
                let text = check_run.description();
                round.report(EventKind::Checking, &id.tester, id.proposal, text);
                let (caches, check) = (self.caches.clone(), id.check.clone());
                run.job = Some(round.start(slot, move |stop| {
                    if let Some(copy) = &copy {
                        caches.fill(copy, &check)?;
                    }
                    check_run.run(stop)
                }));
            }
            Err(error) => run.end(round, &id, Err(error)),
        }
        self.runs.insert(id, run);
    }

    /// Returns a run, and the directory for its copy of the cache if it is confined.
    fn prepare(&self, session: &Session, id: &RunId) -> Result<(CheckRun, Option<Scratch>)> {
        let Some(tester) = self.tester(&id.tester) else {
            return Err(Error::internal("A run has no tester."));
        };
        let mut request = charter_command(session, id.proposal, &id.check, &self.options(tester))?;
        let mut copy = None;
        if self.is_confined(tester) {
            copy = Some(self.confine(&mut request, tester)?);
        }
        Ok((
            CheckRun::new(session, id.proposal, &id.check, request)?,
            copy,
        ))
    }

    fn options(&self, tester: &TesterSettings) -> RunOptions {
        let usual = &self.host.options;
        RunOptions {
            environment: self.host.variables(&tester.env),
            time_limit: tester
                .timeout
                .map_or(usual.time_limit, |it| Duration::from_secs(it.get())),
            scratch: usual.scratch.clone(),
        }
    }

    /// Confines a request, and returns the empty directory that it has as its cache.
    fn confine(&self, request: &mut IsolatedCommand, tester: &TesterSettings) -> Result<Scratch> {
        let copy = self.caches.new_copy()?;
        request
            .command
            .splice(..0, self.isolation.prefix(&tester.read)?);
        request
            .environment
            .push(("XDG_CACHE_HOME".into(), copy.0.path().into()));
        Ok(copy)
    }

    /// Runs each check on the main branch after that has moved, to fill its lasting cache.
    pub fn fill_caches(&mut self, round: &mut Round<'_>) -> Result<()> {
        let session = round.session;
        let Some(tester) = self.testers.values().find(|it| self.is_confined(it)) else {
            return Ok(());
        };
        let (_, charter) = session.charter()?;
        for step in &charter.workflow().steps {
            let check = &step.name;
            let is_busy = self
                .cache_runs
                .get_mut(check)
                .is_some_and(CacheRun::is_busy_or_recent);
            let (Some(line), false) = (&step.run, is_busy) else {
                continue;
            };
            let last = self.cache_runs.get(check);
            if let Some(commit) = main_commit(session)?
                && last.is_none_or(|last| last.commit != commit)
                && let Some(slot) = round.slots.take(Priority::Early)
            {
                let mut request = self
                    .options(tester)
                    .request(&session.repo, &shell_command(line))?;
                let copy = self.confine(&mut request, tester)?;
                let (repo, caches, name) =
                    (session.repo.clone(), self.caches.clone(), check.clone());
                let job = round.start(slot, move |stop| {
                    caches.fill(&copy, &name)?;
                    if passes(&repo, commit, &request, stop)? {
                        caches.keep(copy, &name)?;
                    }
                    Ok(())
                });
                let run = CacheRun {
                    commit,
                    started: Instant::now(),
                    job,
                };
                self.cache_runs.insert(check.clone(), run);
            }
        }
        Ok(())
    }
}

impl Run {
    /// Whether it runs, or has a result to sign.
    fn is_at_work(&self) -> bool {
        !matches!(self.result, Some(Err(_)))
    }

    fn end(&mut self, round: &mut Round<'_>, id: &RunId, result: Result<CheckOutcome>) {
        let (kind, text) = match &result {
            Ok(outcome) => (
                EventKind::Checked,
                outcome_text(&round.session.repo, &id.check, outcome),
            ),
            Err(error) => {
                self.backoff
                    .fail(round.now, CHECK_BACKOFF.0, CHECK_BACKOFF.1);
                round.is_waiting = true;
                (
                    EventKind::Unchecked,
                    format!("{}: {}", id.check, error.message),
                )
            }
        };
        round.report(kind, &id.tester, id.proposal, text);
        (self.job, self.result) = (None, Some(result));
    }
}

impl CacheRun {
    fn is_busy_or_recent(&mut self) -> bool {
        self.started.elapsed() < CACHE_INTERVAL || self.job.wait(Duration::ZERO).is_none()
    }
}

/// Returns the value of `main` or `master`, or else of the first protected branch.
fn main_commit(session: &Session) -> Result<Option<Oid>> {
    let values = session.protected_values()?;
    let branches = values.iter().filter_map(|(name, value)| {
        let branch = name.as_str().strip_prefix("refs/heads/")?;
        Some((!["main", "master"].contains(&branch), branch, *value))
    });
    Ok(branches.min().map(|(_, _, value)| value))
}
