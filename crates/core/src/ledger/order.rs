//! The order of entries and statements: which of them are ancestors of others. The arrival of
//! entries has no influence on it.
//!
//! Whether an entry is an ancestor of another takes one lookup in the tables of `ancestry/`,
//! however many entries lie between.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

use super::dag::Dag;
use super::marks::{Mark, Marks};
use super::place::{EntryIndex, Place};

/// The statements that several places in a ledger all know.
#[derive(Debug, Clone)]
pub struct Common {
    /// How many entries of each segment all places know.
    counts: BTreeMap<u32, u32>,
    /// For an entry that contains one of the places: how many of its statements are known there.
    /// They are the statements before the place.
    statements: BTreeMap<EntryIndex, usize>,
}

impl Dag {
    /// Returns whether `ancestor` is `index` itself or one of its ancestors.
    pub fn reaches(&self, ancestor: EntryIndex, index: EntryIndex) -> bool {
        if ancestor == EntryIndex::GENESIS {
            return true;
        }
        if index == EntryIndex::GENESIS {
            return false;
        }
        let (earlier, later) = (self.entry(ancestor), self.entry(index));
        if earlier.segment == later.segment {
            return earlier.position <= later.position;
        }
        let known = self.ancestries.count(later.ancestry, earlier.segment);
        known > earlier.position
    }

    /// Returns how many ancestors an entry has, without the genesis. Each entry has more than any of
    /// its ancestors.
    pub fn ancestor_count(&self, index: EntryIndex) -> u64 {
        let entry = self.entry(index);
        let known = self.ancestries.total(entry.ancestry);
        let own = self.ancestries.count(entry.ancestry, entry.segment);
        known - u64::from(own) + u64::from(entry.position)
    }

    /// Returns whether the statement at `earlier` is among the ancestors of the one at `later`: in
    /// an ancestor of its entry, or before it in the same entry.
    pub fn precedes(&self, earlier: Place, later: Place) -> bool {
        if earlier.entry == later.entry {
            return earlier.statement < later.statement;
        }
        self.reaches(earlier.entry, later.entry)
    }

    /// Returns an entry and its ancestors, without those that `known` reaches. Returns all of them
    /// if `known` is `None`.
    ///
    /// The time is in proportion to the result, however long the ledger is.
    pub fn added(&self, tip: EntryIndex, known: Option<EntryIndex>) -> BTreeSet<EntryIndex> {
        let mut pending = vec![tip];
        let mut added = BTreeSet::new();
        while let Some(index) = pending.pop() {
            let is_known = known.is_some_and(|known| self.reaches(index, known));
            if !is_known && added.insert(index) {
                pending.extend(&self.entry(index).parents);
            }
        }
        added
    }

    /// Returns what all of these places know. Ask for one statement with [`Dag::is_common`].
    pub fn common(&self, places: impl Iterator<Item = Place>) -> Common {
        // Of several places in one segment, the first one knows the least.
        let mut first: BTreeMap<u32, Place> = BTreeMap::new();
        for place in places {
            let segment = self.entry(place.entry).segment;
            let known = first.entry(segment).or_insert(place);
            *known = (*known).min(place);
        }
        let knowledge = first.values().map(|at| self.entry(at.entry).knowledge());
        let counts = self.ancestries.common(&knowledge.collect::<Vec<_>>());
        let statements = first.values().map(|at| (at.entry, at.statement)).collect();
        Common { counts, statements }
    }

    /// Returns whether the statement at `place` is known to all places that `common` was made for.
    pub fn is_common(&self, place: Place, common: &Common) -> bool {
        let entry = self.entry(place.entry);
        let known = common.counts.get(&entry.segment);
        let is_entry_known = known.is_some_and(|known| *known > entry.position);
        let statements = common.statements.get(&place.entry);
        is_entry_known && statements.is_none_or(|known| place.statement < *known)
    }

    /// Adds the position of a statement to `marks`, with a value for [`Dag::knows`].
    pub fn mark<T>(&self, marks: &mut Marks<T>, place: Place, value: T) {
        let entry = self.entry(place.entry);
        marks.add(Mark {
            segment: entry.segment,
            position: entry.position,
            statement: place.statement,
            value,
        });
    }

