//! What the ref of a proposal is still needed for (`ledger-spec/gate.md`, section 2). Gates and
//! tools share these rules. Reads entries only.

use git_quorum_core::charter::History;
use git_quorum_core::consensus::{Proposal, State, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::limits;

/// Why a server holds the ref of a proposal.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// Its slot has no decision, or several.
    Deciding,
    /// It is a first version that lost its slot, or is stacked. A renewal or batch can still bring it.
    Renewing,
    /// This decision brings it. The ref goes when the decision has landed.
    Landing(EntryId),
    /// This decision brings it without its commit, or is its clearance. The ref goes when `kept/`
    /// has the decision.
    Keeping(EntryId),
    /// The ref has no more use.
    Spent,
}

/// Returns why a server holds the ref of a proposal.
pub fn purpose_of_ref(tally: &Tally, proposal: &Proposal) -> Purpose {
    // The ref of a stacked proposal reaches the commits below it, and one may hold a secret.
    if undecided_below(tally, proposal).any(|lower| own_purpose(tally, lower) == Purpose::Spent) {
        return Purpose::Spent;
    }
    own_purpose(tally, proposal)
}

/// Returns the proposals below a stacked one that no decision brings.
pub(in crate::store) fn undecided_below<'a>(
    tally: &'a Tally,
    proposal: &Proposal,
) -> impl Iterator<Item = &'a Proposal> + use<'a> {
    tally
        .undecided_below(proposal.id)
        .filter_map(|id| tally.proposal(id))
}

/// The same as [`purpose_of_ref`], whatever has become of the proposals below.
fn own_purpose(tally: &Tally, proposal: &Proposal) -> Purpose {
    let id = proposal.id;
    if proposal.is_for_forge() {
        return purpose_for_forge(tally, proposal);
    }
    match tally.decided_in(&proposal.slot).as_slice() {
        [winner] if *winner == id => return Purpose::Landing(id),
        [_] => {}
        _ if proposal.is_stacked() => {}
        _ => return Purpose::Deciding,
    }
    let change = tally.ref_change(id);
    if !holds_first_versions(tally) || change.is_none_or(|it| it.is_renewal_or_batch()) {
        return Purpose::Spent;
    }
    let renewal = tally.versions(id).find(|it| tally.is_decided(*it));
    match renewal.or_else(|| tally.deciding_batch(id)) {
        Some(decision) if picked_versions(tally, decision).is_empty() => Purpose::Landing(decision),
        Some(decision) => Purpose::Keeping(decision),
        None if can_still_come(tally, proposal) => Purpose::Renewing,
        None => Purpose::Spent,
    }
}

/// Returns why a server holds the ref of a forge proposal. It never lands, and has no rival that
/// could end its slot (`ledger-spec/pull-requests.md`, section 11).
fn purpose_for_forge(tally: &Tally, proposal: &Proposal) -> Purpose {
    if tally.is_decided(proposal.id) {
        Purpose::Keeping(proposal.id)
    } else if tally.is_withdrawn(proposal.id) || !tally.is_next(&proposal.slot) {
        Purpose::Spent
    } else {
        Purpose::Deciding
    }
}

/// Returns whether the refs of first versions outlive their slots under the charter in force.
pub fn holds_first_versions(tally: &Tally) -> bool {
    let version = tally.dag().version(tally.charter_in_force());
    version.lets_anybody_renew
}

/// Returns whether a later decision can bring a first version that lost its slot, or is stacked.
fn can_still_come(tally: &Tally, first: &Proposal) -> bool {
    let Some(open) = tally.next_slot(&first.slot.subject) else {
        return false;
    };
    let is_in_reach = open == first.first_slot()
        || tally.proposal(open.base).is_some_and(|last| {
            last.slot.subject == first.slot.subject
                && last.root == first.root
                && last.height < first.height + limits::RENEWAL_DISTANCE
        });
    // A quorum may have voted for a renewal or batch before it knew the withdrawal.
    let is_picked = |rival: &Proposal| picked_versions(tally, rival.id).contains(&first.id);
    is_in_reach && (!tally.is_withdrawn(first.id) || tally.rivals(&open).any(is_picked))
}

