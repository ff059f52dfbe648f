//! What follows a merge: receipts, revocations and follow-ups
//! (`ledger-spec/pull-requests.md`, "After a merge").

use super::cause::Cause;
use super::input::Input;
use super::plan::{CheckedHead, LiveProposal, Planning};
use super::{checks, intake, live, review, revoking};
use crate::client::Result;
use crate::id::{EntryId, Oid};
use crate::ledger::Receipt;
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
    planning.merged.extend(proposals);
    let planned_before = planned_statements(planning);
    let mut receipts = Vec::new();
    for id in proposals
        .iter()
        .copied()
        .filter(|id| !tally.is_follow_up(*id))
    {
        let tips = tally.tips_for(id);
        if !tips.is_empty()
            && input.history.position(after).is_some()
            && let Some(before) = input.history.before_merge(id, after)?
        {
            let receipt = Receipt {
                after,
                before,
                proposal: id,
            };
            sign_receipt(planning, receipt);
            receipts.push(receipt);
        }
        // The revocation comes last, because tools forget a proposal that is revoked.
        if tally.are_from_more_than_f(tips) {
            revoking::sign_at(planning, id, after, Cause::Merged);
        } else {
            revoking::end(planning, id, Cause::Merged);
        }
    }
    if planned_statements(planning) > planned_before {
        planning.plan.requests.insert(seen.request.number);
    }
    receipts.retain(|receipt| input.history.needs_follow_up(receipt));
    advance_follow_ups(planning, (seen, proposals), &receipts)
}

fn planned_statements(planning: &Planning<'_>) -> usize {
    planning.plan.statements.values().map(Vec::len).sum()
}

fn sign_receipt(planning: &mut Planning<'_>, receipt: Receipt) {
    let input = planning.input;
    let mut equal = input.tally.receipts_for(receipt.proposal);
    equal.retain(|it| *it.statement == receipt);
    if input.tally.are_from_least_quorum(equal.iter().copied()) {
        return;
    }
    for voter in input.voters {
        if equal.iter().all(|it| it.member != voter) {
            planning.sign(voter, receipt);
        }
    }
}

/// Proposes what the forge has really merged, if one of `receipts` says that it differs.
fn advance_follow_ups(
    planning: &mut Planning<'_>,
    (seen, proposals): (&SeenRequest, &[EntryId]),
    receipts: &[Receipt],
) -> Result<()> {
    let input = planning.input;
    let mut has_own = false;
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
            Err(error) => planning.fail(seen, error),
        }
        has_own |= input.is_own(id);
    }
    if !has_own && let Some(receipt) = receipts.last() {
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
    let Some(report) = input.tally.report_on_head(id, head) else {
        return;
    };
    let live = LiveProposal {
        checked: CheckedHead {
            head,
            base: receipt.before,
        },
        is_from_fork: seen.request.is_fork,
    };
    planning.plan.live.insert(id, live);
    checks::advance_follow_up(planning, seen, &report, receipt.after);
    review::ask_owner_again(planning, &report);
    if live::is_ready(input, &report) {
        planning.plan.ready.insert(id);
    }
}
