//! Which checks the testers of a panel run on proposals, and their reports.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{
    ConditionKind, DueCheck, ProposalReport, Slot, State, Tally, head_evidence,
};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Statement;
use git_quorum_repository::backoff::Backoff;
use git_quorum_team::changes::checks::early_success::early_success_notice;
use git_quorum_team::changes::checks::giving_way::allowed_time;
use git_quorum_team::changes::checks::no_result::no_result_notices;
use git_quorum_team::changes::checks::retry::{due_retries, evidence_of_retry};
use git_quorum_team::changes::reviewing::check::CheckOutcome;
use git_quorum_team::runtime::jobs::schedule::is_approved;
use git_quorum_team::runtime::jobs::{CHECK_BACKOFF, CheckId, check_report, waits_for_approvals};
use git_quorum_team::{Code, Result};

use super::change_queue::ChangeQueue;
use super::load::Priority;
use super::plan::{Planning, Work};
use super::remembered::repeat_failures;
use super::situation::{OpenChange, Tester};
use crate::service::state::MainCheck;

/// Whether a change has passed the tests that run before its reviews.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Tests {
    Pending,
    Passed,
    /// The reviews wait for none.
    Later,
}

/// What the testers do about the checks of a proposal. The later variant wins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Activity {
    /// No check is due from the panel.
    None,
    /// They rest after runs without a result.
    Resting,
    /// One runs, waits for room, or has a result to sign.
    AtWork,
}

/// An early test may keep another test from its directory for three runs on the main branch, and this
/// much more.
const EXTRA_TIME: Duration = Duration::from_secs(60);

/// What stands in for the time of a run on the main branch, until one has passed.
const UNKNOWN_RUN: Duration = Duration::from_secs(180);

/// The runs of testers on open proposals.
#[derive(Default)]
pub(super) struct Checks {
    runs: BTreeMap<CheckId, Run>,
    /// How long each check takes on the main branch at most.
    usual: BTreeMap<MemberName, Duration>,
    /// The proposals whose last run had no result, also those that have lost their slot.
    without_result: BTreeSet<EntryId>,
    /// The changes whose tests wait for the approvals, because they may need a closed port.
    postponed: BTreeSet<EntryId>,
    /// Why the last run of all had no result, unless its change is to blame.
    last_error: Option<String>,
    queue: ChangeQueue,
}

#[derive(Default)]
struct Run {
    /// The uptime at which its job started. `None` while none runs.
    since: Option<Duration>,
    result: Option<Result<CheckOutcome>>,
    backoff: Backoff,
    /// How often its job was ended for another one.
    yields: u32,
}

impl Run {
    /// Whether it runs, or has a result to sign.
    fn is_at_work(&self) -> bool {
        self.since.is_some() || matches!(self.result, Some(Ok(_)))
    }

    /// Whether it was an early success that needs no notice any more. The run after the approvals has
    /// the same id, and must not find this result.
    fn is_spent(&self, tally: &Tally, id: &CheckId) -> bool {
        matches!(&self.result, Some(Ok(outcome)) if outcome.is_early_success)
            && (is_approved(tally, id.proposal)
                || tally
                    .early_successes(id.proposal, &id.check)
                    .contains(&id.member))
    }
}

impl Checks {
    /// Returns the check of each job that runs.
    pub(crate) fn running(&self) -> impl Iterator<Item = &MemberName> {
        let running = self.runs.iter().filter(|(_, run)| run.since.is_some());
        running.map(|(id, _)| &id.check)
    }

    /// Returns the changes whose last run had no result.
    pub(crate) fn unchecked_changes(&self, tally: &Tally) -> BTreeSet<EntryId> {
        self.without_result
            .iter()
            .map(|id| tally.first_version(*id))
            .collect()
    }

    /// Returns why checks get no result, while a change waits for one.
    pub(crate) fn obstacle(&self) -> Option<&str> {
        if self.without_result.is_empty() {
            return None;
        }
        self.last_error.as_deref()
    }

    /// Takes note of how long a check takes on the main branch.
    pub(crate) fn observe(&mut self, result: &Result<MainCheck>) {
        if let Ok(main) = result
            && let Some(longest) = main.longest_run
        {
            self.usual.insert(main.check.clone(), longest);
        }
    }

