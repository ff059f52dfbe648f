//! Ends proposals: withdrawals and revocations (`ledger-spec/pull-requests.md`, "Revoking").

use std::collections::BTreeMap;

use git_quorum_forge::{CheckState, Status};

use super::cause::Cause;
use super::input::Input;
use super::live;
use super::plan::{Action, Planning};
use crate::charter::MemberName;
use crate::id::{EntryId, Oid};
use crate::ledger::{Revoke, Withdraw};
use crate::service::forge::requests::settings::STATUS;
use crate::service::forge::requests::view::Intent;
use crate::service::state::request::HeadState;

/// Notes that a proposal is no longer live, and withdraws it if it is the panel's.
pub(super) fn end(planning: &mut Planning<'_>, id: EntryId, cause: Cause) {
    let input = planning.input;
    if !input.tally.is_unfinished(id) {
        return;
    }
    planning.ended.insert(id, cause);
    if input.is_own(id) && !input.tally.is_withdrawn(id) {
        planning.sign(input.proposer, Withdraw { proposal: id });
    }
}

/// Revokes a proposal that has tips and is no longer ready: first the status, then a fetch, and then
/// the statement. Works without the forge's API if the ledger shows the cause.
pub(super) fn advance(planning: &mut Planning<'_>, id: EntryId) {
    let input = planning.input;
    let tips = input.tally.tips_for(id);
    if planning.merged.contains(&id) || !input.tally.are_from_more_than_f(tips.iter().copied()) {
        return;
    }
    let on_forge = planning.ended.get(&id).copied();
    let Some(cause) = on_forge.or_else(|| cause_in_ledger(input, id)) else {
        return;
    };
    if revocations(input, id, input.value, cause).is_empty() {
        return;
    }
    if planning.is_prepared(Intent::Revoke(id)) {
        sign_at(planning, id, input.value, cause);
        return;
    }
    let mut by_head: BTreeMap<Oid, Vec<_>> = BTreeMap::new();
    for tip in tips {
        if let Some(head) = &tip.statement.head {
            by_head.entry(head.commit).or_default().push(tip);
        }
    }
    // A faulty voter's tips can name any commit, and never made it green.
    by_head.retain(|_, tips| input.tally.are_from_more_than_f(tips.iter().copied()));
    for head in by_head.into_keys() {
        // Another proposal may have cleared the same head.
        if !planning.states.get(&head).is_some_and(HeadState::is_green) {
            let status = Status {
                context: STATUS.to_owned(),
                state: CheckState::Failure,
                description: format!("No longer cleared. {}", cause.text()),
                url: None,
            };
            planning
                .plan
                .actions
                .push(Action::ReplaceGreen(head, status));
        }
    }
}

fn cause_in_ledger(input: &Input<'_>, id: EntryId) -> Option<Cause> {
    if let Some(cause) = live::cause_in_ledger(input, id) {
        return Some(cause);
    }
    let is_opposed = !input.tally.is_reviewed(id) || live::awaits_owners_answer(input, id);
    is_opposed.then_some(Cause::Objection)
}

/// Has the voters revoke a proposal for all merges after a commit.
pub(super) fn sign_at(planning: &mut Planning<'_>, id: EntryId, commit: Oid, cause: Cause) {
    for (voter, revocation) in revocations(planning.input, id, commit, cause) {
        planning.sign(voter, revocation);
    }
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