/// Returns the first versions of a renewal or batch under linear history. Its commits need not
/// build on theirs. The list is empty for every other proposal.
pub fn picked_versions(tally: &Tally, id: EntryId) -> &[EntryId] {
    let made_under = tally
        .proposal(id)
        .and_then(|proposal| tally.dag().charter(proposal.charter));
    let (Some(node), Some(change)) = (made_under, tally.ref_change(id)) else {
        return &[];
    };
    match &change.renews {
        _ if node.charter.policy().history != History::Linear => &[],
        Some(first) => std::slice::from_ref(first),
        None => &change.carries,
    }
}

/// Returns the proposals whose commits `kept/` must reach once this proposal is decided. A forge
/// proposal is its own first version.
pub fn kept_versions(tally: &Tally, id: EntryId) -> &[EntryId] {
    match tally.proposal(id) {
        Some(proposal) if proposal.is_for_forge() => std::slice::from_ref(&proposal.id),
        _ => picked_versions(tally, id),
    }
}

/// Returns whether a gate accepts an undecided proposal without its ref.
pub fn is_exempt_from_ref(tally: &Tally, id: EntryId) -> bool {
    match tally.proposal(id) {
        Some(proposal) if proposal.is_for_forge() => {
            purpose_for_forge(tally, proposal) == Purpose::Spent
        }
        _ => is_withdrawn_in_time(tally, id),
    }
}

/// Returns whether a proposal was withdrawn before anybody could rely on its commit.
///
/// Others can still decide a withdrawn proposal if a quorum has approved it. A renewal or batch can
/// have its approvals from the start, so they do not count.
fn is_withdrawn_in_time(tally: &Tally, id: EntryId) -> bool {
    let change = tally.ref_change(id);
    let is_carried = change.is_some_and(|change| change.is_renewal_or_batch());
    tally.is_abandoned(id)
        || (tally.is_withdrawn(id)
            && (is_carried || !tally.is_accepted(id) || rests_on_withdrawn_override(tally, id)))
}

/// Returns whether only its author has judged a withdrawn proposal, and holds `override`. Such an
/// override is there from the start too.
fn rests_on_withdrawn_override(tally: &Tally, id: EntryId) -> bool {
    let (dag, in_force) = (tally.dag(), tally.charter_in_force());
    let (Some(proposal), Some(node)) = (tally.proposal(id), dag.charter(in_force)) else {
        return false;
    };
    let mut others = dag.authors().filter(|member| **member != proposal.author);
    node.charter.may_override(&proposal.author)
        && tally.overriders(in_force, id).is_empty()
        && others.all(|member| tally.opinion(member, id).is_none())
}

/// Returns whether a proposal is withdrawn or abandoned, and neither a gate nor a quorum needs its
/// commit. Such a commit is never published, because it may hold a secret.
pub(in crate::store) fn is_given_up(tally: &Tally, id: EntryId) -> bool {
    is_withdrawn_in_time(tally, id)
        && match tally.state(id) {
            Some(State::Decided) => false,
            // An abandoned renewal keeps its approvals, and every voter can make its commit.
            Some(State::Approved) => tally.is_abandoned(id),
            _ => true,
        }
}

/// Returns whether a clone gives up the ref of a proposal: it is withdrawn, and has lost its slot or
/// is given up.
pub(in crate::store) fn is_dropped(tally: &Tally, proposal: &Proposal) -> bool {
    let id = proposal.id;
    let has_lost = tally.has_lost_slot(proposal) && !tally.is_decided(id);
    (has_lost && tally.is_withdrawn(id)) || is_given_up(tally, id)
}
