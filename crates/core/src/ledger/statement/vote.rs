//! What the statements of both phases of voting have in common.

use serde::{Deserialize, Serialize};

use crate::id::EntryId;
use crate::ledger::round::Round;

/// The phase of a vote.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "schemars", derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
pub enum Phase {
    /// The first phase.
    Prevote,
    /// The second phase. Precommits for one proposal by q members, all of one round, decide it.
    Precommit,
}

/// The vote that a statement casts. The charter of the vote is the entry's charter, and its slot is
/// the proposal's slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VoteStatement {
    /// The phase of the vote.
    pub phase: Phase,
    /// The round of the vote.
    pub round: Round,
    /// The proposal that the vote is for.
    pub proposal: EntryId,
}
