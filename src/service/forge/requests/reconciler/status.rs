//! Finds where a head stands, and posts its commit status.

use git_quorum_forge::MergeMethod;

use super::checks::{self, Ci};
use super::input::{HeadFacts, Input};
use super::live;
use super::plan::{Action, Planning};
use super::state::{CONFLICTS, HeadState};
use crate::client::changes::notices::needs_person;
use crate::consensus::{ProposalReport, State};
use crate::id::Oid;
use crate::ledger::Verdict;

/// Returns where a live proposal stands while it is not green.
pub(super) fn of_undecided(input: &Input<'_>, report: &ProposalReport, ci: &Ci) -> HeadState {
    let tally = input.tally;
    let id = report.id;
    let mut objectors = live::rejecting_owners(input, id);
    for objection in tally.objections(id) {
        if objection.is_about_this_change {
            objectors.insert(objection.member);
        }
    }
    if objectors.is_empty() && report.state == State::Rejected {
        let rejections = report
            .opinions
            .iter()
            .filter(|it| it.verdict == Verdict::Reject);
        objectors.extend(rejections.map(|it| it.member.clone()));
    }
    if let Ci::Failed { name, link } = ci {
        let name = name.clone();
        let link = link.clone();
        return HeadState::CheckFailed { name, link };
    }
    if let Some(name) = checks::failed_check(report) {
        let name = name.to_owned();
        return HeadState::CheckFailed { name, link: None };
    }
    if let Some(why) = needs_person(tally, id) {
        HeadState::NeedsOwner(why)
    } else if !objectors.is_empty() {
        let by = objectors.into_iter().collect();
        HeadState::Rejected { by }
    } else if let Ci::Pending(names) = ci
        && tally.is_reviewed(id)
    {
        HeadState::WaitsForCi(names.clone())
    } else {
        HeadState::Deciding
    }
}

/// Returns where a clearance stands that has good tips from a quorum.
pub(super) fn of_cleared(
    input: &Input<'_>,
    report: &ProposalReport,
    facts: &HeadFacts,
) -> HeadState {
    if facts.brings_merge && input.view.merge_methods == [MergeMethod::FastForward] {
        return HeadState::NeedsRebase;
    }
    let approvals = report
        .opinions
        .iter()
        .filter(|it| it.verdict == Verdict::Approve);
    let merged = input.history.merged_onto(report.id, input.value);
    HeadState::Cleared {
        by: approvals.map(|it| it.member.clone()).collect(),
        // This only changes the text, so a failed merge must not hold the status back.
        has_conflict: matches!(merged, Ok(None)),
    }
}

/// Notes where a head stands. If several requests have one head, it is green only if all are.
///
/// A request that waits for the label does not count then, because anybody can open one.
pub(super) fn set(planning: &mut Planning<'_>, head: Oid, state: HeadState) {
    let rank = |it: &HeadState| (*it == HeadState::NeedsLabel, it.clone());
    let known = planning.states.entry(head).or_insert(state.clone());
    if rank(&state) < rank(known) {
        *known = state;
    }
}

/// Plans each status that the forge does not show. Statuses come before all other actions.
pub(super) fn post_all(planning: &mut Planning<'_>) {
    let input = planning.input;
    let mut actions = Vec::new();
    for (head, state) in &planning.states {
        let Some(ci) = input.view.ci.get(head) else {
            continue;
        };
        let wanted = state.status(input.period.name.short());
        let is_shown = ci.status.as_ref().is_some_and(|shown| {
            // GitHub takes 1000 statuses for a commit. A voter that keeps changing its review must
            // not use them up while the head is green.
            let says_the_same = if state.is_green() {
                shown.description.contains(CONFLICTS) == wanted.description.contains(CONFLICTS)
            } else {
                shown.description == wanted.description
            };
            shown.state == wanted.state && says_the_same
        });
        if !is_shown {
            actions.push(Action::SetStatus(*head, wanted));
        }
    }
    planning.plan.actions.splice(..0, actions);
}
