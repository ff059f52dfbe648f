//! The statement `override`: the approval before it replaces the approvals of a quorum.

use serde::{Deserialize, Serialize};

use super::form::Form;
use crate::charter::Version;
use crate::id::EntryId;

/// An override. It follows an approval of the same proposal in its entry, which has the reasons.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Override {
    /// The proposal.
    pub proposal: EntryId,
}

impl Form for Override {
    fn subject_words(&self) -> String {
        format!("override {}", self.proposal.short())
    }

    fn exists_in(&self, version: Version) -> bool {
        version.has_policy
    }

    fn proposal(&self) -> Option<EntryId> {
        Some(self.proposal)
    }
}
