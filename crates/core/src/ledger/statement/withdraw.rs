//! The statement `withdraw`: the proposer no longer supports its proposal.

use serde::{Deserialize, Serialize};

use super::form::Form;
use crate::id::EntryId;

/// A withdrawal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Withdraw {
    /// The proposal.
    pub proposal: EntryId,
}

impl Form for Withdraw {
    fn subject_words(&self) -> String {
        format!("withdraw {}", self.proposal.short())
    }

    fn proposal(&self) -> Option<EntryId> {
        Some(self.proposal)
    }
}
