//! Finds where a head stands, and posts its commit status.

use git_quorum_forge::{CheckState, MergeMethod, Status, text};

use super::checks::{self, Ci};
use super::input::{HeadFacts, Input};
use super::plan::{Action, Planning};
use super::{live, untrusted};
use crate::charter::MemberName;
use crate::client::changes::notices::needs_person;
use crate::consensus::{ProposalReport, State};
use crate::id::EntryId;
use crate::ledger::Verdict;
use crate::service::forge::requests::settings::STATUS;
use crate::service::forge::requests::view::SeenRequest;
use crate::service::state::request::{HeadState, OpenRequest};

/// Returns where a live proposal stands while it is not green.
pub(super) fn of_undecided(input: &Input<'_>, report: &ProposalReport, ci: &Ci) -> HeadState {
    let tally = input.tally;
    let id = report.id;
    let mut objectors = live::rejecting_owners(input, id);
    // An owner who rejects the change has acted, whatever the panel has asked of her.
    let has_owner_rejected = !objectors.is_empty();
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
    if !has_owner_rejected && let Some(reason) = needs_person(tally, id) {
        HeadState::NeedsOwner { reason }
    } else if !objectors.is_empty() {
        let by = objectors.into_iter().collect();
        HeadState::Rejected { by }
    } else if let Ci::Pending(names) = ci
        && tally.is_reviewed(id)
    {
        HeadState::WaitsForCi {
            names: names.clone(),
        }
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
    let merged = input.history.merged_onto(report.id, input.value);
    HeadState::Cleared {
        by: approvers(input, report),
        // This only changes the text, so a failed merge must not hold the status back.
        has_conflict: matches!(merged, Ok(None)),
    }
}

/// Returns the members whose present approvals came before a tip of the panel's voters.
///
/// GitHub takes 1000 statuses for a commit. A member that keeps changing its review leaves this
/// list once, so it cannot use them up while the head is green.
fn approvers(input: &Input<'_>, report: &ProposalReport) -> Vec<MemberName> {
    let dag = input.tally.dag();
    let mut tips = input.tally.tips_for(report.id);
    tips.retain(|tip| input.voters.contains(tip.member));
    let mut members = Vec::new();
    for opinion in &report.opinions {
        if opinion.verdict == Verdict::Approve
            && let Some(review) = dag.find(opinion.entry)
            && (tips.is_empty() || tips.iter().any(|tip| dag.reaches(review, tip.place.entry)))
        {
            members.push(opinion.member.clone());
        }
    }
    members
}

/// Notes a request's state. If several requests have one head, it is green only if all are.
///
/// A request that waits for the label does not count then, because anybody can open one.
pub(super) fn set(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    mut proposals: Vec<EntryId>,
    state: HeadState,
) {
    proposals.retain(|id| planning.plan.live.contains_key(id));
    // Agents read `next`, and any stranger can choose the title of a request from a fork.
    let title = if seen.request.is_fork && proposals.is_empty() {
        "From a fork".to_owned()
    } else {
        untrusted::title(&seen.request.title)
    };
    planning.plan.open.push(OpenRequest {
        number: seen.request.number,
        title,
        branch: seen.request.target.clone(),
        proposals,
        state: state.clone(),
    });
    let rank = |it: &HeadState| (*it == HeadState::NeedsLabel, it.clone());
    let known = planning.states.entry(seen.head).or_insert(state.clone());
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
        let wanted = commit_status(state, input.period.name.short());
        let is_shown = ci.status.as_ref().is_some_and(|shown| {
            shown.state == wanted.state && shown.description == wanted.description
        });
        if !is_shown {
            actions.push(Action::SetStatus(*head, wanted));
        }
    }
    planning.plan.actions.splice(..0, actions);
}

fn commit_status(head: &HeadState, branch: &str) -> Status {
    let state = match head {
        HeadState::Cleared { .. } => CheckState::Success,
        HeadState::Over
        | HeadState::Malformed
        | HeadState::Rejected { .. }
        | HeadState::CheckFailed { .. }
        | HeadState::NeedsRebase => CheckState::Failure,
        HeadState::Unknown
        | HeadState::NothingToMerge
        | HeadState::NeedsLabel
        | HeadState::NeedsUpdate
        | HeadState::Deciding
        | HeadState::WaitsForCi { .. }
        | HeadState::NeedsOwner { .. } => CheckState::Pending,
    };
    let url = match head {
        HeadState::CheckFailed { link, .. } => link.clone(),
        _ => None,
    };
    Status {
        context: STATUS.to_owned(),
        state,
        description: text::status_description(&head.sentence(branch)),
        url,
    }
}
