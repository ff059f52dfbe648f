//! The statement `comment`: a member tells the author of a proposal something, without a verdict.

use serde::{Deserialize, Serialize};

use super::form::Form;
use super::text::check_text;
use crate::charter::Version;
use crate::id::EntryId;
use crate::ledger::reject::{Reject, RejectReason};

/// A comment on a proposal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Comment {
    /// The proposal.
    pub proposal: EntryId,
    /// What the member says. It is not empty.
    pub text: String,
}

impl Form for Comment {
    fn subject_words(&self) -> String {
        format!("comment {}", self.proposal.short())
    }

    fn exists_in(&self, version: Version) -> bool {
        version.has_comments
    }

    fn check_form(&self) -> Result<(), Reject> {
        if self.text.is_empty() {
            return Err(RejectReason::BadText.because("the comment is empty"));
        }
        check_text(&self.text)
    }

    fn proposal(&self) -> Option<EntryId> {
        Some(self.proposal)
    }
}
