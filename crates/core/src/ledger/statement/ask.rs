//! The statement `ask`: opens a question that members answer by a decision.

use serde::{Deserialize, Serialize};

use super::form::Form;
use super::text::{check_count, check_line, check_text, check_title};
use crate::charter::QuestionSlug;
use crate::ledger::limits;
use crate::ledger::reject::Reject;

/// A question. It has the id of its entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Ask {
    /// Answers to choose from. They bind nobody: a member may propose another answer.
    pub options: Vec<String>,
    /// How members understand the question until it is answered. `None` if nobody should rely on
    /// anything.
    pub reading: Option<String>,
    /// A short name for people. Several questions may have the same.
    pub slug: QuestionSlug,
    /// A description.
    pub text: String,
    /// The question in one line.
    pub title: String,
}

impl Form for Ask {
    fn subject_words(&self) -> String {
        "ask".to_owned()
    }

    fn check_form(&self) -> Result<(), Reject> {
        check_title(&self.title)?;
        check_text(&self.text)?;
        check_count("options", self.options.len(), limits::OPTIONS)?;
        let mut lines = self.options.iter().chain(&self.reading);
        lines.try_for_each(|line| check_line("option", line, limits::TITLE_BYTES))
    }
}
