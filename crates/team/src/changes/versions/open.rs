//! Which proposals can still be decided, as far as the ledger alone says.

use git_quorum_core::consensus::{Proposal, State, Tally};
use git_quorum_core::id::EntryId;

use super::clearance::forge_state;
use super::stacks::can_follow_lower;

/// Returns the proposals that members still work on.
pub(crate) fn open_changes(tally: &Tally) -> impl Iterator<Item = &Proposal> {
    tally.unsettled().filter(|proposal| {
        if proposal.is_for_forge() {
            return forge_state(tally, proposal).is_open();
        }
        let state = tally.state(proposal.id);
        matches!(state, Some(State::Open | State::Approved | State::Queued))
            || (proposal.is_stacked() && can_follow_lower(tally, proposal.id))
    })
}

/// Returns whether a proposal is open or approved, so that it can still be decided as it is.
pub fn is_pending(tally: &Tally, id: EntryId) -> bool {
    match tally.proposal(id) {
        Some(proposal) if proposal.is_for_forge() => forge_state(tally, proposal).is_open(),
        _ => matches!(tally.state(id), Some(State::Open | State::Approved)),
    }
}

/// Returns whether a change can still be decided, as it is or after a renewal.
pub fn can_go_on(tally: &Tally, change: EntryId) -> bool {
    is_pending(tally, tally.current_version(change))
        || tally.slot_for_renewal(change).is_some()
        || can_follow_lower(tally, change)
}
