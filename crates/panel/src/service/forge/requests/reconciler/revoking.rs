//! Ends proposals: withdrawals and revocations (`ledger-spec/pull-requests.md`, "Revoking").

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Revoke, Withdraw};
use git_quorum_forge::{CheckState, Status};
use git_quorum_repository::store::supported_heads;

use super::cause::Cause;
use super::input::Input;
use super::live;
use super::machines::{speaker, waiting};
use super::plan::{Action, Planning};
use crate::service::forge::requests::settings::STATUS;
use crate::service::forge::requests::view::{Intent, SeenRequest};
use crate::service::state::request::HeadState;

/// Notes that a proposal is no longer live, and withdraws it if it is the panel's.
pub(super) fn end(planning: &mut Planning<'_>, id: EntryId, cause: Cause) {
    let input = planning.input;
    if !input.tally.is_unfinished(id) || planning.merged.contains_key(&id) {
        return;
    }
    planning.ended.insert(id, cause);
    planning.given_up.insert(id);
    if input.is_own(id) && !input.tally.is_withdrawn(id) {
        planning.sign(input.proposer, Withdraw { proposal: id });
    }
}

/// Notes that a proposal must back nothing after the merge that ends at a commit.
pub(super) fn end_merged(planning: &mut Planning<'_>, seen: &SeenRequest, id: EntryId, after: Oid) {
    let input = planning.input;
    if !input.tally.are_from_more_than_f(input.tally.tips_for(id)) {
        end(planning, id, Cause::Merged);
    } else if input.tally.is_unfinished(id) {
        planning.merged.insert(id, after);
    } else {
        // The voters may have revoked it at a later commit, before they learnt of the merge.
        for (voter, revocation) in revocations(input, id, after, Cause::Merged) {
            planning.sign(voter, revocation);
            planning.plan.requests.insert(seen.request.number);
        }
    }
}

/// Revokes a proposal that has tips and is no longer ready: first the status, then a fetch, and then
/// the statement. Works without the forge's API if the ledger shows the cause.
pub(super) fn advance(planning: &mut Planning<'_>, id: EntryId) {
    let input = planning.input;
    let needs_revocation = input.tally.are_from_more_than_f(input.tally.tips_for(id))
        || (planning.given_up.contains(&id) && has_lost_proposer(input, id));
    if !needs_revocation || planning.plan.intents.contains(&Intent::Receipt(id)) {
        return;
    }
    let merge = planning.merged.get(&id).copied();
    let on_forge = match merge {
        Some(_) => Some(Cause::Merged),
        None => planning.ended.get(&id).copied(),
    };
    let Some(cause) = on_forge.or_else(|| cause_in_ledger(input, id)) else {
        return;
    };
    let due = revocations(input, id, merge.unwrap_or(input.value), cause);
    if due.is_empty() {
        return;
    }
    let mut heads = supported_heads(input.tally, id);
    // Such a head has nothing left to merge, and its status shows in the history of the branch.
    heads.retain(|head| !input.is_in_branch(*head));
    let needs_visit = merge.is_none() || !heads.is_empty();
    // Whoever reads the new status may verify the merge at once.
    if needs_visit && planning.has_planned_receipt(id) {
        return;
    }
    if !needs_visit || planning.is_prepared(Intent::Revoke(id)) {
        for (voter, revocation) in due {
            planning.sign(voter, revocation);
        }
        return;
    }
    // This machine may only be behind. The revocation takes a machine that has signed a tip anyway.
    if !speaker::speaks(input) && !input.has_own_tip(id) {
        return;
    }
    for head in heads {
        // Another proposal may have cleared the same head.
        if !planning.state_of(head).is_some_and(HeadState::is_green) {
            planning
                .plan
                .actions
                .push(Action::ReplaceGreen(head, status_after(cause)));
        }
    }
}

/// Returns whether the machine that could withdraw a proposal is absent or removed.
fn has_lost_proposer(input: &Input<'_>, id: EntryId) -> bool {
    let machine = input.proposer_of(id).and_then(|it| input.peer_with(it));
    input.is_by_peer(id) && machine.is_none_or(|it| waiting::is_absent(input, it))
}

/// Returns the status that replaces a green one. A merged request must not look broken.
fn status_after(cause: Cause) -> Status {
    let (state, description) = match cause {
        Cause::Merged => (
            CheckState::Pending,
            "Cleared and merged. Merging this commit again needs a new review.".to_owned(),
        ),
        _ => (
            CheckState::Failure,
            format!("No longer cleared. {}", cause.text()),
        ),
    };
    Status {
        context: STATUS.to_owned(),
        state,
        description,
        url: None,
    }
}

fn cause_in_ledger(input: &Input<'_>, id: EntryId) -> Option<Cause> {
    if let Some(cause) = live::cause_in_ledger(input, id) {
        return Some(cause);
    }
    let is_opposed = !input.tally.is_reviewed(id) || live::awaits_owners_answer(input, id);
    is_opposed.then_some(Cause::Objection)
}

/// Returns the revocations at a commit that would add something, with their voters.
fn revocations<'a>(
    input: &Input<'a>,
    proposal: EntryId,
    commit: Oid,
    cause: Cause,
) -> Vec<(&'a MemberName, Revoke)> {
    let tally = input.tally;
    let position = input.history.position(commit);
    let mut earlier = tally.revocations(proposal);
    earlier.retain(|it| {
        let named = it.statement.commit;
        // A commit without a position is never too late.
        named == commit || input.history.position(named) < position
    });
    if tally.are_from_least_quorum(earlier.iter().copied()) {
        return Vec::new();
    }
    earlier.retain(|it| it.charter == tally.charter_in_force());
    let revocation = Revoke {
        commit,
        proposal,
        text: cause.text().to_owned(),
        veto: false,
    };
    let voters = input.voters.iter();
    voters
        .filter(|voter| earlier.iter().all(|it| it.member != *voter))
        .map(|voter| (voter, revocation.clone()))
        .collect()
}
