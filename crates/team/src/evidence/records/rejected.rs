//! Finds the changes that were rejected (`ledger-spec/records.md`, section 5).

use std::cmp::Reverse;
use std::collections::BTreeSet;

use git_quorum_core::consensus::{Proposal, Tally};
use git_quorum_core::id::{EntryId, Oid};

use super::record::ChangeRecord;
use crate::changes::versions::clearance::forge_state;
use crate::changes::versions::replacements::replaced_changes;
use crate::changes::versions::request_versions::rejections_of_version;

/// Returns the last rejected version of each change that has not come in, the earliest first.
pub(crate) fn last_rejected_versions<'a>(
    tally: &'a Tally,
    came_in: &[ChangeRecord],
) -> Vec<&'a Proposal> {
    let mut accepted = BTreeSet::from_iter(came_in.iter().filter_map(|it| it.change_id));
    let mut rejected = Vec::new();
    for proposal in tally.proposals() {
        if tally
            .ref_change(proposal.id)
            .is_none_or(|it| it.is_renewal_or_batch())
        {
            continue;
        }
        if is_accepted(tally, proposal) {
            accepted.insert(proposal.id);
        } else if !rejections_of_version(tally, proposal.id).is_empty() {
            rejected.push(proposal);
        }
    }
    let mut answered = BTreeSet::new();
    for id in accepted {
        answered.extend(versions(tally, id));
    }
    rejected.retain(|it| !answered.contains(&it.id));
    rejected.sort_by_cached_key(|it| Reverse((tally.dag().ancestor_count(it.place.entry), it.id)));
    let mut superseded = BTreeSet::new();
    let mut all = Vec::new();
    for proposal in rejected {
        if superseded.contains(&proposal.id) {
            continue;
        }
        for id in versions(tally, proposal.id) {
            // Otherwise any member could hide a rejection behind a proposal of its own.
            if tally
                .proposal(id)
                .is_some_and(|it| it.author == proposal.author)
            {
                superseded.insert(id);
            }
        }
        all.push(proposal);
    }
    all.reverse();
    all
}

/// Returns the commit that the author of a change has proposed, before any tool renewed it.
pub(crate) fn proposed_commit(tally: &Tally, id: EntryId) -> Option<Oid> {
    tally.ref_change(tally.first_version(id))?.to
}

/// Returns whether any version of a change is decided.
pub(super) fn is_accepted(tally: &Tally, proposal: &Proposal) -> bool {
    if proposal.is_for_forge() {
        return forge_state(tally, proposal).is_decided();
    }
    tally.was_decided(proposal.id)
}

/// Returns a change, the ones that it replaces, and the other proposals for its request.
fn versions(tally: &Tally, id: EntryId) -> impl Iterator<Item = EntryId> {
    // Any member can bind a local change to a request, so a binding makes no version.
    let number = |id| tally.named_request(id).map(|it| it.number);
    let mut of_request = tally.proposals_of_same_request(id);
    of_request.retain(|it| number(*it).is_some() && number(*it) == number(id));
    replaced_changes(tally, id).chain(of_request).chain([id])
}
