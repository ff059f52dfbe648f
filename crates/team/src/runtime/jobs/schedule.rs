//! Which check a member runs next, and when a run gives way (`ledger-spec/steps.md`, "Running
//! checks" and "Giving way"). It starts no command, so the simulator runs it too.

use std::collections::BTreeSet;
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ProposalReport, Slot, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Statement;
use git_quorum_repository::backoff::time_between;

use super::due::CheckId;
use super::turns::Turns;
use crate::changes::checks::giving_way::{cause, is_called_slow, is_set_apart, yields};
use crate::changes::checks::no_result::notices_with_cause;
use crate::changes::checks::retry::requested_runs;
use crate::changes::discussion::closing::closed_by;
use crate::changes::discussion::former_members::is_closed_now;
use crate::changes::landing::renew::Merges;
use crate::changes::standing::missing_runs::{has_reviews_last, orders_steps};
use crate::changes::standing::unreviewed::follows_unapproved_changes;
use crate::changes::versions::open::{can_go_on, is_pending};
pub use crate::changes::versions::stacks::is_approved;
use crate::changes::versions::stacks::{is_tested_in_stack, waiting_in_stacks};
use crate::error::Result;
use crate::session::remote::Remote;
use crate::session::watch_mark::CheckOf;
use crate::session::writer::Writer;

/// A run that has begun.
#[derive(Clone)]
pub struct Attempt {
    pub id: CheckId,
    /// When it began, in milliseconds since 1970.
    pub since: i64,
    /// Whether the command has failed, so that further runs are confirming that.
    pub has_failed: bool,
    /// How often its change had given way by then.
    yields: u32,
}

impl Attempt {
    pub fn new(tally: &Tally, member: &MemberName, check: &CheckOf, now: i64) -> Self {
        Self {
            id: CheckId::new(tally, check.0, &check.1, member),
            since: now,
            has_failed: false,
            yields: yields(tally, member, check.0),
        }
    }

    pub fn check(&self) -> CheckOf {
        (self.id.proposal, self.id.check.clone())
    }

    /// Returns whether the run should go on, as far as the ledger says.
    pub fn is_wanted(&self, tally: &Tally) -> bool {
        let id = &self.id;
        // A pass counts only in its slot. A failure is about the change, so it outlives a landing.
        let matters = is_pending(tally, id.proposal)
            || is_tested_in_stack(tally, id.proposal)
            || (self.has_failed && can_go_on(tally, id.proposal));
        let is_due = id.is_retry || (matters && is_worth_a_run(tally, &id.member, id.proposal));
        is_due && id.is_wanted(tally) && yields(tally, &id.member, id.proposal) <= self.yields
    }
}

/// What a member knows about its own machine.
pub trait Tester {
    /// Whether code that lacks approvals may run.
    fn runs_unapproved(&self) -> bool;

    /// Whether this machine protects its keys well enough for the approvals that a proposal has.
    fn may_run(&self, _proposal: EntryId) -> Result<bool> {
        Ok(true)
    }

    /// Whether another member tests an approved change on this machine.
    fn is_machine_busy(&self) -> bool;

    /// Whether a run that is under way makes this one needless: it is the same, or both are of approved
    /// proposals, of which only one can land.
    fn is_covered(&self, _check: &CheckOf) -> bool {
        false
    }

    /// Whether a check has just had no result here.
    fn is_paused(&self, check: &CheckOf) -> bool;

    /// Whether a proposal matches its objects.
    fn verify(&mut self, proposal: EntryId) -> Result<bool>;
}

/// The checks of one member at one moment.
pub struct Schedule<'a, W: Merges, R: Remote<W>> {
    writer: &'a Writer<W, R>,
    tally: &'a Tally,
    turns: &'a mut Turns,
    round_timeout: Duration,
    now: i64,
    /// Whether [`Self::next`] has seen a check that the member may run later.
    pub is_waiting: bool,
}

impl<'a, W: Merges, R: Remote<W>> Schedule<'a, W, R> {
    pub fn new(writer: &'a Writer<W, R>, turns: &'a mut Turns, now: i64) -> Result<Self> {
        Ok(Self {
            writer,
            tally: writer.workspace().tally(),
            turns,
            round_timeout: writer.round_timeout()?,
            now,
            is_waiting: false,
        })
    }

