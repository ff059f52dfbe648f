//! What one member said about one thing, in order, and whether its last word still supports it.
//! Knows neither proposals nor entries.

use serde::{Deserialize, Serialize};

use crate::id::EntryId;
use crate::mutation::Mutation;

/// The position of a statement in the lane of its member: the entry's sequence number, the entry's
/// id, and the statement's number in the entry.
pub(super) type Rank = (u64, EntryId, usize);

/// A member's answer, and its position in the member's lane.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Word<V> {
    pub(super) rank: Rank,
    pub(super) said: V,
}

/// What one member said about one proposal, or about one check of a proposal, in the order of the
/// member's lane.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Words<V>(Vec<Word<V>>);

impl<V> Default for Words<V> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<V> Words<V> {
    pub(super) fn add(&mut self, word: Word<V>) {
        let place = self.0.partition_point(|known| known.rank < word.rank);
        // Most members say one thing.
        self.0.reserve_exact(1);
        self.0.insert(place, word);
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Word<V>> {
        self.0.iter()
    }

    /// Returns the last word. Returns `None` if the member said nothing.
    pub(super) fn last(&self) -> Option<&Word<V>> {
        self.0.last()
    }
}

/// Whether a member still supports what it once supported.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Support {
    /// Whether the member's last word of support answers everything that it said against.
    pub(super) has_last_word: bool,
    pub(super) times_taken_back: usize,
}

impl Support {
    /// Returns whether the second taking-back has ended the support for good.
    pub(super) fn is_over(self) -> bool {
        self.times_taken_back >= 2 && !Mutation::SecondTakingBack.is_active()
    }

    pub(super) fn stands(self) -> bool {
        self.has_last_word && !self.is_over()
    }
}
