//! The places of entries and statements in a ledger.

use serde::{Deserialize, Serialize};

/// The number of an entry, in the order of insertion. It has no meaning outside one [`Dag`](super::Dag).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct EntryIndex(u32);

impl EntryIndex {
    /// The index of the genesis.
    pub(super) const GENESIS: Self = Self(0);

    /// Returns the index of the entry before which this many were inserted.
    pub(super) fn at(number: usize) -> Self {
        Self(number as u32)
    }

    pub(super) fn as_usize(self) -> usize {
        self.0 as usize
    }
}

/// The position of a statement: an entry, and the statement's number in the entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Place {
    /// The entry.
    pub entry: EntryIndex,
    /// The statement's number in the entry, from 0.
    pub statement: usize,
}

impl Place {
    /// Returns the place after the last statement of an entry.
    pub(crate) fn end_of(entry: EntryIndex) -> Self {
        Self {
            entry,
            statement: usize::MAX,
        }
    }
}
