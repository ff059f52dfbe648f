//! The number of a round of voting.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A round of voting in a slot. Under each charter, the first round of a slot has the number 0.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[cfg_attr(feature = "schemars", derive(schemars::JsonSchema))]
#[serde(transparent)]
pub struct Round(u32);

impl Round {
    /// The first round.
    pub const FIRST: Round = Round(0);

    /// The last round that an entry can name.
    pub const LAST: Round = Round(u32::MAX);

    /// Returns the round with this number.
    pub const fn new(number: u32) -> Self {
        Self(number)
    }

    /// Returns the number of the round.
    pub const fn number(self) -> u32 {
        self.0
    }

    /// Returns the round after this one, or `None` if this is the last one.
    pub fn next(self) -> Option<Round> {
        self.0.checked_add(1).map(Round)
    }

    /// Returns the round before this one, or `None` if this is the first one.
    pub fn previous(self) -> Option<Round> {
        self.0.checked_sub(1).map(Round)
    }
}

impl fmt::Display for Round {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl From<u32> for Round {
    fn from(number: u32) -> Self {
        Self(number)
    }
}
