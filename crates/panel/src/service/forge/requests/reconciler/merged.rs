//! What follows a merge: receipts, revocations and follow-ups
//! (`ledger-spec/pull-requests.md`, "After a merge").

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Receipt;
use git_quorum_team::Result;

use super::cause::Cause;
use super::input::Input;
use super::machines::waiting;
use super::plan::{CheckedHead, LiveProposal, Planning};
use super::{checks, intake, live, receipts, revoking};
use crate::service::forge::requests::view::SeenRequest;

/// Records the merge of a request that left the branch at `after`.
pub(super) fn advance(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    proposals: &[EntryId],
    after: Oid,
) -> Result<()> {
    let input = planning.input;
    let tally = input.tally;
    let mut differing = Vec::new();
    for id in proposals
        .iter()
        .copied()
        .filter(|id| !tally.is_follow_up(*id))
    {
        let found = receipts::of_reported(input, seen, id, after)?;
        if let Some(receipt) = found {
            receipts::sign(planning, seen, receipt);
            if input.history.needs_follow_up(&receipt) {
                differing.push(receipt);
            }
        }
        // The revocation comes last, because tools forget a proposal that is revoked.
        revoking::end_merged(planning, seen, id, found.map_or(after, |it| it.after));
    }
    advance_follow_ups(planning, (seen, proposals), &differing)
}

/// Proposes what the forge has really merged, if one of `receipts` says that it differs.
fn advance_follow_ups(
    planning: &mut Planning<'_>,
    (seen, proposals): (&SeenRequest, &[EntryId]),
    receipts: &[Receipt],
) -> Result<()> {
    let input = planning.input;
    let mut has_follow_up = false;
    let mut last = None;
    for id in proposals
        .iter()
        .copied()
        .filter(|id| input.tally.is_follow_up(*id))
    {
        if input.is_own(id) {
            last = Some(id);
        }
        match confirmed(input, (seen, proposals), receipts, id) {
            Ok(Some(receipt)) => advance_confirmed(planning, seen, id, receipt),
            Ok(None) => {
                revoking::end(planning, id, Cause::Outdated);
                continue;
            }
            Err(error) => {
                planning.fail(seen, error);
                if input.is_by_peer(id) {
                    continue;
                }
            }
        }
        has_follow_up |= planning.relies_on(id);
    }
    if !has_follow_up && let Some(receipt) = receipts.last() {
        let content = (receipt.before, input.history.tree_of(receipt.after)?);
        intake::add_proposal(planning, seen, content, last, Some(*receipt))?;
    }
    Ok(())
}

/// Returns the receipt of a follow-up that is confirmed and still needed.
fn confirmed(
    input: &Input<'_>,
    (seen, proposals): (&SeenRequest, &[EntryId]),
    receipts: &[Receipt],
    id: EntryId,
) -> Result<Option<Receipt>> {
    let own_receipts = input.tally.receipts_in(id);
    let (Some(change), [receipt]) = (input.tally.ref_change(id), own_receipts.as_slice()) else {
        return Ok(None);
    };
    let Some(to) = change.to else {
        return Ok(None);
    };
    let is_confirmed = receipts.contains(receipt)
        && live::cause_by_claims(input, (seen, proposals), id).is_none()
        && change.from == Some(receipt.before)
        && input.history.matches(id)?
        && input.history.tree_of(to)? == input.history.tree_of(receipt.after)?;
    Ok(is_confirmed.then_some(**receipt))
}

fn advance_confirmed(
    planning: &mut Planning<'_>,
    seen: &SeenRequest,
    id: EntryId,
    receipt: Receipt,
) {
    let input = planning.input;
    let Some(head) = input.tally.ref_change(id).and_then(|it| it.to) else {
        return;
    };
    let Some(report) = input.believed_report(id, head) else {
        return;
    };
    let live = LiveProposal {
        checked: CheckedHead {
            head,
            base: receipt.before,
        },
        is_from_fork: seen.request.is_fork,
        has_failed_ci: false,
        is_verdict_owed: input.owes_verdict(id),
    };
    planning.plan.live.insert(id, live);
    let ci = checks::advance_follow_up(planning, seen, &report, receipt.after);
    live::ask_owner_again(planning, &report);
    let verdicts = waiting::for_verdicts(planning, id);
    if live::is_ready(input, &report) && ci.is_satisfied() && verdicts.are_settled() {
        waiting::go_on(planning, id, &verdicts);
        planning.plan.ready.insert(id);
    }
}
