//! Collects what a view could not find out, so that a failed read never looks like a "no"
//! (`ledger-spec/view.md`, "A failed read").

use schemars::JsonSchema;
use serde::Serialize;

use crate::Error;

/// A sentence for each question that has no answer.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
#[serde(transparent)]
pub struct Unchecked(Vec<String>);

impl Unchecked {
    /// Returns what was read, or else notes the failure and returns an empty value. `question` follows
    /// the words "It could not be checked".
    pub(crate) fn or_empty<T: Default>(
        &mut self,
        question: &str,
        read: Result<T, impl Into<Error>>,
    ) -> T {
        read.unwrap_or_else(|error| {
            let why = error.into().message;
            self.0
                .push(format!("It could not be checked {question}: {why}"));
            T::default()
        })
    }

    pub fn sentences(&self) -> &[String] {
        &self.0
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
