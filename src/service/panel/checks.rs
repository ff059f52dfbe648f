//! Which checks the testers of a panel run, and their reports.

use std::collections::{BTreeMap, BTreeSet};

use super::main_checks::MainChecks;
use super::round::{PanelJob, Round};
use super::slots::{Priority, Slot};
use super::testers::Testers;
use crate::backoff::Backoff;
use crate::charter::MemberName;
use crate::client::changes::check::CheckOutcome;
use crate::client::changes::no_result::no_result_notices;
use crate::client::changes::proposal::ProposalView;
use crate::client::runtime::events::EventKind;
use crate::client::runtime::jobs::{
    CHECK_BACKOFF, Logs, check_report, is_safe_to_check, outcome_text,
};
use crate::client::{Code, Result};
use crate::consensus::{ConditionKind, ProposalReport, State};
use crate::id::EntryId;
use crate::ledger::Statement;
use crate::service::state::health::{MainCheck, RunningJob};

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
    job: Option<PanelJob<CheckOutcome>>,
    result: Option<Result<CheckOutcome>>,
    backoff: Backoff,
}

/// The testers of a panel, and their runs.
pub(super) struct Checks {
    testers: Testers,
    runs: BTreeMap<RunId, Run>,
    main: MainChecks,
}

impl Checks {
    pub fn new(testers: Testers) -> Self {
        Self {
            testers,
            runs: BTreeMap::new(),
            main: MainChecks::default(),
        }
    }

    pub fn jobs(&self) -> impl Iterator<Item = &RunningJob> {
        let on_proposals = self.runs.values().filter_map(|run| run.job.as_ref());
        on_proposals
            .map(|it| &it.description)
            .chain(self.main.jobs())
    }

    pub fn results_on_main(&self) -> impl Iterator<Item = &MainCheck> {
        self.main.results()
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
            if let Some(result) = run.job.as_mut().and_then(PanelJob::take) {
                if let Some(passed) = verdict_on_base(&result)
                    && let Some(base) = tally.ref_change(id.proposal).and_then(|it| it.from)
                {
                    self.main.observe(&id.check, base, passed);
                }
                run.end(round, id, result, &self.testers.logs);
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
        if !has_files || tally.is_reviewed(view.id) || !self.testers.any_runs_early() {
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
            let has_tester = due.holders.iter().any(|it| self.testers.contains(it));
            for name in &due.holders {
                let may_run = match priority {
                    _ if has_tester && !self.testers.contains(name) => false,
                    Priority::Landing => self.testers.can_run(name),
                    _ => self.testers.runs_early(name),
                };
                if !may_run {
                    continue;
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
        let names = (&id.tester, &id.check);
        match self.testers.on_proposal(round.session, names, id.proposal) {
            Ok(test) => {
                let text = test.check.description();
                round.report(EventKind::Checking, &id.tester, id.proposal, text);
                let job = round.describe(&id.tester, Some(id.proposal), Some(&test.check));
                run.job = Some(round.start(slot, job, move |stop| test.run(stop)));
            }
            Err(error) => run.end(round, &id, Err(error), &self.testers.logs),
        }
        self.runs.insert(id, run);
    }

    /// Runs the checks on the main branch where that is due.
    pub fn test_main(&mut self, round: &mut Round<'_>) -> Result<()> {
        self.main.advance(round, &self.testers)
    }
}

/// Returns how the command ended without the change. It runs there only after a failure.
fn verdict_on_base(result: &Result<CheckOutcome>) -> Option<bool> {
    match result {
        Ok(outcome) if !outcome.passed => Some(true),
        Err(error) if error.code == Code::CommandFailed => Some(false),
        _ => None,
    }
}

impl Run {
    /// Whether it runs, or has a result to sign.
    fn is_at_work(&self) -> bool {
        !matches!(self.result, Some(Err(_)))
    }

    fn end(
        &mut self,
        round: &mut Round<'_>,
        id: &RunId,
        result: Result<CheckOutcome>,
        logs: &Logs,
    ) {
        let (kind, text) = match &result {
            Ok(outcome) => (EventKind::Checked, outcome_text(logs, &id.check, outcome)),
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