    pub(crate) fn finish(
        &mut self,
        planning: &Planning<'_>,
        id: &CheckId,
        result: Result<CheckOutcome>,
    ) {
        if let Err(error) = &result
            && waits_for_approvals(planning.tally, id.proposal, error)
        {
            self.runs.remove(id);
            self.postponed
                .insert(planning.tally.first_version(id.proposal));
            return;
        }
        let Some(run) = self.runs.get_mut(id) else {
            return;
        };
        self.last_error = match &result {
            Err(error) if !matches!(error.code, Code::FilesMissing | Code::TooLarge) => Some(
                format!("The check {} has no result: {}", id.check, error.message),
            ),
            _ => None,
        };
        if result.is_err() {
            let (first, longest) = CHECK_BACKOFF;
            run.backoff.fail(planning.situation.now, first, longest);
            self.without_result.insert(id.proposal);
        } else {
            let change = planning.tally.first_version(id.proposal);
            self.without_result
                .retain(|it| planning.tally.first_version(*it) != change);
        }
        (run.since, run.result) = (None, Some(result));
    }

    /// Ends and forgets the runs whose reports cannot matter any more.
    pub(crate) fn end_unwanted(&mut self, planning: &mut Planning<'_>) {
        let (tally, changes) = (planning.tally, &planning.situation.changes);
        self.without_result
            .retain(|id| changes.iter().any(|it| it.id == tally.first_version(*id)));
        self.postponed
            .retain(|id| changes.iter().any(|it| it.id == *id));
        self.runs.retain(|id, run| {
            let first = tally.first_version(id.proposal);
            let is_early = changes.iter().any(|it| it.id == first) && !tally.is_reviewed(first);
            let is_open = match id.head {
                Some(head) => head_to_check(planning, id.proposal) == Some(head),
                None if id.is_retry => true,
                None if is_spent_batch(tally, id.proposal) => false,
                None => is_early || tally.state(id.proposal) == Some(State::Open),
            };
            let is_wanted = is_open && id.is_wanted(tally) && !run.is_spent(tally, id);
            if !is_wanted && run.since.is_some() {
                planning.end_test(id);
            }
            is_wanted
        });
    }

    /// Signs the results of the runs that have ended.
    pub(crate) fn report(&self, planning: &mut Planning<'_>) {
        for (id, run) in &self.runs {
            match &run.result {
                Some(Ok(outcome)) if outcome.is_early_success => {
                    let notice = early_success_notice(id.proposal, &id.check, &outcome.text);
                    planning.sign(&id.member, notice);
                }
                Some(Ok(outcome)) => {
                    let mut report = check_report(id.proposal, &id.check, outcome);
                    report.evidence.extend(id.head.map(head_evidence));
                    let retry = evidence_of_retry(planning.tally, id.proposal);
                    report.evidence.extend(retry);
                    planning.sign(&id.member, Statement::Check(report));
                }
                Some(Err(error)) => {
                    let (tally, member) = (planning.tally, &id.member);
                    for notice in no_result_notices(tally, member, id.proposal, &id.check, error) {
                        planning.sign(member, notice);
                    }
                }
                None => {}
            }
        }
    }

    /// Starts the runs that authors have asked for. There is one for a change, so they can go first.
    pub(crate) fn test_again(&mut self, planning: &mut Planning<'_>) {
        let tally = planning.tally;
        let situation = planning.situation;
        let changes = situation.changes.iter();
        for retry in changes.flat_map(|it| due_retries(tally, it.id)) {
            let priority = match planning.roster.testers.get(&retry.tester) {
                Some(_) if is_approved(tally, retry.version) => Priority::Landing,
                Some(tester) if self.may_run(tally, tester, retry.version) => Priority::Early,
                _ => continue,
            };
            let id = CheckId::new(tally, retry.version, &retry.check, &retry.tester);
            match self.runs.get(&id) {
                Some(run) if run.is_at_work() => {}
                Some(run) if planning.waits_for(run.backoff.left(situation.now)) => {}
                _ => self.start(planning, id, priority),
            }
        }
    }

    /// Tests the approved version that comes first in each slot, and the head of each approved pull
    /// request.
    pub(crate) fn test_for_landing(&mut self, planning: &mut Planning<'_>) {
        self.queue.update(planning);
        planning.plan.queue.without_result = self.without_result.clone();
        for slot in planning.tally.next_ref_slots() {
            self.test_in_slot(planning, &slot);
        }
        for id in planning.situation.live.keys() {
            if let Some(report) = report_on_head(planning, *id)
                && report.state == State::Open
                && report.meets_approval_rule()
            {
                self.run_due(planning, &report, Priority::Landing);
            }
        }
    }

