//! The statement `propose-answer`: proposes the answer to a question.

use serde::{Deserialize, Serialize};

use super::form::Form;
use super::text::{check_line, check_text};
use crate::id::EntryId;
use crate::ledger::limits;
use crate::ledger::reject::Reject;

/// A proposed answer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AnswerProposal {
    /// The last decided answer, which this one would supersede, or the question.
    pub base: EntryId,
    /// The question.
    pub question: EntryId,
    /// The reasons.
    pub text: String,
    /// The answer in one line.
    pub title: String,
}

impl Form for AnswerProposal {
    fn subject_words(&self) -> String {
        "propose answer".to_owned()
    }

    fn check_form(&self) -> Result<(), Reject> {
        check_line("answer", &self.title, limits::TITLE_BYTES)?;
        check_text(&self.text)
    }
}