    /// Returns whether the statement at `later` knows a marked statement whose value `wanted`
    /// accepts.
    ///
    /// The search looks only at marks on segments of which the later entry knows something, and at
    /// a few beside them. So marks on other branches cost nothing.
    pub fn knows<T>(&self, later: Place, marks: &Marks<T>, wanted: impl Fn(&T) -> bool) -> bool {
        let entry = self.entry(later.entry);
        let end = (entry.position, later.statement);
        for mark in marks.on(entry.segment) {
            if (mark.position, mark.statement) < end && wanted(&mark.value) {
                return true;
            }
        }
        let others = marks.in_order();
        self.ancestries.knows_any(entry.ancestry, others, &wanted)
    }

    /// Returns all entries, parents before their children. Entries that are no ancestors of each
    /// other are sorted by the time that they claim, and then by id. So everybody gets the same
    /// order.
    pub fn history(&self) -> Vec<EntryIndex> {
        let mut history = Vec::from_iter(self.history_back());
        history.reverse();
        history
    }

    /// Returns [`Dag::history`] from its end. Reads entries only as they are needed.
    pub fn history_back(&self) -> impl Iterator<Item = EntryIndex> {
        // That order takes an entry only when no earlier one is ready. So it is sorted by
        // `latest_time`, and the entries with the same such time can be ordered by themselves.
        let key = |index: EntryIndex| (self.entry(index).latest_time, index);
        let mut pending = BTreeSet::from_iter(self.childless().map(key));
        let groups = std::iter::from_fn(move || {
            let (time, _) = *pending.last()?;
            let mut group = BTreeSet::new();
            while pending.last().is_some_and(|(next, _)| *next == time) {
                let (_, index) = pending.pop_last()?;
                pending.extend(self.entry(index).parents.iter().copied().map(key));
                group.insert(index);
                // After one entry with a wrong clock, all later ones have the same such time.
                let rest = pending.range((time, EntryIndex::GENESIS)..);
                if self.all_build_on(&group, rest.map(|(_, index)| *index)) {
                    break;
                }
            }
            Some(self.parents_first(&group).into_iter().rev())
        });
        groups.flatten()
    }

    /// Returns whether each of a few entries builds on all the earlier ones, and so comes after them
    /// in any order. Returns `false` where that would take long to find out.
    fn all_build_on(
        &self,
        later: &BTreeSet<EntryIndex>,
        mut earlier: impl Iterator<Item = EntryIndex>,
    ) -> bool {
        const FEW: usize = 256;
        let is_below = |index| later.iter().all(|it| self.reaches(index, *it));
        later.len() <= FEW && earlier.by_ref().take(FEW).all(is_below) && earlier.next().is_none()
    }

    /// Sorts some entries as [`Dag::history`] does, as if all others came before them.
    fn parents_first(&self, entries: &BTreeSet<EntryIndex>) -> Vec<EntryIndex> {
        let mut children: BTreeMap<EntryIndex, Vec<EntryIndex>> = BTreeMap::new();
        // How many parents of each entry are not in the result yet.
        let mut missing_parents: BTreeMap<EntryIndex, usize> = BTreeMap::new();
        for &index in entries {
            for parent in &self.entry(index).parents {
                if entries.contains(parent) {
                    children.entry(*parent).or_default().push(index);
                    *missing_parents.entry(index).or_default() += 1;
                }
            }
        }
        // The heap returns the greatest item first, and the earliest entry must come first.
        let ranked = |index: &EntryIndex| {
            let entry = self.entry(*index);
            Reverse((entry.time, entry.id, *index))
        };
        let first = entries
            .iter()
            .filter(|it| !missing_parents.contains_key(it));
        let mut ready = BinaryHeap::from_iter(first.map(ranked));
        let mut sorted = Vec::with_capacity(entries.len());
        while let Some(Reverse((_, _, index))) = ready.pop() {
            sorted.push(index);
            for child in children.get(&index).into_iter().flatten() {
                let missing = missing_parents.entry(*child).or_default();
                *missing = missing.saturating_sub(1);
                if *missing == 0 {
                    ready.push(ranked(child));
                }
            }
        }
        sorted
    }
}
