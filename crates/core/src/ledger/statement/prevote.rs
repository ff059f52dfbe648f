//! The statement `prevote`: a vote of the first phase.

use serde::{Deserialize, Serialize};

use super::form::Form;
use super::vote::{Phase, VoteStatement};
use crate::id::EntryId;
use crate::ledger::round::Round;

/// A vote of the first phase.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Prevote {
    /// The proposal.
    pub proposal: EntryId,
    /// The round.
    pub round: Round,
}

impl Form for Prevote {
    fn subject_words(&self) -> String {
        format!("prevote {} round {}", self.proposal.short(), self.round)
    }

    fn proposal(&self) -> Option<EntryId> {
        Some(self.proposal)
    }

    fn vote(&self) -> Option<VoteStatement> {
        Some(VoteStatement {
            phase: Phase::Prevote,
            round: self.round,
            proposal: self.proposal,
        })
    }
}
