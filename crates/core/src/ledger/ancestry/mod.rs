//! Tables of what entries know: how many entries of each segment are among an entry's ancestors.
//! `dag.rs` defines segments. This module knows nothing of entries.
//!
//! An entry knows almost the same as its parents. So the tables share memory:
//!
//! - A table is a tree. Each node has 16 branches. At each level, four bits of a segment's number
//!   choose the branch.
//! - Equal nodes are stored once, whichever tables they belong to.
//!
//! So a lookup takes one step for each hexadecimal digit of the number of segments. A join takes
//! time in proportion to the differences between the tables. Joining the same tables again takes
//! no memory.
//!
//! Sharing does not help when somebody joins many tables that all differ. Then each join can take
//! one node for every 16 segments. The store adds up the cost of all joins, so that a caller can
//! set a limit.

mod common;
#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};

use serde::{Deserialize, Serialize};

use super::marks::Mark;
use crate::lazy_table::{LazyList, Stored, TableReader, TableWriter};

/// The number of branches of a node.
const BRANCHES: usize = 16;

/// The number of bits that choose one of the branches.
const BITS: u32 = 4;

/// The branches of a node. At level 0 they are counts of entries. At higher levels they are numbers
/// of nodes one level lower. Zero means that nothing is known there.
type Node = [u32; BRANCHES];

/// The table of one entry: a tree in an [`AncestryStore`].
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) struct Ancestry {
    /// The number of the topmost node. Numbers start at 1. Zero stands for the empty table.
    node: u32,
    /// The level of the topmost node.
    level: u8,
}

/// The first entries of a segment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct SegmentCount {
    /// The number of the segment.
    pub(super) segment: u32,
    /// How many of its entries, from the first one on.
    pub(super) count: u32,
}

/// What one entry knows: a table, and its own segment up to the entry itself.
#[derive(Debug, Clone, Copy)]
pub(super) struct Knowledge {
    pub(super) table: Ancestry,
    /// This count replaces what the table has for the segment.
    pub(super) own: SegmentCount,
}

/// The nodes of all tables of a ledger.
#[derive(Debug, Clone, Default)]
pub(super) struct AncestryStore {
    nodes: LazyList<Node>,
    /// The number of each node, by a keyed hash of its branches. Nodes that were read from bytes
    /// are missing here, because a search for them would decode them all.
    numbers: HashMap<u64, u32>,
    hashing: RandomState,
    /// The memory of all nodes that joins have added, in bytes.
    memory_cost: usize,
    /// The time that joins have taken, expressed in bytes.
    time_cost: usize,
}

/// The memory that a new node takes, in bytes: the node, and its item in `numbers`.
const NODE_MEMORY: usize = size_of::<Node>() + 48;

/// The cost of looking at one table during a join, in bytes. It takes about as long as hashing so
/// many bytes.
const LOOK_COST: usize = 8;

/// Returns the branch that leads to a segment from a node of this level.
fn branch(segment: u32, level: u8) -> usize {
    (segment.unbounded_shr(u32::from(level) * BITS) as usize) % BRANCHES
}

/// Returns the level of the lowest table that has room for the segment.
fn level_for(segment: u32) -> u8 {
    (segment.checked_ilog2().unwrap_or(0) / BITS) as u8
}

/// Returns the counts whose segments lie in one branch of a node. The counts are sorted by segment.
fn counts_in(counts: &[SegmentCount], level: u8, number: usize) -> &[SegmentCount] {
    let first = counts.partition_point(|count| branch(count.segment, level) < number);
    let end = counts.partition_point(|count| branch(count.segment, level) <= number);
    counts.get(first..end).unwrap_or_default()
}

impl Ancestry {
    fn is_empty(self) -> bool {
        self.node == 0
    }
}

impl AncestryStore {
    fn node(&self, number: u32) -> Option<&Node> {
        lookups::count(1);
        self.nodes.get(number.checked_sub(1)? as usize)
    }

