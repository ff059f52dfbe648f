//! Parents: the entries that a member's next entry builds on. Pure functions over a tally. Knows
//! neither refs nor remotes.

use std::collections::{BTreeMap, BTreeSet};

use super::admission::Admission;
use super::tally::Tally;
use crate::charter::{MemberName, PublicKey};
use crate::id::EntryId;
use crate::ledger::{EntryIndex, limits};

/// Returns the parents of the member's next entry, at most [`limits::PARENTS`].
///
/// First come all of the member's own tips, the highest sequence number first. Then come the tips
/// of all other members, one of each member in turn. So a member with many forks displaces no
/// other.
pub fn parents_for(tally: &Tally, member: &MemberName) -> Vec<EntryIndex> {
    let dag = tally.dag();
    let mut parents = own_tips(tally, member);
    parents.sort_by_key(|tip| std::cmp::Reverse((dag.entry(*tip).seq, dag.entry(*tip).id)));
    let root = dag.find(dag.ledger());
    if parents.is_empty() {
        parents.extend(root);
    }
    let mut others: BTreeMap<&MemberName, Vec<EntryIndex>> = BTreeMap::new();
    for end in ends(tally).into_iter().filter(|end| Some(*end) != root) {
        let owner = &dag.entry(end).member;
        if owner != member {
            others.entry(owner).or_default().push(end);
        }
    }
    for tips in others.values_mut() {
        tips.sort_by_key(|tip| std::cmp::Reverse((dag.entry(*tip).seq, dag.entry(*tip).id)));
    }
    let turns = others.values().map(Vec::len).max().unwrap_or(0);
    for turn in 0..turns {
        for tips in others.values() {
            if let Some(tip) = tips.get(turn) {
                parents.push(*tip);
            }
        }
    }
    parents.truncate(limits::PARENTS);
    parents
}

/// Returns the tips of a member's lane that its key in the charter in force signed.
pub fn own_tips(tally: &Tally, member: &MemberName) -> Vec<EntryIndex> {
    tally.own_tips_under(tally.charter_in_force(), member)
}

/// Returns the admitted entries that no other admitted entry builds on.
///
/// A lane can go on after its member was removed. Its refused part may build on entries that no
/// admitted entry builds on. So these entries count as ends too.
fn ends(tally: &Tally) -> Vec<EntryIndex> {
    let (dag, admission) = (tally.dag(), Admission::of(tally));
    let (childless, mut refused): (Vec<_>, Vec<_>) =
        dag.childless().partition(|tip| admission.admits(*tip));
    let mut visited: BTreeSet<EntryIndex> = refused.iter().copied().collect();
    let mut parents_of_refused = BTreeSet::new();
    while let Some(index) = refused.pop() {
        for parent in &dag.entry(index).parents {
            if !visited.insert(*parent) {
                continue;
            }
            if admission.admits(*parent) {
                parents_of_refused.insert(*parent);
            } else {
                refused.push(*parent);
            }
        }
    }
    let mut ends_before_refused = Vec::new();
    for index in &parents_of_refused {
        let mut others = childless
            .iter()
            .chain(&parents_of_refused)
            .filter(|other| *other != index);
        if !others.any(|other| dag.reaches(*index, *other)) {
            ends_before_refused.push(*index);
        }
    }
    [childless, ends_before_refused].concat()
}

impl Tally {
    /// Returns the tips of a member's lane that the member's key in this charter signed. Returns
    /// all tips if the name is no member of the charter.
    ///
    /// Why: anybody can propose a charter that puts somebody's name beside a key of their own.
    /// Entries signed with that key are not the member's.
    pub fn own_tips_under(&self, charter: EntryId, member: &MemberName) -> Vec<EntryIndex> {
        let mut tips = self.dag.tips(member);
        if let Some(own) = self.key_under(charter, member) {
            tips.retain(|tip| self.key_under(self.dag.entry(*tip).charter, member) == Some(own));
        }
        tips
    }

    fn key_under(&self, charter: EntryId, member: &MemberName) -> Option<PublicKey> {
        Some(self.dag.charter(charter)?.charter.member(member)?.key)
    }
}
