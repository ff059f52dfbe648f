//! What the ledger says about one forge proposal: its head, and whether it is cleared, revoked or
//! merged.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Proposal, ProposalReport, Signed, State, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{ForgeStatement, Receipt, Revoke};

use super::inherited::unanswered_by_owners;
use super::proposal_state::ProposalState;
use super::replacements::successor;
use crate::excerpt::{REASON, start_of};

/// Returns the state of a forge proposal. A rejection or a failed check leaves it open, because its
/// request stays open too.
pub fn forge_state(tally: &Tally, proposal: &Proposal) -> ProposalState {
    let id = proposal.id;
    if merge_of(tally, id).is_some() {
        ProposalState::Landed
    } else if tally.is_withdrawn(id) {
        ProposalState::Withdrawn
    } else if proposal.charter != tally.charter_in_force() || is_revoked(tally, id) {
        ProposalState::Stale
    } else if tally.is_decided(id) {
        ProposalState::Decided
    } else if report_on_present_head(tally, id).is_some_and(|it| it.state == State::Approved) {
        ProposalState::Approved
    } else {
        ProposalState::Open
    }
}

/// Returns the range in which the forge has merged a clearance. Returns `None` until a least quorum
/// has signed the same receipt.
///
/// This trusts the voters, and reads no trees. The walk recomputes the merge, and reports a gap if
/// the receipt does not fit.
pub fn merge_of(tally: &Tally, id: EntryId) -> Option<Receipt> {
    if !tally.is_decided(id) {
        return None;
    }
    if let Some(receipt) = tally.receipts_in(id).first() {
        return Some(**receipt);
    }
    let mut ranges = receipts_by_range(tally, id).into_iter();
    let (receipt, _) = ranges.find(|(_, equal)| tally.are_from_least_quorum(equal.clone()))?;
    // The earlier versions of a merged request get receipts too.
    let had_ended = tally.are_from_least_quorum(stops(tally, id)) || successor(tally, id).is_some();
    if had_ended { None } else { Some(receipt) }
}

/// Returns the last `count` merged clearances, the newest first, each with the time that its first
/// receipt claims. Reads little more than their own statements.
pub fn last_merges(tally: &Tally, count: usize) -> Vec<(u64, EntryId)> {
    let total = tally.forge_statement_count();
    let mut read = count.max(1);
    loop {
        let mut merges = Vec::new();
        let mut known = BTreeSet::new();
        for signed in tally.forge_statements_from(total.saturating_sub(read)) {
            if let ForgeStatement::Receipt(receipt) = signed.statement
                && known.insert(receipt.proposal)
                && merge_of(tally, receipt.proposal).is_some()
            {
                merges.push((tally.dag().entry(signed.place.entry).time, receipt.proposal));
            }
        }
        // The oldest one may have earlier receipts, so it does not count.
        if merges.len() > count || read >= total {
            return merges.into_iter().rev().take(count).collect();
        }
        read = read.saturating_mul(4);
    }
}

/// Returns whether a change is decided for good. A clearance is not until the forge has merged it.
pub(crate) fn is_final(tally: &Tally, id: EntryId) -> bool {
    if tally.is_for_forge(id) {
        merge_of(tally, id).is_some()
    } else {
        tally.is_decided(tally.current_version(id))
    }
}

fn receipts_by_range(tally: &Tally, id: EntryId) -> BTreeMap<Receipt, Vec<Signed<'_, Receipt>>> {
    let mut ranges: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for signed in tally.receipts_for(id) {
        ranges.entry(*signed.statement).or_default().push(signed);
    }
    ranges
}

/// Returns the revocations of a proposal, without those that only follow its merge.
fn stops(tally: &Tally, id: EntryId) -> Vec<Signed<'_, Revoke>> {
    let mut merges = BTreeSet::new();
    for (receipt, equal) in receipts_by_range(tally, id) {
        if tally.are_from_more_than_f(equal) {
            merges.insert(receipt.after);
        }
    }
    let mut revocations = tally.revocations(id);
    revocations.retain(|it| !merges.contains(&it.statement.commit));
    revocations
}

/// Returns whether so many voters have revoked a proposal that tools take it no further.
fn is_revoked(tally: &Tally, id: EntryId) -> bool {
    tally.are_from_more_than_f(stops(tally, id))
        || (!tally.is_decided(id) && tally.are_from_least_quorum(tally.revocations(id)))
}

/// Returns why a stale forge proposal has ended, in a few words.
pub(crate) fn why_stale(tally: &Tally, id: EntryId) -> String {
    let charter = tally.proposal(id).map(|it| it.charter);
    if charter != Some(tally.charter_in_force()) {
        return "the charter has changed".to_owned();
    }
    let last = stops(tally, id).into_iter().max_by_key(|it| it.place);
    match last.filter(|it| !it.statement.text.is_empty()) {
        Some(it) => start_of(
            &format!("{} revoked it: {}", it.member, it.statement.text),
            REASON,
        ),
        None => "the voters have revoked it".to_owned(),
    }
}

/// Returns the head that the latest tip or report on a check names. Returns `None` if all of them
/// are about the proposed commit itself.
pub(crate) fn present_head(tally: &Tally, id: EntryId) -> Option<Oid> {
    let proposed = tally.ref_change(id)?.to;
    let mut named = Vec::new();
    for result in tally.check_results(id) {
        let head = tally.last_reported_head(id, &result.check, &result.member);
        named.extend(tally.dag().find(result.entry).zip(head));
    }
    for tip in tally.tips_for(id) {
        if let Some(head) = &tip.statement.head {
            named.push((tip.place.entry, head.commit));
        }
    }
    named.retain(|(_, head)| Some(*head) != proposed);
    // An entry has a higher index than its ancestors.
    named.into_iter().max().map(|(_, head)| head)
}

fn head_or_proposed_commit(tally: &Tally, id: EntryId) -> Option<Oid> {
    present_head(tally, id).or(tally.ref_change(id)?.to)
}

fn report_on_present_head(tally: &Tally, id: EntryId) -> Option<ProposalReport> {
    tally.report_on_head(id, head_or_proposed_commit(tally, id)?)
}

/// Returns the report that says what a proposal lacks. For a forge proposal that has not ended, this
/// is about its present head, also after the decision.
pub(crate) fn present_report(tally: &Tally, id: EntryId) -> Option<ProposalReport> {
    if tally.is_for_forge(id) && !tally.is_withdrawn(id) && merge_of(tally, id).is_none() {
        report_on_present_head(tally, id)
    } else {
        tally.report(id)
    }
}

/// Returns whether a quorum has signed tips for the present head of a proposal.
pub(crate) fn has_tips(tally: &Tally, id: EntryId) -> bool {
    let head = head_or_proposed_commit(tally, id);
    let mut tips = tally.tips_for(id);
    tips.retain(|tip| tip.statement.head.as_ref().map(|it| it.commit) == head);
    tally.are_from_quorum(tips)
}

/// Returns the owners that have rejected or vetoed the request or the change of a proposal, unless
/// an owner has reviewed the proposal since.
pub(crate) fn objecting_owners(tally: &Tally, id: EntryId) -> BTreeSet<MemberName> {
    unanswered_by_owners(tally, id)
        .into_iter()
        .map(|it| tally.dag().entry(it.entry).member.clone())
        .collect()
}
