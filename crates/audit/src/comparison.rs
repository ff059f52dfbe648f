//! Compares two copies of a ledger, lane by lane. Pure functions over entries that are well formed;
//! reads no refs and no objects.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Dag, Entry, EntryIndex};
use schemars::JsonSchema;
use serde::Serialize;

/// How this copy of a lane, or of a ledger, relates to the other copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Relation {
    /// Both copies have the same entries.
    Same,
    /// Entries of the other copy are missing here.
    Behind,
    /// Entries of this copy are missing there.
    Ahead,
    /// Some lanes are behind, and others are ahead. Only for a whole ledger.
    Mixed,
    /// Each copy has entries of one lane that the other lacks.
    Forked,
}

impl Relation {
    fn of_counts(only_here: usize, only_there: usize) -> Self {
        match (only_here, only_there) {
            (0, 0) => Self::Same,
            (0, _) => Self::Behind,
            (_, 0) => Self::Ahead,
            _ => Self::Forked,
        }
    }

    /// Returns how a ledger relates to the other copy if its lanes relate like this.
    pub fn of_lanes(lanes: impl IntoIterator<Item = Relation>) -> Self {
        let found: BTreeSet<_> = lanes.into_iter().collect();
        if found.contains(&Self::Forked) {
            return Self::Forked;
        }
        match (found.contains(&Self::Behind), found.contains(&Self::Ahead)) {
            (true, true) => Self::Mixed,
            (true, false) => Self::Behind,
            (false, true) => Self::Ahead,
            (false, false) => Self::Same,
        }
    }
}

/// A lane in both copies.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LaneComparison {
    /// Whose lane it is.
    pub member: MemberName,
    /// How the lane here relates to the one there.
    pub relation: Relation,
    /// How many of its entries are missing there.
    pub only_here: usize,
    /// How many of its entries are missing here. A checkpoint names only the last ones. So more can
    /// be missing of a forked lane.
    pub only_there: usize,
    /// The two entries that prove the fork. `None` if the lane is not forked between the copies.
    pub fork: Option<LaneFork>,
}

/// Two entries of one member, neither of which builds on the other.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LaneFork {
    /// The first entry that is missing there.
    pub here: ForkEntry,
    /// The first entry that is missing here.
    pub there: ForkEntry,
}

/// An entry after which a lane forks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ForkEntry {
    /// The entry.
    pub entry: EntryId,
    /// Its number in the lane.
    pub seq: u64,
    /// A commit that holds it. `None` if only a checkpoint names the entry.
    pub commit: Option<Oid>,
}

impl ForkEntry {
    /// Returns the first of these entries of one lane.
    pub(super) fn first(entries: &[&Entry]) -> Option<Self> {
        let first = entries.iter().min_by_key(|entry| (entry.seq, entry.id))?;
        Some(Self {
            entry: first.id,
            seq: first.seq,
            commit: Some(first.oid),
        })
    }
}

/// Compares the lanes of two copies. `here` and `there` are the last entries of their lanes. The
/// ledger must hold the entries of both copies.
pub fn compare_lanes(dag: &Dag, here: &[EntryIndex], there: &[EntryIndex]) -> Vec<LaneComparison> {
    let (here, there) = (entries_below(dag, here), entries_below(dag, there));
    let only_here = by_member(dag, here.difference(&there));
    let only_there = by_member(dag, there.difference(&here));
    let mut lanes = Vec::new();
    for member in dag.authors() {
        let only_here = only_here.get(member).cloned().unwrap_or_default();
        let only_there = only_there.get(member).cloned().unwrap_or_default();
        // No entry here builds on one that is missing here, and the same holds there. So neither of
        // the two first entries builds on the other.
        let fork = ForkEntry::first(&only_here).zip(ForkEntry::first(&only_there));
        lanes.push(LaneComparison {
            member: member.clone(),
            relation: Relation::of_counts(only_here.len(), only_there.len()),
            only_here: only_here.len(),
            only_there: only_there.len(),
            fork: fork.map(|(here, there)| LaneFork { here, there }),
        });
    }
    lanes
}

/// Returns these entries and everything that they build on.
pub(super) fn entries_below(dag: &Dag, ends: &[EntryIndex]) -> BTreeSet<EntryIndex> {
    let mut pending = ends.to_vec();
    let mut found = BTreeSet::new();
    while let Some(index) = pending.pop() {
        if found.insert(index) {
            pending.extend(&dag.entry(index).parents);
        }
    }
    found
}

/// Groups entries by their authors. Leaves out the genesis, which belongs to no lane.
pub(super) fn by_member<'a, 'b>(
    dag: &'a Dag,
    entries: impl Iterator<Item = &'b EntryIndex>,
) -> BTreeMap<&'a MemberName, Vec<&'a Entry>> {
    let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for entry in entries.map(|index| dag.entry(*index)) {
        if entry.seq > 0 {
            found.entry(&entry.member).or_default().push(entry);
        }
    }
    found
}
