//! What the ledger alone says about a stacked proposal (`ledger-spec/stacks.md`, section 6).
//!
//! Such a proposal is special only while its lower change is undecided. After that decision, it is
//! like any other change that has lost its slot.

use std::iter::once;

use git_quorum_core::consensus::{
    ConditionKind, Proposal, ProposalReport, State, Tally, is_step_open,
};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::limits::RENEWAL_DISTANCE;
use git_quorum_repository::store::charter_in_force;

use super::model_reviews::is_rejected_by_model;
use crate::approver::approvers;

/// Returns whether a proposal is stacked on a change that no decision brings yet.
pub(crate) fn waits_for_lower(tally: &Tally, id: EntryId) -> bool {
    tally.undecided_below(id).next().is_some()
}

/// Returns whether one change is below another one in a stack.
pub(crate) fn is_below(tally: &Tally, lower: EntryId, upper: EntryId) -> bool {
    let first = tally.first_version(lower);
    tally.changes_below(upper).any(|it| it == first)
}

/// Returns the nearest undecided change below a proposal that is withdrawn or replaced.
pub(crate) fn withdrawn_below(tally: &Tally, id: EntryId) -> Option<EntryId> {
    tally.undecided_below(id).find(|it| tally.is_withdrawn(*it))
}

/// Returns whether a proposal waits for its lower change, and both can still be decided. Does not
/// look at objects.
pub(crate) fn can_follow_lower(tally: &Tally, id: EntryId) -> bool {
    let has_ended = |change| {
        tally.is_withdrawn(change)
            || tally.decisions_since(change) > RENEWAL_DISTANCE
            || tally.is_rejected(tally.charter_in_force(), change)
    };
    if !waits_for_lower(tally, id) || once(id).chain(tally.undecided_below(id)).any(has_ended) {
        return false;
    }
    let lowest = tally.undecided_below(id).last().unwrap_or(id);
    let state = tally.state(tally.current_version(lowest));
    matches!(state, Some(State::Open | State::Approved)) || tally.slot_for_renewal(lowest).is_some()
}

/// Returns whether an objection, a model or a failed check holds up a change below a proposal. Its author
/// will probably revise it, so reviews of the proposal would be lost.
pub(crate) fn is_stopped_below(tally: &Tally, id: EntryId) -> bool {
    tally.undecided_below(id).any(|lower| {
        let objections = tally.objections(lower);
        objections
            .iter()
            .any(|objection| objection.is_about_this_change)
            || is_rejected_by_model(tally, lower)
            || tally.version_that_cannot_pass(lower).is_some()
    })
}

/// Returns whether only checks are missing, for a proposal and for each undecided change below it, and
/// no objection stands. Only such code gets secrets, new addresses and the forge's CI.
pub fn is_approved(tally: &Tally, id: EntryId) -> bool {
    tally.has_all_approvals(id)
}

/// Returns whether a review of a proposal has to wait for an earlier step.
pub(crate) fn has_closed_review(tally: &Tally, report: &ProposalReport) -> bool {
    let Some(charter) = charter_in_force(tally) else {
        return false;
    };
    report.conditions.iter().any(|it| {
        !it.satisfied
            && it.kind != ConditionKind::Check
            && !is_step_open(charter.workflow(), it.name.as_ref(), &report.conditions)
    })
}

/// Returns whether checks are to run on a stacked proposal itself, so that its reviews can begin.
pub(crate) fn is_tested_in_stack(tally: &Tally, id: EntryId) -> bool {
    if !can_follow_lower(tally, id) || is_stopped_below(tally, id) {
        return false;
    }
    let awaits_approver = has_approvers(tally) && !tally.is_reviewed(id);
    awaits_approver
        || tally
            .report(id)
            .is_some_and(|it| has_closed_review(tally, &it))
}

/// Returns whether checks can run on a proposal before its next renewal.
pub(crate) fn is_tested_as_it_is(tally: &Tally, id: EntryId) -> bool {
    tally.state(id) == Some(State::Open) || is_tested_in_stack(tally, id)
}

/// Returns whether the charter has approvers, who read a change after its tests.
pub(crate) fn has_approvers(tally: &Tally) -> bool {
    charter_in_force(tally).is_some_and(|it| !approvers(it).is_empty())
}

/// Returns the wanted proposals that wait for their lower changes, and that a renewal can still reach.
/// Each follows its lower change.
pub(crate) fn waiting_in_stacks(
    tally: &Tally,
    is_wanted: impl Fn(&Proposal) -> bool,
) -> Vec<&Proposal> {
    let mut waiting = Vec::from_iter(tally.unsettled());
    waiting.retain(|it| {
        it.is_stacked()
            && is_wanted(it)
            && tally.decisions_since(it.id) <= RENEWAL_DISTANCE
            && waits_for_lower(tally, it.id)
    });
    waiting.sort_by_cached_key(|it| {
        let down = once(it.id).chain(tally.undecided_below(it.id));
        let mut path = Vec::from_iter(down.map(|change| tally.age(change)));
        path.reverse();
        path
    });
    waiting
}
