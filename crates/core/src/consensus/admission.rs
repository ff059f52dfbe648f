//! Admission: which entries are still admitted under the charter in force. The necessary data is
//! computed once for any number of entries. Knows neither refs nor remotes.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use super::tally::{Proposal, Tally};
use crate::charter::{Charter, MemberName};
use crate::ledger::{Dag, Entry, EntryIndex, Statement};

/// Checks whether entries are still admitted.
pub struct Admission<'a> {
    tally: &'a Tally,
    /// The last admitted entries of each former member. Computed on first use.
    lasts: OnceCell<BTreeMap<&'a MemberName, Vec<EntryIndex>>>,
}

impl<'a> Admission<'a> {
    /// Returns the admission under the charter in force of this tally.
    pub fn of(tally: &'a Tally) -> Self {
        Self {
            tally,
            lasts: OnceCell::new(),
        }
    }

    /// Returns whether an entry is still admitted.
    ///
    /// Every entry of a member is admitted. An entry of a former member is admitted if the last
    /// entry that the removal names is this entry or builds on it. The same holds for a vote of the
    /// former member that a decision needs.
    pub fn admits(&self, index: EntryIndex) -> bool {
        let dag = self.tally.dag();
        let author = &dag.entry(index).member;
        let Some(in_force) = dag.charter(self.tally.charter_in_force()) else {
            return true;
        };
        // No entry of the version in force could build on it.
        if dag.version(dag.entry(index).charter) > in_force.charter.version() {
            return false;
        }
        let removed = in_force.charter.removed();
        if !removed.iter().any(|removal| removal.name == *author) {
            return true;
        }
        let lasts = self.lasts.get_or_init(|| lasts(self.tally)).get(author);
        lasts
            .into_iter()
            .flatten()
            .any(|last| dag.reaches(index, *last))
    }
}

impl Tally {
    /// Returns whether no vote can ever know a proposal: its entry is no longer admitted, and no member
    /// has built on it.
    pub(super) fn is_stranded(&self, proposal: &Proposal) -> bool {
        let entry = proposal.place.entry;
        if Admission::of(self).admits(entry) {
            return false;
        }
        let in_force = self.dag.charter(self.charter_in_force());
        let members = in_force.into_iter().flat_map(|it| it.charter.members());
        members
            .flat_map(|it| self.dag.tips(&it.name))
            .all(|tip| !self.dag.reaches(entry, tip))
    }
}

fn lasts(tally: &Tally) -> BTreeMap<&MemberName, Vec<EntryIndex>> {
    let dag = tally.dag();
    let mut lasts = BTreeMap::new();
    let Some(node) = dag.charter(tally.charter_in_force()) else {
        return lasts;
    };
    for removal in node.charter.removed() {
        let named = removal.last.and_then(|id| dag.find(id));
        let mut admitted = Vec::from_iter(named);
        // The search goes back from the ends of the lane, and stops at the first admitted entries.
        let mut pending = BTreeSet::from_iter(dag.tips(&removal.name));
        while let Some(index) = pending.pop_last() {
            let entry = dag.entry(index);
            if entry.member != removal.name || named.is_some_and(|it| dag.reaches(index, it)) {
                continue;
            }
            if has_needed_vote(tally, &node.charter, entry) {
                admitted.push(index);
            } else {
                pending.extend(&entry.parents);
            }
        }
        lasts
            .entry(&removal.name)
            .or_insert_with(|| latest(dag, admitted));
    }
    lasts
}

/// Returns whether an entry has a precommit that a decision needs, because too few of the remaining
/// members precommitted. Without it a clone would not know the decision. Then nothing that builds on
/// the decision would count in that clone.
fn has_needed_vote(tally: &Tally, charter: &Charter, entry: &Entry) -> bool {
    let votes = entry.statements.iter().filter_map(Statement::vote);
    for decision in votes.filter_map(|vote| tally.decision(vote.proposal)) {
        let staying = decision
            .precommits
            .keys()
            .filter(|member| charter.member(member).is_some())
            .count();
        if decision.precommits.get(&entry.member) == Some(&entry.id)
            && staying < tally.quorum(decision.charter)
        {
            return true;
        }
    }
    false
}

/// Returns the entries that no other one of them builds on. For a lane without forks, this is the
/// last one.
fn latest(dag: &Dag, mut entries: Vec<EntryIndex>) -> Vec<EntryIndex> {
    // An entry builds on no entry that comes before it in this order.
    entries.sort_unstable_by(|a, b| b.cmp(a));
    let mut latest: Vec<EntryIndex> = Vec::new();
    for entry in entries {
        if !latest.iter().any(|later| dag.reaches(entry, *later)) {
            latest.push(entry);
        }
    }
    latest
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::id::Oid;
    use crate::ledger::parse;
    use crate::ledger::testing::signed_line;

    #[test]
    fn only_the_last_entry_of_a_lane_is_kept() {
        let mut commits = Vec::new();
        signed_line(50, None, |raw| {
            let oid = Oid::new([commits.len() as u8; 20]);
            commits.push((parse(raw).unwrap(), oid));
            oid
        });
        let mut commits = commits.into_iter();
        let (genesis, oid) = commits.next().unwrap();
        let mut tally = Tally::found(genesis, oid).unwrap();
        let all: Vec<_> = commits
            .map(|(entry, oid)| tally.insert(entry, oid).unwrap())
            .collect();
        let last = *all.last().unwrap();
        assert_eq!(latest(tally.dag(), all), [last]);
    }
}
