//! The hand-over: how votes under earlier charters bind votes under a later one
//! (`ledger-spec/deciding.md`, rule 6).

use super::slot::Slot;
use super::tally::Tally;
use crate::id::EntryId;
use crate::ledger::Place;

/// The result of the hand-over: how earlier charters bind votes in a slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Inheritance {
    /// Earlier charters bind nothing in this slot.
    Nothing,
    /// A handed-down proposal. It binds like a lock below round 0.
    Bound(EntryId),
    /// A decision that stands.
    Decided(EntryId),
}

impl Tally {
    /// Returns what the ancestors of `at` hand over to a charter.
    ///
    /// A decision comes first: the one of the latest charter and, within it, of the lowest round.
    /// If there is no decision, the prevote quorum of the latest charter and, within it, of the
    /// highest round is handed down. Of several in one round, the lowest id is taken.
    pub(super) fn hand_over(&self, charter: EntryId, slot: &Slot, at: Place) -> Inheritance {
        let Some(ballots) = self.ballots.get(slot) else {
            return Inheritance::Nothing;
        };
        let mut earlier = Vec::new();
        for (id, _) in self.dag.lineage(charter).skip(1) {
            if let Some(ballot) = ballots.get(&id) {
                earlier.push((self.quorum(id), ballot));
            }
        }
        for (quorum, ballot) in &earlier {
            for votes in ballot.values() {
                if let Some(decided) = votes.precommits.quorum_value(&self.dag, *quorum, at) {
                    return Inheritance::Decided(decided);
                }
            }
        }
        for (quorum, ballot) in &earlier {
            for votes in ballot.values().rev() {
                if let Some(prevoted) = votes.prevotes.quorum_value(&self.dag, *quorum, at) {
                    return Inheritance::Bound(prevoted);
                }
            }
        }
        Inheritance::Nothing
    }
}
