//! Finds the entries that a ledger has gained, without reading the older ones.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Dag, Entry, EntryIndex};
use serde::{Deserialize, Serialize};

/// Where the lanes of a ledger ended at one time.
///
/// A count of entries would not do, because each reading may insert them in another order.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LaneEnds {
    pub ledger: EntryId,
    ends: BTreeMap<MemberName, Vec<End>>,
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
struct End {
    id: EntryId,
    seq: u64,
}

impl LaneEnds {
    pub(crate) fn of(dag: &Dag) -> Self {
        let mut ends = BTreeMap::new();
        for member in dag.authors() {
            let tips = dag.tips(member).into_iter().map(|tip| dag.entry(tip));
            let own = tips.map(|tip| End {
                id: tip.id,
                seq: tip.seq,
            });
            ends.insert(member.clone(), own.collect());
        }
        Self {
            ledger: dag.ledger(),
            ends,
        }
    }

    /// Returns the entries that the lanes did not have.
    pub(crate) fn added<'a>(&self, dag: &'a Dag) -> BTreeMap<EntryIndex, &'a Entry> {
        let mut added = BTreeMap::new();
        let mut open = Vec::from_iter(dag.childless());
        while let Some(index) = open.pop() {
            let entry = dag.entry(index);
            if !self.had(dag, index) && added.insert(index, entry).is_none() {
                open.extend(&entry.parents);
            }
        }
        added
    }

    fn had(&self, dag: &Dag, index: EntryIndex) -> bool {
        if dag.ledger() != self.ledger {
            return false;
        }
        let entry = dag.entry(index);
        let mut ends = self.ends.get(&entry.member).into_iter().flatten();
        ends.any(|end| match dag.find(end.id) {
            Some(last) => dag.reaches(index, last),
            // The lane was set back, which does not make its earlier entries new.
            None => entry.seq < end.seq,
        })
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_repository::store::testing::line;
    use git_quorum_repository::store::{Trust, load};

    use super::*;

    #[test]
    fn a_longer_lane_adds_its_new_entries_and_a_shorter_lane_adds_none() {
        let [short, long] = [3, 5].map(|entries| {
            let (_sandbox, repo, ledger) = line(entries, None);
            load(&repo, ledger, Trust::Nothing).unwrap().tally
        });
        let added = LaneEnds::of(short.dag()).added(long.dag());
        let mut numbers = Vec::from_iter(added.values().map(|entry| entry.seq));
        numbers.sort();
        assert_eq!(numbers, [4, 5]);
        assert!(LaneEnds::of(long.dag()).added(long.dag()).is_empty());
        assert!(LaneEnds::of(long.dag()).added(short.dag()).is_empty());
    }
}
