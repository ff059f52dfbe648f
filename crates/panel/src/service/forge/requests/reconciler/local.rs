//! Local changes: the panel opens a request for each one that its reviewers approve.

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::limits;
use git_quorum_forge::{NewRequest, text};
use git_quorum_team::Result;

use super::cause::Cause;
use super::input::HeadFacts;
use super::live::{self, Liveness};
use super::machines::waiting;
use super::plan::{Action, CheckedHead, LiveProposal, Planning};
use super::{checks, untrusted};
use crate::service::forge::requests::view::{OWN_BRANCH, SeenRequest};

/// Takes the local changes without an open request a step further, and deletes their old branches.
pub(super) fn advance_all(planning: &mut Planning<'_>) {
    let input = planning.input;
    for id in input.unfinished().filter(|id| input.is_local_change(*id)) {
        if input.request_of_local_change(id).is_none() {
            if let Err(error) = advance_without_request(planning, id) {
                planning.plan.errors.push(error);
            }
        } else if matches!(
            planning.ended.get(&id),
            Some(Cause::Closed | Cause::Retargeted)
        ) && live::cause_in_ledger(input, id).is_none()
        {
            planning.leave_to_owner(id, "somebody has closed or retargeted its pull request");
        }
    }
    for id in input.view.own_branches.iter().copied() {
        let branch = format!("{OWN_BRANCH}{id}");
        // A forge closes the requests from and for a branch that is deleted.
        let mut open = input.view.requests.values().filter(|it| it.is_open());
        let is_used = open.any(|it| it.request.branch == branch || it.request.target == branch);
        if input.is_local_change(id) && !input.tally.is_unfinished(id) && !is_used {
            planning.plan.actions.push(Action::DeleteBranch(branch));
        }
    }
}

fn advance_without_request(planning: &mut Planning<'_>, id: EntryId) -> Result<()> {
    let input = planning.input;
    let Some(change) = input.tally.ref_change(id) else {
        return Ok(());
    };
    let (Some(base), Some(head)) = (change.from, change.to) else {
        return Ok(());
    };
    if live::cause_in_ledger(input, id).is_some() || !input.history.matches(id)? {
        return Ok(());
    }
    if live::start_of(input, id).is_none() {
        if base != input.value {
            let branch = input.period.name.short();
            planning.leave_to_owner(id, &format!("its author must update it from {branch}"));
        }
        return Ok(());
    }
    let live = LiveProposal {
        checked: CheckedHead { head, base },
        is_from_fork: false,
        has_failed_ci: false,
        is_verdict_owed: input.owes_verdict(id),
    };
    planning.plan.live.insert(id, live);
    // A pushed branch runs with the repository's secrets, so the approvals come first.
    let verdicts = waiting::for_verdicts(planning, id);
    let report = input.believed_report(id, head);
    if verdicts.are_settled()
        && report.is_some_and(|it| input.is_reviewed(&it) && checks::have_others_passed(&it))
    {
        let description = text::block(&change.text, limits::TEXT_BYTES);
        let request = NewRequest {
            title: text::title(&change.title, limits::TITLE_BYTES),
            body: format!(
                "Reviewed by git-quorum as `{}`.\n\n{description}",
                id.short()
            ),
            branch: format!("{OWN_BRANCH}{id}"),
            target: input.period.name.short().to_owned(),
        };
        planning.plan.actions.push(Action::Open(head, request));
    }
    Ok(())
}

/// Records in the ledger that a local change has this request.
pub(super) fn bind(planning: &mut Planning<'_>, seen: &SeenRequest, id: EntryId) {
    let input = planning.input;
    if input.is_local_change(id) && input.bound_request(id).is_none() {
        match untrusted::request(&seen.request, Some(id)) {
            Ok(request) => planning.sign(input.proposer, request),
            Err(error) => planning.plan.errors.push(error),
        }
    }
}

/// Closes the request of a local change that is over. Returns `false` for any other request, and if
/// somebody has pushed another change to its branch.
pub(super) fn close_if_over(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    facts: &HeadFacts,
) -> Result<bool> {
    let input = planning.input;
    let Some(id) = input.local_change_of(seen) else {
        return Ok(false);
    };
    let is_revised = live::fit(input, facts, id)? == Liveness::Ended(Cause::Revised);
    if !is_revised {
        planning
            .plan
            .actions
            .push(Action::Close(seen.request.number));
    }
    Ok(!is_revised)
}
