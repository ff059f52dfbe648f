//! Finds the changes that are built on each other. Knows nothing of what the changes are for.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::Oid;

use super::ancestry::Ancestry;
use super::database::Objects;

/// For each of some changes, its commit and the commits of the others that it brings along.
pub struct Stacks<K>(BTreeMap<K, (Oid, BTreeSet<Oid>)>);

impl<K: Ord> Stacks<K> {
    /// Compares changes, each with a key and the values of its ref before and after. Walks the new
    /// commits of each change once. A change whose commits are missing contains no other one.
    pub(crate) fn among(
        objects: &Objects,
        changes: impl IntoIterator<Item = (K, Option<Oid>, Option<Oid>)>,
    ) -> Self {
        let moves: Vec<_> = changes
            .into_iter()
            .filter_map(|(key, from, to)| Some((key, from?, to?)))
            .collect();
        let tips = moves.iter().map(|(_, _, to)| *to).collect();
        let mut ancestry = Ancestry::new(objects);
        let mut stacks = BTreeMap::new();
        for (key, from, to) in moves {
            // A change whose commits cannot be read is built on no other one.
            let mut below = ancestry
                .new_among(&tips, to, Some(from))
                .unwrap_or_default();
            below.remove(&to);
            stacks.insert(key, (to, below));
        }
        Self(stacks)
    }

    /// Returns whether one of two changes is built on the other one.
    pub fn are_stacked(&self, one: &K, other: &K) -> bool {
        let (Some((one, below_one)), Some((other, below_other))) =
            (self.0.get(one), self.0.get(other))
        else {
            return false;
        };
        below_one.contains(other) || below_other.contains(one)
    }
}
