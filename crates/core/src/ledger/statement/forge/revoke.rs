//! The statement `revoke`: a proposal must not be merged after a commit.

use serde::{Deserialize, Serialize};

use crate::id::{EntryId, Oid};
use crate::ledger::reject::Reject;
use crate::ledger::statement::form::Form;
use crate::ledger::statement::text::check_text;

/// A voter's revocation of a proposal, or an owner's veto.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Revoke {
    /// The value of the branch after which the proposal must not be merged.
    pub commit: Oid,
    /// The proposal.
    pub proposal: EntryId,
    /// The reason. No rule reads it.
    pub text: String,
    /// Whether this is an owner's veto.
    pub veto: bool,
}

impl Form for Revoke {
    fn subject_words(&self) -> String {
        let word = if self.veto { "veto" } else { "revoke" };
        format!("{word} {}", self.proposal.short())
    }

    fn check_form(&self) -> Result<(), Reject> {
        check_text(&self.text)
    }

    fn objects(&self) -> Vec<Oid> {
        vec![self.commit]
    }

    fn proposal(&self) -> Option<EntryId> {
        Some(self.proposal)
    }
}
