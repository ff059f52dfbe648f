//! Finds where a head stands, and posts its commit status.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{ConditionKind, ProposalReport, State};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_forge::{CheckState, MergeMethod, Status, text};
use git_quorum_team::changes::versions::notices::{is_disputed, needs_person};
use git_quorum_team::changes::versions::request_versions::carried_rejections;

use super::checks::{self, Ci};
use super::input::{HeadFacts, Input};
use super::plan::{Action, LiveVersion, Planning};
use super::{live, untrusted};
use crate::service::forge::requests::settings::{MAINTAINER_REQUIREMENT, STATUS};
use crate::service::forge::requests::view::SeenRequest;
use crate::service::state::request::{CiHold, Decision, HeadState, OpenRequest, UnprovableMerge};

/// Returns where a live proposal stands while it is not green.
pub(super) fn of_undecided(input: &Input<'_>, version: &LiveVersion<'_>) -> HeadState {
    let LiveVersion { report, ci, .. } = version;
    let maintainers = version.maintainers.as_ref();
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
    let carried = carried_rejections(tally, id).into_iter();
    let members = carried.map(|it| it.entry.member.clone());
    objectors.extend(members.filter(|it| input.voters.contains(it)));
    objectors.extend(version.held_for.iter().cloned());
    if objectors.is_empty() && report.state == State::Rejected {
        let rejections = report
            .opinions
            .iter()
            .filter(|it| it.verdict == Verdict::Reject);
        objectors.extend(rejections.map(|it| it.member.clone()));
    }
    if let Ci::Failed { name, link, .. } = ci {
        let name = name.clone();
        let link = link.clone();
        return HeadState::CheckFailed { name, link };
    }
    if let Some(name) = checks::failed_check(report) {
        let name = name.to_owned();
        return HeadState::CheckFailed { name, link: None };
    }
    if !has_owner_rejected && let Some(reason) = need_of_person(input, version, &objectors) {
        match pending_decision(input, report, ci, &objectors) {
            Some(decision) if maintainers.is_some_and(|it| it.can_make(decision)) => {
                HeadState::NeedsMaintainer { decision }
            }
            _ => HeadState::NeedsOwner { reason },
        }
    } else if !objectors.is_empty() {
        let by = objectors.into_iter().collect();
        HeadState::Rejected { by }
    } else if let Ci::Pending(wait) = ci
        // After a failure, the review waits for the next run.
        && (tally.is_reviewed(id) || wait.hold.is_some() || !checks::can_pass(input, report))
    {
        HeadState::WaitsForCi {
            names: wait.names.join(", "),
            hold: wait.hold,
        }
    } else {
        HeadState::Deciding
    }
}

/// Returns why no program takes a proposal further.
///
/// A notice can outlast its cause, such as a conflict that a rebase has ended. So once a proposal
/// lacks only checks that can run, the present state of CI decides.
fn need_of_person(
    input: &Input<'_>,
    version: &LiveVersion<'_>,
    objectors: &BTreeSet<MemberName>,
) -> Option<String> {
    let report = &version.report;
    let lacks_only_runs = objectors.is_empty()
        && input.is_reviewed(report)
        && !live::awaits_owners_answer(input, report.id)
        && (!version.is_from_fork || checks::have_others_passed(report));
    if !lacks_only_runs {
        return needs_person(input.tally, report.id).or_else(|| unspoken_need(input, version));
    }
    match &version.ci {
        Ci::Pending(wait) if wait.hold != Some(CiHold::NeedsWriter) => {
            Some(format!("{}: {}", input.proposer, wait.overdue.as_ref()?))
        }
        _ => None,
    }
}

/// Returns why a proposal needs a person although no notice says so, because of another machine.
fn unspoken_need(input: &Input<'_>, version: &LiveVersion<'_>) -> Option<String> {
    let id = version.report.id;
    let maintainers = version.maintainers.as_ref()?;
    let mut held = maintainers
        .rejections
        .iter()
        .filter(|it| version.held_for.contains(&it.entry.member));
    let why = if held.any(|it| is_disputed(input.tally, id, it.entry.id)) {
        "the author disputes a finding".to_owned()
    } else if let Some(member) = version
        .held_for
        .intersection(&maintainers.earlier_objectors)
        .next()
    {
        format!("{member} has rejected an earlier version, and has not reviewed this one")
    } else if input.tally.is_reviewed(id) && !input.is_reviewed(&version.report) {
        "a person must approve it".to_owned()
    } else {
        return None;
    };
    Some(format!("{}: {why}", input.proposer))
}

