//! The two refs of a lane in an upgraded ledger (`ledger-spec/version-2.md`, section 1). Says which
//! ref holds which entry, and what closes `lane/`. Moves no ref.

use std::collections::{BTreeMap, BTreeSet};

use super::loaded::Loaded;
use crate::charter::{Charter, MemberName};
use crate::consensus::{Tally, leads_to};
use crate::id::{EntryId, Oid};
use crate::ledger::{Dag, EntryIndex, LedgerRefs};

/// The decision that gave a ledger a later format version than its genesis has.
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
    /// Returns the upgrade of a ledger. Returns `None` if none is decided.
    pub fn of(tally: &'a Tally) -> Option<Self> {
        let dag = tally.dag();
        let (id, node) = dag
            .lineage(tally.charter_in_force())
            .take_while(|(id, _)| is_upgraded(dag, *id))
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

    /// Returns the entry for `lane/` of a lane that ends at `tip`. Returns `None` if the lane has no
    /// entry of the old version.
    pub(super) fn old_end(&self, loaded: &Loaded, tip: EntryIndex) -> Option<EntryIndex> {
        let dag = self.dag;
        let member = &dag.entry(tip).member;
        self.old_charter.member(member)?;
        // A ref usually has the entry. That saves a walk through all entries since the upgrade.
        for (name, oid) in &loaded.tips {
            if loaded.refs.owner(name).as_ref() == Some(member)
                && let Some(end) = dag.find_oid(*oid)
                && dag.entry(end).member == *member
                && !is_upgraded(dag, dag.entry(end).charter)
                && dag.reaches(end, tip)
                && self.is_shown_by(&[end])
            {
                return Some(end);
            }
        }
        old_ends(dag, tip).into_iter().max_by_key(|end| {
            let entry = dag.entry(*end);
            (self.is_shown_by(&[*end]), entry.seq, entry.id)
        })
    }
}

/// Returns the entries of the old version that a walk down a lane meets first.
fn old_ends(dag: &Dag, tip: EntryIndex) -> Vec<EntryIndex> {
    let member = &dag.entry(tip).member;
    let mut ends = Vec::new();
    let mut visited = BTreeSet::new();
    let mut pending = vec![tip];
    while let Some(index) = pending.pop() {
        let entry = dag.entry(index);
        if entry.member != *member || entry.id == dag.ledger() || !visited.insert(index) {
            continue;
        }
        if is_upgraded(dag, entry.charter) {
            pending.extend(&entry.parents);
        } else {
            ends.push(index);
        }
    }
    ends
}

/// Returns whether a charter has a later format version than the genesis.
pub fn is_upgraded(dag: &Dag, charter: EntryId) -> bool {
    dag.version(charter) > dag.version(dag.ledger())
}

/// Returns the name of the lane ref on which an entry belongs.
pub fn lane_of(dag: &Dag, index: EntryIndex) -> String {
    let (refs, entry) = (LedgerRefs::of(dag.ledger()), dag.entry(index));
    if is_upgraded(dag, entry.charter) {
        refs.lane2(&entry.member)
    } else {
        refs.lane(&entry.member)
    }
}

/// Returns the refs of a lane that ends at this entry. `lane/` sorts before `lane2/`.
pub(super) fn lane_refs(loaded: &Loaded, tip: EntryIndex) -> BTreeMap<String, Oid> {
    let dag = loaded.tally.dag();
    let mut ends = vec![tip];
    if is_upgraded(dag, dag.entry(tip).charter)
        && let Some(upgrade) = Upgrade::of(&loaded.tally)
        && let Some(old_end) = upgrade.old_end(loaded, tip)
    {
        ends.push(old_end);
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
    let refs = LedgerRefs::of(tally.dag().ledger());
    if is_upgraded(tally.dag(), tally.charter_in_force())
        && let Some(end) = value(&refs.lane2(member))
    {
        return Some(end);
    }
    value(&refs.lane(member))
}