    /// Returns one branch of a node. Returns 0 if there is no such node.
    fn branch_of(&self, node: u32, number: usize) -> u32 {
        let node = self.node(node);
        node.and_then(|node| node.get(number)).copied().unwrap_or(0)
    }

    /// Returns how many entries of the segment are known.
    pub(super) fn count(&self, known: Ancestry, segment: u32) -> u32 {
        lookups::count(1);
        if known.is_empty() || level_for(segment) > known.level {
            return 0;
        }
        let mut value = known.node;
        for level in (0..=known.level).rev() {
            value = self.branch_of(value, branch(segment, level));
            if value == 0 {
                return 0;
            }
        }
        value
    }

    /// Returns how many entries of all segments are known.
    pub(super) fn total(&self, known: Ancestry) -> u64 {
        self.total_below(known.node, known.level)
    }

    fn total_below(&self, node: u32, level: u8) -> u64 {
        let Some(branches) = self.node(node) else {
            return 0;
        };
        let mut total = 0;
        for &branch in branches {
            if level == 0 {
                total += u64::from(branch);
            } else if branch != 0 {
                total += self.total_below(branch, level - 1);
            }
        }
        total
    }

    /// Returns whether a table knows one of the marks that `wanted` accepts. The marks are sorted.
    ///
    /// The search descends only where both the table and the marks have something.
    pub(super) fn knows_any<T>(
        &self,
        known: Ancestry,
        marks: &[Mark<T>],
        wanted: &impl Fn(&T) -> bool,
    ) -> bool {
        if let [only] = marks {
            return self.count(known, only.segment) > only.position && wanted(&only.value);
        }
        // The table has no room for later segments, so it knows nothing of them.
        let end = marks.partition_point(|mark| level_for(mark.segment) <= known.level);
        let within = marks.get(..end).unwrap_or_default();
        self.knows_any_below(known, within, wanted)
    }

    /// Searches for marks on segments that the table has room for. See [`Self::knows_any`].
    fn knows_any_below<T>(
        &self,
        known: Ancestry,
        marks: &[Mark<T>],
        wanted: &impl Fn(&T) -> bool,
    ) -> bool {
        if marks.is_empty() {
            return false;
        }
        let Some(node) = self.node(known.node) else {
            return false;
        };
        let value = |number: usize| node.get(number).copied().unwrap_or(0);
        let Some(lower) = known.level.checked_sub(1) else {
            lookups::count(marks.len() as u64);
            return marks
                .iter()
                .any(|mark| value(branch(mark.segment, 0)) > mark.position && wanted(&mark.value));
        };
        let mut rest = marks;
        while let Some(first) = rest.first() {
            let number = branch(first.segment, known.level);
            let end = rest.partition_point(|mark| branch(mark.segment, known.level) <= number);
            let (in_branch, others) = rest.split_at(end);
            let below = Ancestry {
                node: value(number),
                level: lower,
            };
            if !below.is_empty() && self.knows_any_below(below, in_branch, wanted) {
                return true;
            }
            rest = others;
        }
        false
    }

    /// Returns the table of everything that one of the tables knows or one of the counts names. The
    /// counts are sorted by segment, and name each segment once.
    pub(super) fn join(&mut self, mut tables: Vec<Ancestry>, counts: &[SegmentCount]) -> Ancestry {
        tables.retain(|table| !table.is_empty());
        tables.sort_unstable();
        tables.dedup();
        let needed = counts.last().map(|last| level_for(last.segment));
        let levels = tables.iter().map(|table| table.level).chain(needed);
        let Some(level) = levels.max() else {
            return Ancestry::default();
        };
        let node = self.join_at(level, &tables, counts);
        Ancestry { node, level }
    }