    /// Returns the check to run now. `None` if it is not the member's turn. Leaves out the `awaited`
    /// slots, because a batch or a renewal of older changes is about to come there.
    ///
    /// Any member can propose a command that never ends. So an approved proposal takes the place of
    /// an unapproved one that is `running`, unless that run is confirming a failure. `running` is `None`
    /// while the tester has room for another run.
    pub fn next(
        &mut self,
        tester: &mut impl Tester,
        awaited: &BTreeSet<Slot>,
        running: Option<&Attempt>,
    ) -> Result<Option<CheckOf>> {
        let tally = self.tally;
        if running.is_some_and(|it| self.keeps_its_place(it)) {
            return Ok(None);
        }
        self.turns.begin_look(|change| can_go_on(tally, change));
        let mut due = self.retries(tester)?;
        // The timers of all slots run, whichever check comes first.
        for slot in tally.next_ref_slots() {
            if !awaited.contains(&slot) && !self.writer.is_under_vote(&slot) {
                due.extend(self.next_in(tester, &slot)?);
            }
        }
        due.retain(|it| running.is_none() || is_approved(tally, it.0));
        Ok(due.into_iter().min_by_key(|it| !is_approved(tally, it.0)))
    }

    /// Returns whether no other run may take the place of this one.
    fn keeps_its_place(&self, attempt: &Attempt) -> bool {
        // Unapproved code may hold others up only if it must give way in time, and only once.
        let is_bounded = self.turns.has_measured(&attempt.id.check) && attempt.yields == 0;
        is_approved(self.tally, attempt.id.proposal) || (attempt.has_failed && is_bounded)
    }

    /// Returns the notices to sign if a run must give way now. Empty if it goes on.
    pub fn give_way(&mut self, attempt: &Attempt) -> Result<Vec<Statement>> {
        let id = &attempt.id;
        let took = time_between(attempt.since, self.now);
        // A batch begins with twice the time, because splitting it costs a run for each part.
        let doublings = attempt
            .yields
            .max(u32::from(!self.tally.parts(id.proposal).is_empty()));
        let is_overdue = took >= self.turns.allowed(&id.check, self.round_timeout, doublings)
            && (self.turns.has_measured(&id.check) || is_called_slow(self.tally, id.proposal));
        if !is_overdue || !self.keeps_others_waiting(id)? {
            return Ok(Vec::new());
        }
        self.turns.record_giving_way(&id.check, took);
        let cause = cause(attempt.yields.saturating_add(1), took);
        Ok(notices_with_cause(
            self.tally,
            &id.member,
            id.proposal,
            &id.check,
            &cause,
        ))
    }

    fn keeps_others_waiting(&mut self, run: &CheckId) -> Result<bool> {
        let tally = self.tally;
        let mut waiting = tally.parts(run.proposal).to_vec();
        for slot in tally.next_ref_slots() {
            for report in tally.order_of_checks(&slot) {
                if report.meets_approval_rule() || orders_steps(tally) {
                    waiting.push(report.id);
                }
            }
            for change in tally.waiting_for(&slot) {
                if self.writer.workspace().can_renew(change, &slot)? {
                    waiting.push(change);
                }
            }
        }
        waiting.retain(|id| tally.first_version(*id) != tally.first_version(run.proposal));
        waiting.retain(|id| is_worth_a_run(tally, &run.member, *id));
        Ok(waiting
            .iter()
            .any(|id| self.rest(*id, &run.check).is_zero()))
    }

    /// Starts or continues the rest of a change that has given way, and returns what is left of it.
    fn rest(&mut self, id: EntryId, check: &MemberName) -> Duration {
        let yields = yields(self.tally, self.writer.member(), id);
        let length = self.turns.allowed(check, self.round_timeout, yields);
        self.turns
            .rest(self.tally.first_version(id), yields, length, self.now)
    }