    /// Tests one proposal of a slot, and tells the members whether they may bring in another one.
    fn test_in_slot(&mut self, planning: &mut Planning<'_>, slot: &Slot) {
        let tally = planning.tally;
        let safe = &planning.situation.safe_to_check;
        let mut rivals = tally.rivals(slot).filter(|it| safe.contains(&it.id));
        if rivals.any(|it| tally.state(it.id) == Some(State::Approved)) {
            return;
        }
        let mut candidates = tally.order_of_checks(slot);
        candidates.retain(|it| safe.contains(&it.id));
        // Only one of them can land, so a run that has begun goes on alone.
        candidates.sort_by_key(|it| !self.is_landing(tally, it.id));
        for report in candidates {
            let id = report.id;
            // Authors renew a change that has failed too. Another run would be a retry without end.
            let is_deferred = tally.version_that_cannot_pass(id).is_some()
                || is_spent_batch(tally, id)
                || (!self.is_landing(tally, id) && self.queue.yields(planning, slot, id));
            if is_deferred {
                planning.plan.queue.deferred.insert(id);
                continue;
            }
            match self.run_due(planning, &report, Priority::Landing) {
                Activity::None => {}
                Activity::Resting => {
                    planning.plan.queue.deferred.insert(id);
                }
                Activity::AtWork => {
                    if tally.is_reviewed(id) {
                        planning.plan.queue.busy.insert(slot.clone());
                    }
                    return;
                }
            }
        }
    }

    /// Returns whether a proposal has all approvals, and a check runs on it or has a result to sign.
    fn is_landing(&self, tally: &Tally, proposal: EntryId) -> bool {
        let mut runs = self.runs.iter();
        runs.any(|(id, run)| id.proposal == proposal && run.is_at_work())
            && tally.is_reviewed(proposal)
    }

    /// Tests a change that lacks approvals on its own base, also if its branch has moved on.
    pub(crate) fn test_early(&mut self, planning: &mut Planning<'_>, change: &OpenChange) -> Tests {
        let tally = planning.tally;
        if repeat_failures(planning, change.id) {
            return Tests::Pending;
        }
        if self.queue.skips_early_test(change.id) {
            return Tests::Later;
        }
        let content = tally.ref_change(change.version);
        let has_files = content.is_some_and(|it| it.to.is_some() && !it.is_batch());
        let mut testers = planning.roster.testers.values();
        if !has_files || tally.is_reviewed(change.version) || !testers.any(|it| it.runs_early) {
            return Tests::Later;
        }
        // A version whose runs had no result may have a red base, which a renewal leaves behind.
        let begun = tally.versions(change.id).find(|version| {
            let mut runs = self.runs.iter().filter(|(id, _)| id.proposal == *version);
            runs.any(|(_, run)| run.is_at_work()) || !tally.check_results(*version).is_empty()
        });
        let report = if tally.is_for_forge(change.id) {
            report_on_head(planning, change.id)
        } else {
            tally.report(begun.unwrap_or(change.version))
        };
        let Some(report) = report else {
            return Tests::Later;
        };
        match self.run_due(planning, &report, Priority::Early) {
            Activity::None => {}
            Activity::AtWork if planning.resolutions.contains(&change.id) => return Tests::Later,
            Activity::AtWork | Activity::Resting => return Tests::Pending,
        }
        let mut checks = report.conditions;
        checks.retain(|it| it.kind == ConditionKind::Check);
        if !checks.is_empty()
            && checks
                .iter()
                .all(|check| check.satisfied || check.awaits_approvals)
        {
            return Tests::Passed;
        }
        // Holders outside of the panel may wait for the approvals.
        Tests::Later
    }

    /// Starts as many testers as passes are missing.
    fn run_due(
        &mut self,
        planning: &mut Planning<'_>,
        report: &ProposalReport,
        priority: Priority,
    ) -> Activity {
        let (tally, mut activity) = (planning.tally, Activity::None);
        for due in tally.due_checks(report).iter().filter(|it| it.has_command) {
            let (mut at_work, mut idle) = (0, Vec::new());
            for tester in self.testers_of(planning, due, report.id) {
                activity = activity.max(Activity::Resting);
                let mut id = CheckId::new(tally, report.id, &due.name, tester);
                id.head = head_to_check(planning, report.id);
                match self.runs.get(&id) {
                    Some(run) if run.is_at_work() => at_work += 1,
                    Some(run) if planning.waits_for(run.backoff.left(planning.situation.now)) => {}
                    _ => idle.push(id),
                }
            }
            for id in idle.into_iter().take(due.wanted.saturating_sub(at_work)) {
                at_work += 1;
                self.free_directory(planning, &id);
                if priority == Priority::Landing || !self.has_used_share(planning, report.id) {
                    self.start(planning, id, priority);
                }
            }
            if at_work > 0 {
                activity = Activity::AtWork;
            }
        }
        activity
    }