    /// Joins tables into a node of this level, which is at least the level of each table. Returns
    /// the number of the node, or 0 if there is nothing to join.
    fn join_at(&mut self, level: u8, tables: &[Ancestry], counts: &[SegmentCount]) -> u32 {
        match (tables, counts) {
            ([], []) => return 0,
            ([only], []) if only.level == level => return only.node,
            _ => {}
        }
        let cost = LOOK_COST * (tables.len() + counts.len());
        self.time_cost = self.time_cost.saturating_add(cost);
        let joined = match level.checked_sub(1) {
            None => self.greatest(tables, counts),
            Some(lower) => std::array::from_fn(|number| {
                let below = self.all_below(level, tables, number);
                self.join_at(lower, &below, counts_in(counts, level, number))
            }),
        };
        // Often one of the tables already knows everything.
        let same = tables
            .iter()
            .find(|table| table.level == level && self.node(table.node) == Some(&joined));
        match same {
            Some(table) => table.node,
            None => self.add(joined),
        }
    }

    /// Returns a node of level 0 with the greatest count of each branch.
    fn greatest(&self, tables: &[Ancestry], counts: &[SegmentCount]) -> Node {
        let mut greatest = Node::default();
        let nodes = tables.iter().filter_map(|table| self.node(table.node));
        for node in nodes {
            for (count, other) in greatest.iter_mut().zip(node) {
                *count = (*count).max(*other);
            }
        }
        for named in counts {
            if let Some(count) = greatest.get_mut(branch(named.segment, 0)) {
                *count = (*count).max(named.count);
            }
        }
        greatest
    }

    /// Returns the part of a table that lies in one branch of a node of this level.
    ///
    /// A table of a lower level lies in the first branch as a whole.
    fn below(&self, table: Ancestry, level: u8, number: usize) -> Ancestry {
        if table.level < level {
            let is_first = number == 0;
            return if is_first { table } else { Ancestry::default() };
        }
        match self.branch_of(table.node, number) {
            0 => Ancestry::default(),
            node => Ancestry {
                node,
                level: level.saturating_sub(1),
            },
        }
    }

    /// Returns the parts of all tables that lie in one branch, each part once. Leaves out empty
    /// parts.
    fn all_below(&self, level: u8, tables: &[Ancestry], number: usize) -> Vec<Ancestry> {
        let below = tables.iter().map(|table| self.below(*table, level, number));
        let mut parts: Vec<_> = below.filter(|part| !part.is_empty()).collect();
        parts.sort_unstable();
        parts.dedup();
        parts
    }

    /// Returns the number of a node with these branches. Adds the node if it is new.
    fn add(&mut self, node: Node) -> u32 {
        let hash = self.hashing.hash_one(node);
        if let Some(&number) = self.numbers.get(&hash)
            && self.node(number) == Some(&node)
        {
            return number;
        }
        self.nodes.push(node);
        self.memory_cost = self.memory_cost.saturating_add(NODE_MEMORY);
        let number = self.nodes.len() as u32;
        self.numbers.insert(hash, number);
        number
    }

    /// Returns what all joins have cost since the store was created or read: the memory that they
    /// take, and their time. The unit is bytes.
    pub(super) fn cost(&self) -> usize {
        self.memory_cost.saturating_add(self.time_cost)
    }

    /// Returns the time part of the cost.
    pub(super) fn time_cost(&self) -> usize {
        self.time_cost
    }

    pub(super) fn write_to(&self, writer: &mut TableWriter<'_>) {
        self.nodes.write_to(writer);
    }

    pub(super) fn read_from(reader: &mut TableReader) -> Option<Self> {
        Some(Self {
            nodes: LazyList::read_from(reader)?,
            ..Self::default()
        })
    }
}

/// A counter of steps in tables, for each thread. Tests use it to limit how work may grow. Only
/// debug builds count.
#[cfg(debug_assertions)]
pub mod lookups {
    use std::cell::Cell;

    thread_local! {
        static MADE_SO_FAR: Cell<u64> = const { Cell::new(0) };
    }

    /// Returns how many steps this thread has taken.
    pub fn made() -> u64 {
        MADE_SO_FAR.get()
    }

    pub(super) fn count(lookups: u64) {
        MADE_SO_FAR.set(MADE_SO_FAR.get().wrapping_add(lookups));
    }
}

/// A release build counts nothing.
#[cfg(not(debug_assertions))]
mod lookups {
    pub(super) fn count(_: u64) {}
}
