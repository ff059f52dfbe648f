//! The statement `request`: binds a proposal to a pull request.

use serde::{Deserialize, Serialize};

use crate::charter::AccountId;
use crate::id::EntryId;
use crate::ledger::limits;
use crate::ledger::reject::{Reject, RejectReason};
use crate::ledger::statement::form::Form;
use crate::ledger::statement::text::check_line;

/// The pull request for which a proposal is made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PullRequest {
    /// The account that opened the request.
    pub account: AccountId,
    /// The name of that account. No rule reads it.
    pub login: String,
    /// The number of the request.
    pub number: u64,
    /// The proposal. `None` stands for the proposal of the same entry.
    pub proposal: Option<EntryId>,
    /// The address of the request's page. No rule reads it.
    pub url: String,
}

impl Form for PullRequest {
    fn subject_words(&self) -> String {
        format!("request {}", self.number)
    }

    fn check_form(&self) -> Result<(), Reject> {
        if !(1..=limits::INTEGER).contains(&self.number) {
            return Err(RejectReason::LimitExceeded.because("the number of the request"));
        }
        check_line("login", &self.login, limits::TITLE_BYTES)?;
        check_line("url", &self.url, limits::EVIDENCE_BYTES)
    }

    fn proposal(&self) -> Option<EntryId> {
        self.proposal
    }
}
