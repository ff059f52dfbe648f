//! Finds where a proposal was merged, and signs its receipt
//! (`ledger-spec/pull-requests.md`, "After a merge").

use std::cmp::Reverse;
use std::collections::BTreeSet;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Receipt;
use git_quorum_team::Result;

use super::input::Input;
use super::plan::Planning;
use crate::service::forge::requests::view::SeenRequest;

/// How many of the newest gaps are searched. Each can cost one merge for each clearance.
const GAPS: usize = 64;

/// Returns the receipt for a proposal whose request the forge reports as merged at a commit.
///
/// After a merge with Git, that commit is only the forge's guess.
pub(super) fn of_reported(
    input: &Input<'_>,
    seen: &SeenRequest,
    id: EntryId,
    after: Oid,
) -> Result<Option<Receipt>> {
    if input.tally.tips_for(id).is_empty() {
        return Ok(None);
    }
    if let Some(receipt) = backing(input, id, after)? {
        return Ok(Some(receipt));
    }
    match search(input, seen, id)? {
        None => ending_at(input, id, after),
        found => Ok(found),
    }
}

/// Searches the branch for the merge of a clearance, whatever the forge says about its request.
pub(super) fn search(
    input: &Input<'_>,
    seen: &SeenRequest,
    id: EntryId,
) -> Result<Option<Receipt>> {
    if !input.tally.is_decided(id) {
        return Ok(None);
    }
    let mut found = Vec::new();
    for after in possible_ends(input, seen) {
        if let Some(receipt) = backing(input, id, after)? {
            found.push(receipt);
        }
    }
    let position = |commit| input.history.position(commit);
    Ok(found
        .into_iter()
        .min_by_key(|it| (position(it.before), Reverse(position(it.after)))))
}

/// Returns the commits at which the merge of a request may end.
fn possible_ends(input: &Input<'_>, seen: &SeenRequest) -> BTreeSet<Oid> {
    let history = input.history;
    let mut of_others = BTreeSet::new();
    for (number, other) in &input.view.requests {
        if *number != seen.request.number {
            of_others.extend(other.merge_commit());
        }
    }
    let mut ends = BTreeSet::from_iter(history.newest_gaps(GAPS + of_others.len()));
    // The first receipt closes the gap, while other voters have yet to sign.
    for id in input.proposals_of(seen) {
        if let Some(position) = history.merged_at(id) {
            let receipts = input.tally.receipts_for(id);
            let named = receipts.iter().map(|it| it.statement.after);
            ends.extend(named.filter(|it| history.position(*it) == Some(position)));
        }
    }
    &ends - &of_others
}

fn ending_at(input: &Input<'_>, proposal: EntryId, after: Oid) -> Result<Option<Receipt>> {
    if input.history.position(after).is_none() {
        return Ok(None);
    }
    let Some(mut before) = input.history.before_merge(proposal, after)? else {
        return Ok(None);
    };
    // A stacked request has the commits of the one below it, which may have its own merge.
    let position = |commit| input.history.position(commit);
    for other in input.view.requests.values() {
        if let Some(merge) = other.merge_commit()
            && position(before) < position(merge)
            && position(merge) < position(after)
        {
            let proposals = input.proposals_of(other);
            if !proposals.contains(&proposal)
                && proposals.iter().any(|id| was_cleared_at(input, *id, merge))
            {
                before = merge;
            }
        }
    }
    Ok(Some(Receipt {
        after,
        before,
        proposal,
    }))
}

/// Returns the receipt that ends at a commit, if it is exact and the proposal was cleared then.
fn backing(input: &Input<'_>, id: EntryId, after: Oid) -> Result<Option<Receipt>> {
    let history = input.history;
    if was_cleared_at(input, id, after)
        && let Some(receipt) = ending_at(input, id, after)?
        && history.merged_onto(id, receipt.before)? == Some(history.tree_of(after)?)
    {
        return Ok(Some(receipt));
    }
    Ok(None)
}

/// Returns whether a proposal had its tips, and was not revoked, when the branch moved to a commit.
fn was_cleared_at(input: &Input<'_>, id: EntryId, commit: Oid) -> bool {
    let tally = input.tally;
    let is_earlier = |named| input.history.position(named) < input.history.position(commit);
    let mut tips = tally.tips_for(id);
    tips.retain(|it| is_earlier(it.statement.commit));
    let mut revocations = tally.revocations(id);
    revocations.retain(|it| is_earlier(it.statement.commit));
    tally.are_from_quorum(tips) && !tally.are_from_least_quorum(revocations)
}

/// Has each voter sign a receipt, unless a least quorum has.
pub(super) fn sign(planning: &mut Planning<'_>, seen: &SeenRequest, receipt: Receipt) {
    let input = planning.input;
    let mut equal = input.tally.receipts_for(receipt.proposal);
    equal.retain(|it| *it.statement == receipt);
    if input.tally.are_from_least_quorum(equal.iter().copied()) {
        return;
    }
    for voter in input.voters {
        if equal.iter().all(|it| it.member != voter) {
            planning.sign(voter, receipt);
            planning.plan.requests.insert(seen.request.number);
        }
    }
}
