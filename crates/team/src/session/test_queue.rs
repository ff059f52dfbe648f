//! What a panel tells its members about its own test runs (`ledger-spec/steps.md`, "Queues").

use std::collections::BTreeSet;

use git_quorum_core::consensus::{Slot, Tally};
use git_quorum_core::id::EntryId;

/// The state of a panel's tests. A member that has it needs no timer to guess whether a batch is
/// still being tested. The default is for a member that knows nothing about the tests.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TestQueue {
    /// How many changes a new batch carries at most. `None` leaves that to the ledger's limit.
    pub largest_batch: Option<usize>,
    /// The slots in which an approved proposal is being tested.
    pub busy: BTreeSet<Slot>,
    /// The proposals that the panel does not test for the moment. They hold no slot.
    pub deferred: BTreeSet<EntryId>,
    /// The proposals whose last run had no result.
    pub without_result: BTreeSet<EntryId>,
    /// The changes that lack approvals, and cannot get them without a renewal.
    pub to_renew: BTreeSet<EntryId>,
    /// Whether the panel signs for every voter. Its members then wait for no turn.
    pub has_all_votes: bool,
}

impl TestQueue {
    /// Returns the oldest of the `candidates` that one batch in a slot should carry.
    ///
    /// No report splits a batch that has no result. So the changes of its slot go one by one, and
    /// a change that has no result by itself joins no later batch.
    pub(crate) fn next_batch(
        &self,
        tally: &Tally,
        slot: &Slot,
        candidates: &[EntryId],
    ) -> Vec<EntryId> {
        let mut batches = tally.rivals(slot).map(|rival| rival.id);
        if batches.any(|id| self.without_result.contains(&id) && !tally.parts(id).is_empty()) {
            return Vec::new();
        }
        let mut parts = Vec::new();
        for &id in candidates {
            let mut versions = tally.versions(id);
            if Some(parts.len()) == self.largest_batch
                || versions.any(|it| self.without_result.contains(&it))
            {
                break;
            }
            parts.push(id);
        }
        parts
    }
}
