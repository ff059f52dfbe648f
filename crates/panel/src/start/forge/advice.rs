//! A weakness of a panel's set-up, which `start` and `doctor` report in the same words.

use git_quorum_repository::quote;
use git_quorum_team::Note;

/// What is amiss, and the cure. Both begin in lower case, and may hold untrusted text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Advice {
    /// The name of the finding in `doctor`.
    pub check: &'static str,
    pub problem: String,
    pub cure: String,
}

impl From<Advice> for Note {
    fn from(advice: Advice) -> Self {
        let mut text = format!("{}. To fix that, {}", advice.problem, advice.cure);
        if let Some(first) = text.get_mut(..1) {
            first.make_ascii_uppercase();
        }
        Self::Install(quote::line(&text))
    }
}
