//! An index of the changes that members have rejected (`ledger-spec/rejections.md`). It saves a
//! search of all proposals, and no verdict depends on it.

use std::cmp::Reverse;

use super::tally::Tally;
use crate::id::{Digest, EntryId, Oid};

impl Tally {
    /// Indexes a version of a change that a member has rejected.
    pub(super) fn index_rejected(&mut self, version: EntryId) {
        let first = self.first_version(version);
        if self.ref_change(first).is_none_or(|it| it.is_batch()) {
            return;
        }
        for id in [first, version] {
            if let Some(commit) = self.ref_change(id).and_then(|it| it.to) {
                self.rejected_commits.or_default(commit).insert(first);
            }
        }
        if let Some((change, _)) = self.key_of_change(first) {
            self.rejected_changes.or_default(change).insert(first);
        }
        if let Some(position) = self.position(first) {
            self.rejected_in_order.insert((position, first), ());
        }
    }

    /// Returns the first versions that have had a rejection, and that propose this value.
    pub fn rejected_with_commit(&self, value: Oid) -> impl Iterator<Item = EntryId> {
        let found = self.rejected_commits.get(&value);
        found.into_iter().flatten().copied()
    }

    /// Returns the first versions that have had a rejection, and that have this change digest. A
    /// change of no file is not found.
    pub fn rejected_with_change(&self, change: Digest) -> impl Iterator<Item = EntryId> {
        let found = self.rejected_changes.get(&change);
        found.into_iter().flatten().copied()
    }

    /// Returns the first versions that have had a rejection, and whose entries have no more ancestors
    /// than that of this proposal. The latest comes first, and each is read only when it is reached.
    pub fn rejected_up_to(&self, proposal: EntryId) -> impl Iterator<Item = EntryId> {
        let start = self.position(proposal).into_iter();
        start.flat_map(|it| self.rejected_from(it))
    }

    /// The same for all first versions that have had a rejection.
    pub fn rejected_latest_first(&self) -> impl Iterator<Item = EntryId> {
        self.rejected_from(Reverse(u64::MAX))
    }

    fn rejected_from(&self, position: Reverse<u64>) -> impl Iterator<Item = EntryId> {
        self.rejected_in_order
            .iter_from(&(position, EntryId::LOWEST))
            .map(|((_, first), ())| *first)
    }

    /// Returns a key that sorts later proposals first, and that is the same in every clone.
    fn position(&self, proposal: EntryId) -> Option<Reverse<u64>> {
        let entry = self.proposal(proposal)?.place.entry;
        Some(Reverse(self.dag.ancestor_count(entry)))
    }
}
