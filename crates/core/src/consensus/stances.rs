//! The stances that one member took on one thing, in order, and whether it still supports it.
//! Knows neither proposals nor entries.

use serde::{Deserialize, Serialize};

use crate::id::EntryId;
use crate::mutation::Mutation;

/// The position of a statement in the lane of its member: the entry's sequence number, the entry's
/// id, and the statement's number in the entry.
pub(super) type Rank = (u64, EntryId, usize);

/// A member's verdict or check result, and its position in the member's lane.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Stance<V> {
    pub(super) rank: Rank,
    pub(super) value: V,
}

/// What one member said about one proposal, or about one check of a proposal, in the order of the
/// member's lane.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Stances<V>(Vec<Stance<V>>);

impl<V> Default for Stances<V> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<V> Stances<V> {
    pub(super) fn add(&mut self, stance: Stance<V>) {
        let index = self.0.partition_point(|known| known.rank < stance.rank);
        // Most members say one thing.
        self.0.reserve_exact(1);
        self.0.insert(index, stance);
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Stance<V>> {
        self.0.iter()
    }

    /// Returns the latest stance. Returns `None` if the member said nothing.
    pub(super) fn last(&self) -> Option<&Stance<V>> {
        self.0.last()
    }
}

/// Whether a member still supports what it once supported.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Support {
    /// Whether the member's last supporting stance knows all its stances against.
    pub(super) has_last_word: bool,
    pub(super) retractions: usize,
}

impl Support {
    /// Returns whether the second retraction has ended the support for good.
    pub(super) fn is_over(self) -> bool {
        self.retractions >= 2 && !Mutation::SecondTakingBack.is_active()
    }

    pub(super) fn stands(self) -> bool {
        self.has_last_word && !self.is_over()
    }
}
