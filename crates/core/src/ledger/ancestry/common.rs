//! What several entries all know: the least count of each segment over all of their tables.
//!
//! Many entries share most of their tables. So the search descends into equal parts of tables once,
//! and remembers how many entries share each part.

use std::collections::BTreeMap;

use super::{Ancestry, AncestryStore, BITS, BRANCHES, Knowledge, branch, level_for, lookups};

/// A part of a table, and how many entries have this part.
#[derive(Debug, Clone, Copy)]
struct Shared {
    table: Ancestry,
    entries: usize,
}

/// A node of the tree that all tables follow.
#[derive(Debug, Clone, Copy)]
struct Position {
    level: u8,
    /// The first segment below this node.
    first: u32,
}

/// Merges equal parts, and adds up how many entries have them.
fn merged(parts: impl Iterator<Item = Shared>) -> Vec<Shared> {
    let mut parts: Vec<_> = parts.collect();
    parts.sort_unstable_by_key(|part| part.table);
    parts.dedup_by(|next, kept| {
        let is_same = next.table == kept.table;
        if is_same {
            kept.entries += next.entries;
        }
        is_same
    });
    parts
}

impl AncestryStore {
    /// Returns how many entries of each segment are known to all of these. Leaves out segments of
    /// which they have nothing in common. No two may have the same segment as their own.
    ///
    /// The time is at most in proportion to the nodes of all tables, each node counted once.
    pub(crate) fn common(&self, all: &[Knowledge]) -> BTreeMap<u32, u32> {
        let mut by_segment = all.to_vec();
        by_segment.sort_unstable_by_key(|known| known.own.segment);
        let tables = merged(all.iter().map(|known| Shared {
            table: known.table,
            entries: 1,
        }));
        let needed = by_segment
            .last()
            .map_or(0, |known| level_for(known.own.segment));
        let highest = all.iter().map(|known| known.table.level).max();
        let top = Position {
            level: highest.unwrap_or(0).max(needed),
            first: 0,
        };
        let mut common = BTreeMap::new();
        self.add_common(top, &tables, &by_segment, &mut common);
        common
    }

    /// Adds the common counts of all segments below one position. `tables` are the parts of all
    /// tables there. `own` are the entries whose own segment lies there, with their parts.
    fn add_common(
        &self,
        at: Position,
        tables: &[Shared],
        own: &[Knowledge],
        common: &mut BTreeMap<u32, u32>,
    ) {
        lookups::count(tables.len() as u64);
        // Where the table of an entry is empty, the entry knows at most its own segment. So nothing
        // else can be common. If two entries have an empty table there, nothing is common at all.
        let only = match tables.iter().find(|part| part.table.is_empty()) {
            None => None,
            Some(Shared { entries: 1, .. }) => {
                match own.iter().find(|known| known.table.is_empty()) {
                    Some(known) => Some(known.own.segment),
                    None => return,
                }
            }
            Some(_) => return,
        };
        let branches = match only {
            Some(segment) => branch(segment, at.level)..=branch(segment, at.level),
            None => 0..=BRANCHES - 1,
        };
        for number in branches {
            let first = at.first | (number as u32).unbounded_shl(u32::from(at.level) * BITS);
            let own = own.iter().filter(|known| {
                let segment = known.own.segment;
                branch(segment, at.level) == number && only.is_none_or(|only| only == segment)
            });
            let Some(level) = at.level.checked_sub(1) else {
                let count = self.least(tables, number, own.copied().next());
                if count > 0 {
                    common.insert(first, count);
                }
                continue;
            };
            let below = merged(tables.iter().map(|part| Shared {
                table: self.below(part.table, at.level, number),
                ..*part
            }));
            let own: Vec<_> = own
                .map(|known| Knowledge {
                    table: self.below(known.table, at.level, number),
                    ..*known
                })
                .collect();
            self.add_common(Position { level, first }, &below, &own, common);
        }
    }

    /// Returns the least count of one segment: a branch of nodes at level 0. `own` is the entry
    /// whose own segment it is, if there is one.
    fn least(&self, tables: &[Shared], number: usize, own: Option<Knowledge>) -> u32 {
        // The entry's own count replaces its table, unless another entry has the same table.
        let own_table = own.map(|own| own.table);
        let others = tables
            .iter()
            .filter(|part| Some(part.table) != own_table || part.entries > 1);
        let counts = others.map(|part| self.branch_of(part.table.node, number));
        let own_count = own.map(|known| known.own.count);
        counts.chain(own_count).min().unwrap_or(0)
    }
}
