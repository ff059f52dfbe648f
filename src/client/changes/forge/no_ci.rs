//! The evidence of a pass of the check `ci` for which nothing has run.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Why a head needs no run of the forge's CI.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum NoCi {
    /// The path filters of the workflows exclude the change.
    Filtered,
    /// The project has shown no CI for requests so far.
    NoneSoFar,
    /// The owner has chosen to await none.
    NotAwaited,
}

impl NoCi {
    /// Reads the evidence of a report. Returns `None` if it does not say that nothing ran.
    pub fn of(evidence: &[String]) -> Option<Self> {
        let mut all = [Self::Filtered, Self::NoneSoFar, Self::NotAwaited].into_iter();
        all.find(|it| evidence.contains(&it.evidence()))
    }

    pub fn evidence(self) -> String {
        format!("no CI ran: {}", self.reason())
    }

    /// Completes "No CI ran, because". Ledgers hold these words, so they cannot change.
    pub fn reason(self) -> &'static str {
        match self {
            Self::Filtered => "path filters exclude this change",
            Self::NoneSoFar => "the project has shown no CI for requests",
            Self::NotAwaited => "the owner awaits none",
        }
    }
}
