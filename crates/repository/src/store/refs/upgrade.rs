//! The refs of a lane in an upgraded ledger (`ledger-spec/versions.md`). Says which ref holds which
//! entry, and what closes a ref. Moves no ref.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, MemberName, Version};
use git_quorum_core::consensus::{Tally, leads_to};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Dag, EntryIndex, LedgerRefs};

use crate::store::read::loaded::Loaded;

/// The decision that raised the format version of a ledger by one.
pub struct Upgrade<'a> {
    dag: &'a Dag,
    /// The id of the last charter of the old version.
    pub base: EntryId,
    /// The last charter of the old version.
    pub old_charter: &'a Charter,
    /// The entries with the precommits that decided the upgrade.
    precommits: Vec<EntryIndex>,
}

impl<'a> Upgrade<'a> {
    /// Returns the upgrade that ended a version. Returns `None` if none is decided.
    pub fn after(tally: &'a Tally, version: Version) -> Option<Self> {
        let dag = tally.dag();
        if version < dag.version(dag.ledger()) {
            return None;
        }
        let (id, node) = dag
            .lineage(tally.charter_in_force())
            .take_while(|(id, _)| dag.version(*id) > version)
            .last()?;
        let base = node.base?;
        let decision = tally.decision(id)?;
        let precommits = decision
            .precommits
            .values()
            .filter_map(|id| dag.find(*id))
            .collect();
        Some(Self {
            dag,
            base,
            old_charter: &dag.charter(base)?.charter,
            precommits,
        })
    }

    /// Returns the upgrades of a ledger, the earliest first.
    pub(in crate::store) fn all(tally: &'a Tally) -> Vec<Self> {
        let versions = Version::KNOWN.iter();
        versions
            .filter_map(|version| Self::after(tally, *version))
            .collect()
    }

    /// Returns the version that the upgrade ended.
    pub(in crate::store) fn old_version(&self) -> Version {
        self.old_charter.version()
    }

    /// Returns whether a reader that starts from these entries finds the decision.
    pub fn is_shown_by(&self, ends: &[EntryIndex]) -> bool {
        let known = self
            .precommits
            .iter()
            .filter(|vote| leads_to(self.dag, ends, **vote));
        known.count() >= self.old_charter.threshold().q
    }

    /// Returns the parents of the entry that closes a lane with these tips.
    pub fn closing_parents(&self, tips: &[EntryIndex]) -> Vec<EntryIndex> {
        let mut parents = tips.to_vec();
        if parents.is_empty()
            && let Some(genesis) = self.dag.find(self.dag.ledger())
        {
            parents.push(genesis);
        }
        parents.extend(
            self.precommits
                .iter()
                .filter(|vote| !leads_to(self.dag, tips, **vote)),
        );
        parents
    }

    /// Returns the entry for the old version's ref of a lane that ends at `tip`. Returns `None` if
    /// the lane has no entry of the old version.
    pub(in crate::store) fn old_end(&self, loaded: &Loaded, tip: EntryIndex) -> Option<EntryIndex> {
        let dag = self.dag;
        let member = &dag.entry(tip).member;
        self.old_charter.member(member)?;
        // A ref usually has the entry. That saves a walk through all entries since the upgrade.
        for (name, oid) in &loaded.tips {
            if loaded.refs.owner(name).as_ref() == Some(member)
                && let Some(end) = dag.find_oid(*oid)
                && dag.entry(end).member == *member
                && dag.version(dag.entry(end).charter) == self.old_version()
                && dag.reaches(end, tip)
                && self.is_shown_by(&[end])
            {
                return Some(end);
            }
        }
        old_ends(dag, tip, self.old_version())
            .into_iter()
            .max_by_key(|end| {
                let entry = dag.entry(*end);
                (self.is_shown_by(&[*end]), entry.seq, entry.id)
            })
    }
}

/// Returns the entries of a version that a walk down a lane meets first.
fn old_ends(dag: &Dag, tip: EntryIndex, version: Version) -> Vec<EntryIndex> {
    let member = &dag.entry(tip).member;
    let mut ends = Vec::new();
    let mut visited = BTreeSet::new();
    let mut pending = vec![tip];
    while let Some(index) = pending.pop() {
        let entry = dag.entry(index);
        if entry.member != *member || entry.id == dag.ledger() || !visited.insert(index) {
            continue;
        }
        match dag.version(entry.charter).cmp(&version) {
            Ordering::Greater => pending.extend(&entry.parents),
            Ordering::Equal => ends.push(index),
            Ordering::Less => {}
        }
    }
    ends
}

/// Returns the name of the ref for a member's entries of a version.
pub(in crate::store) fn lane_in(dag: &Dag, version: Version, member: &MemberName) -> String {
    let refs = LedgerRefs::of(dag.ledger());
    if version > dag.version(dag.ledger()) {
        refs.later_lane(version, member)
    } else {
        refs.lane(member)
    }
}

/// Returns the versions that a ledger has had, the earliest first.
pub(in crate::store) fn versions_of(tally: &Tally) -> impl DoubleEndedIterator<Item = Version> {
    let dag = tally.dag();
    let had = dag.version(dag.ledger())..=dag.version(tally.charter_in_force());
    let known = Version::KNOWN.iter().copied();
    known.filter(move |version| had.contains(version))
}

/// Returns the name of the lane ref on which an entry belongs.
pub fn lane_of(dag: &Dag, index: EntryIndex) -> String {
    let entry = dag.entry(index);
    lane_in(dag, dag.version(entry.charter), &entry.member)
}

/// Returns the refs of a lane that ends at this entry. Their names sort by version.
pub(in crate::store) fn lane_refs(loaded: &Loaded, tip: EntryIndex) -> BTreeMap<String, Oid> {
    let dag = loaded.tally.dag();
    let mut ends = vec![tip];
    for upgrade in Upgrade::all(&loaded.tally) {
        if upgrade.old_version() < dag.version(dag.entry(tip).charter) {
            ends.extend(upgrade.old_end(loaded, tip));
        }
    }
    ends.into_iter()
        .map(|end| (lane_of(dag, end), dag.entry(end).oid))
        .collect()
}

/// Returns the end of a member's lane in a repository whose refs have these values.
pub fn lane_end(
    tally: &Tally,
    member: &MemberName,
    value: impl Fn(&str) -> Option<Oid>,
) -> Option<Oid> {
    let mut latest_first = versions_of(tally).rev();
    latest_first.find_map(|version| value(&lane_in(tally.dag(), version, member)))
}