/// Returns what a proposal that needs a person waits for. `None` if that takes an owner's key.
fn pending_decision(
    input: &Input<'_>,
    report: &ProposalReport,
    ci: &Ci,
    objectors: &BTreeSet<MemberName>,
) -> Option<Decision> {
    if live::awaits_owners_answer(input, report.id) {
        return None;
    }
    if !objectors.is_empty() {
        return objectors
            .iter()
            .all(|it| input.answers_to_maintainers(it))
            .then_some(Decision::Findings);
    }
    let lacking = report
        .conditions
        .iter()
        .filter(|it| !it.satisfied && it.kind != ConditionKind::Check);
    let names = Vec::from_iter(lacking.map(|it| it.name.as_ref().map(|name| name.as_str())));
    match names[..] {
        [Some(MAINTAINER_REQUIREMENT)] => Some(Decision::Approval),
        [] if !ci.is_satisfied() && checks::have_others_passed(report) => Some(Decision::Ci),
        _ => None,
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
    let relayed = input.relayed_on(report.id);
    let mut by = approvers(input, report);
    by.retain(|member| relayed.iter().all(|it| it.member != *member));
    HeadState::Cleared {
        by,
        relayed,
        // This only changes the text, so a failed merge must not hold the status back.
        has_conflict: matches!(merged, Ok(None)),
        avoid: input
            .view
            .merge_methods
            .iter()
            .filter_map(|it| unprovable(*it, facts))
            .collect(),
    }
}

pub(super) fn unprovable(method: MergeMethod, facts: &HeadFacts) -> Option<UnprovableMerge> {
    match method {
        MergeMethod::FastForward if facts.brings_merge => Some(UnprovableMerge::FastForward),
        MergeMethod::Rebase if facts.head.authors.is_empty() => Some(UnprovableMerge::Rebase),
        _ => None,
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
    let request = OpenRequest {
        number: seen.request.number,
        title,
        branch: seen.request.target.clone(),
        proposals,
        state,
        not_merged: None,
    };
    let rank = |it: &OpenRequest| (it.state == HeadState::NeedsLabel, it.state.clone());
    if planning
        .heads
        .get(&seen.head)
        .is_none_or(|known| rank(&request) < rank(known))
    {
        planning.heads.insert(seen.head, request.clone());
    }
    planning.plan.open.push(request);
}

/// Plans each status that the forge does not show. Statuses come before all other actions.
pub(super) fn post_all(planning: &mut Planning<'_>) {
    let input = planning.input;
    let mut actions = Vec::new();
    let branch = input.period.name.short();
    for (head, request) in planning.heads.iter().filter(|(_, it)| it.branch == branch) {
        let Some(ci) = input.view.ci.get(head) else {
            continue;
        };
        let mut wanted = commit_status(&request.state, branch);
        let requests = input
            .view
            .requests
            .values()
            .filter(|it| it.head == *head && it.is_open() && input.is_for_branch(it));
        let mut conversations = requests.filter_map(|it| it.conversation.as_ref());
        let conversation = conversations.find(|it| it.any_summary().is_some());
        if let Some(summary) = conversation.and_then(|it| it.any_summary()) {
            wanted.url = Some(summary.url.clone());
        }
        match &ci.status {
            Some(shown)
                if shown.state == wanted.state && shown.description == wanted.description =>
            {
                let link = shown.url.as_deref().unwrap_or_default();
                if shown.url != wanted.url
                    && conversation.is_some_and(|it| !it.summary_links.contains(link))
                {
                    actions.push(Action::LinkStatus(*head, wanted));
                }
            }
            _ => actions.push(Action::SetStatus(*head, wanted)),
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
        | HeadState::Empty
        | HeadState::NeedsMaintainer { .. }
        | HeadState::NeedsLabel
        | HeadState::NeedsUpdate
        | HeadState::NeedsCopy
        | HeadState::Deciding
        | HeadState::WaitsForCi { .. }
        | HeadState::WaitsForMachines { .. }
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
