//! The statement `review`: a member's judgement of a proposal.

use serde::{Deserialize, Serialize};

use super::form::Form;
use super::text::{check_evidence, check_text};
use crate::id::EntryId;
use crate::ledger::reject::Reject;

/// The answer of a review.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "schemars", derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// The change is good.
    Approve,
    /// The change is not good.
    Reject,
    /// No judgement.
    Abstain,
}

impl Verdict {
    /// Returns the name of the answer in JSON and in subject lines.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Approve => "approve",
            Self::Reject => "reject",
            Self::Abstain => "abstain",
        }
    }
}

/// A judgement with its reasons.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Review {
    /// What the judgement rests on: commands, links or digests, as free text of one line each.
    pub evidence: Vec<String>,
    /// The proposal.
    pub proposal: EntryId,
    /// The reasons.
    pub text: String,
    /// The judgement.
    pub verdict: Verdict,
}

impl Form for Review {
    fn subject_words(&self) -> String {
        format!("{} {}", self.verdict.as_str(), self.proposal.short())
    }

    fn check_form(&self) -> Result<(), Reject> {
        check_evidence(&self.evidence)?;
        check_text(&self.text)
    }

    fn proposal(&self) -> Option<EntryId> {
        Some(self.proposal)
    }
}
