//! The statement `check`: a member reports the result of a check on a proposal.

use serde::{Deserialize, Serialize};

use super::form::Form;
use super::text::{check_evidence, check_text};
use crate::charter::CheckName;
use crate::id::{Digest, EntryId};
use crate::ledger::reject::Reject;

/// A report on a check: a test run, a scan, or whatever the charter calls by this name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CheckReport {
    /// What the report rests on: commands, links or digests, as free text of one line each.
    pub evidence: Vec<String>,
    /// The SHA-256 of the log. `None` if there is none.
    pub log: Option<Digest>,
    /// The name of the check in the charter.
    pub name: CheckName,
    /// Whether the check passed.
    pub passed: bool,
    /// The proposal.
    pub proposal: EntryId,
    /// What happened, for people.
    pub text: String,
}

impl Form for CheckReport {
    fn subject_words(&self) -> String {
        let result = if self.passed { "pass" } else { "fail" };
        format!("{result} {} {}", self.name, self.proposal.short())
    }

    fn check_form(&self) -> Result<(), Reject> {
        check_evidence(&self.evidence)?;
        check_text(&self.text)
    }

    fn proposal(&self) -> Option<EntryId> {
        Some(self.proposal)
    }
}