    /// Returns the runs that authors have asked the member to repeat.
    fn retries(&mut self, tester: &mut impl Tester) -> Result<Vec<CheckOf>> {
        let tally = self.tally;
        let mut due = Vec::new();
        for retry in tally
            .unsettled()
            .flat_map(|it| requested_runs(tally, it.id))
        {
            let id = retry.version;
            if retry.tester != *self.writer.member()
                || is_closed_now(tally, id)
                || !(is_approved(tally, id) || tester.runs_unapproved())
                || !tester.may_run(id)?
            {
                continue;
            }
            self.is_waiting = true;
            let rest = self.rest(id, &retry.check);
            let check = (id, retry.check);
            if rest.is_zero()
                && !tester.is_paused(&check)
                && !tester.is_covered(&check)
                && tester.verify(id)?
            {
                due.push(check);
            }
        }
        Ok(due)
    }

    fn next_in(&mut self, tester: &mut impl Tester, slot: &Slot) -> Result<Option<CheckOf>> {
        let tally = self.tally;
        let member = self.writer.member();
        let candidates = self.candidates(tester, slot)?;
        let is_machine_busy = tester.is_machine_busy();
        Ok(tally.next_check(&candidates, member, |id, name| {
            let rest = self.rest(id, name);
            let check = (id, name.clone());
            if !rest.is_zero() || tester.is_paused(&check) || tester.is_covered(&check) {
                return None;
            }
            // The timer runs meanwhile, so the turns count as soon as the machine is free.
            let passed = self.turns.wait_for(id, name, self.round_timeout, self.now);
            Some(if is_machine_busy { 0 } else { passed })
        }))
    }

    /// Returns the proposals of a slot that the member would test, in the order of their runs.
    fn candidates(&mut self, tester: &mut impl Tester, slot: &Slot) -> Result<Vec<ProposalReport>> {
        let tally = self.tally;
        let member = self.writer.member();
        let mut approved = Vec::new();
        let mut early = Vec::new();
        let mut spare = Vec::new();
        let mut reports = tally.order_of_checks(slot);
        let has_reviews_last = has_reviews_last(tally);
        if has_reviews_last {
            reports.extend(tested_in_stacks(tally, slot));
        }
        for report in reports {
            let list = if is_approved(tally, report.id) {
                &mut approved
            } else if tester.runs_unapproved() && gets_early_test(tally, report.id) {
                &mut early
            } else if tester.runs_unapproved() && has_reviews_last {
                &mut spare
            } else {
                continue;
            };
            if is_worth_a_run(tally, member, report.id) && tester.may_run(report.id)? {
                self.is_waiting = true;
                if tester.verify(report.id)? {
                    list.push(report);
                }
            }
        }
        approved.sort_by_cached_key(|it| yields(tally, member, it.id) == 0);
        Ok([approved, early, spare].concat())
    }
}

/// Returns the stacked proposals of a slot's ref whose reviews wait for a check, lower ones first.
fn tested_in_stacks(tally: &Tally, slot: &Slot) -> Vec<ProposalReport> {
    waiting_in_stacks(tally, |it| it.slot.subject == slot.subject)
        .into_iter()
        .filter(|it| is_tested_in_stack(tally, it.id))
        .filter_map(|it| tally.report(it.id))
        .collect()
}

pub(super) fn is_worth_a_run(tally: &Tally, member: &MemberName, id: EntryId) -> bool {
    // The other checks of the very version that has failed still tell its author something.
    let has_failed_before = tally
        .version_that_cannot_pass(id)
        .is_some_and(|it| it != id);
    let is_split = !tally.parts(id).is_empty() && is_set_apart(tally, member, id);
    let is_closed = is_closed_now(tally, id) || closed_by(tally, id).is_some();
    !has_failed_before && !is_split && !is_closed
}

fn gets_early_test(tally: &Tally, id: EntryId) -> bool {
    let is_tested = tally
        .versions(id)
        .any(|other| other != id && !tally.check_results(other).is_empty());
    let is_about_to_land = tally.relies_on_trust(id) && tally.is_reviewed(id);
    is_about_to_land || (!is_tested && !follows_unapproved_changes(tally, id))
}