    /// Returns the holders of a check that the panel runs now. Stand-ins wait for the testers.
    fn testers_of<'a>(
        &self,
        planning: &Planning<'_>,
        due: &'a DueCheck,
        proposal: EntryId,
    ) -> Vec<&'a MemberName> {
        let mut own = Vec::new();
        for name in &due.holders {
            own.extend(planning.roster.testers.get(name).map(|it| (name, it)));
        }
        if own.iter().any(|(_, tester)| !tester.is_reviewer) {
            own.retain(|(_, tester)| !tester.is_reviewer);
        }
        own.retain(|(_, tester)| self.may_run(planning.tally, tester, proposal));
        own.into_iter().map(|(name, _)| name).collect()
    }

    /// Returns whether a proposal has the approvals that a tester needs to run its code.
    fn may_run(&self, tally: &Tally, tester: &Tester, proposal: EntryId) -> bool {
        let is_postponed = self.postponed.contains(&tally.first_version(proposal));
        (tester.runs_early && !is_postponed) || is_approved(tally, proposal)
    }

    /// Returns whether as many tests of a change's author run as one author may have.
    fn has_used_share(&self, planning: &Planning<'_>, change: EntryId) -> bool {
        let tally = planning.tally;
        let author = tally.proposal(change).map(|it| &it.author);
        let own = self.runs.iter().filter(|(id, run)| {
            run.since.is_some() && tally.proposal(id.proposal).map(|it| &it.author) == author
        });
        own.count() >= planning.load.share_of_author()
    }

    fn start(&mut self, planning: &mut Planning<'_>, id: CheckId, priority: Priority) {
        if planning.start(Work::Check(id.clone()), priority) {
            let run = self.runs.entry(id).or_default();
            (run.since, run.result) = (Some(planning.situation.uptime), None);
        }
    }

    /// Ends an early test that keeps `waiting` from a directory, if it has run far longer than the main
    /// branch needs. Its next run gets twice the time, so that a slow change passes in the end.
    fn free_directory(&mut self, planning: &mut Planning<'_>, waiting: &CheckId) {
        let usual = self.usual.get(&waiting.check).unwrap_or(&UNKNOWN_RUN);
        for (id, run) in &mut self.runs {
            if let Some(since) = run.since
                && id.check == waiting.check
                && !planning.tally.is_reviewed(id.proposal)
                && planning.lacks_directory(&waiting.member, &waiting.check)
            {
                let allowed = allowed_time(*usual, EXTRA_TIME, run.yields);
                let elapsed = planning.situation.uptime.saturating_sub(since);
                if !planning.waits_for(allowed.saturating_sub(elapsed)) {
                    planning.end_test(id);
                    (run.since, run.yields) = (None, run.yields + 1);
                    // Then it waits itself, and the test in its place may become too slow.
                    planning.waits_for(EXTRA_TIME);
                }
            }
        }
    }
}

/// Returns whether a batch has failed, or a part of it has lost its approvals.
fn is_spent_batch(tally: &Tally, id: EntryId) -> bool {
    !tally.parts(id).is_empty()
        && (!tally.is_reviewed(id) || tally.version_that_cannot_pass(id).is_some())
}

/// Returns the commit on which the checks of a forge proposal run. `None` if none may run.
fn head_to_check(planning: &Planning<'_>, id: EntryId) -> Option<Oid> {
    let live = planning.situation.live.get(&id)?;
    (!live.is_from_fork).then_some(live.checked.head)
}

fn report_on_head(planning: &Planning<'_>, id: EntryId) -> Option<ProposalReport> {
    planning
        .tally
        .report_on_head(id, head_to_check(planning, id)?)
}

/// Returns the proposals that have a quorum and can still be decided as they are. A check for
/// landing runs on such a proposal if its files are what members judged.
pub(crate) fn candidates_for_landing(tally: &Tally) -> BTreeSet<EntryId> {
    let mut candidates = BTreeSet::new();
    for slot in tally.next_ref_slots() {
        for report in tally.rivals(&slot).filter_map(|it| tally.report(it.id)) {
            if matches!(report.state, State::Open | State::Approved) && report.meets_approval_rule()
            {
                candidates.insert(report.id);
            }
        }
    }
    candidates
}
