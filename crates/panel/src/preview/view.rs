//! The result of a preview, as plain data.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::Oid;
use git_quorum_team::changes::discussion::findings::Finding;
use git_quorum_team::{Code, Outcome};
use schemars::JsonSchema;
use serde::Serialize;

use crate::service::state::Usage;

/// What the reviewers said about some changes. Nothing of it is signed.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Previewed {
    pub reviewers: Vec<MemberName>,
    /// The changes. Those of a range begin with the oldest.
    pub changes: Vec<PreviewedChange>,
    /// The reviews that were started, and what the programs report about them.
    pub usage: Usage,
    /// Whether a signal ended the preview early.
    pub interrupted: bool,
}

/// One commit, or a branch as a whole.
#[derive(Debug, Serialize, JsonSchema)]
pub struct PreviewedChange {
    /// The commit that the change is compared with. `None` if it adds the first files.
    pub base: Option<Oid>,
    /// Its last commit. `None` if it includes uncommitted edits.
    pub commit: Option<Oid>,
    /// The subject of the commit, or a description of the branch. Untrusted.
    pub title: String,
    pub outcome: Fate,
    /// One for each reviewer.
    pub reviews: Vec<PreviewedReview>,
}

/// What a panel of these reviewers would do with a change, if its tests pass.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Fate {
    /// Every reviewer approves.
    Landed,
    /// A reviewer objects.
    Stopped,
    /// Nobody objects, but a reviewer has no result.
    Undecided,
}

/// What one reviewer said about one change.
#[derive(Debug, Serialize, JsonSchema)]
pub struct PreviewedReview {
    pub reviewer: MemberName,
    pub verdict: Opinion,
    /// The findings and the summary as a panel would sign them, or why there is no result.
    /// Untrusted.
    pub text: String,
    /// The findings in the text, the blocking ones first.
    pub findings: Vec<PreviewedFinding>,
    /// The files whose lines the prompt left out, each with the reason.
    pub not_read: Vec<String>,
    /// The model that answered. `None` if it is not known.
    pub model: Option<String>,
    #[serde(skip)]
    pub lacks_login: bool,
}

/// The verdict of a reviewer, if it has one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Opinion {
    Approve,
    Reject,
    /// The reviewer failed, or was not asked. This never counts as an approval.
    NoResult,
}

/// A finding, and what became of its line.
#[derive(Debug, Serialize, JsonSchema)]
pub struct PreviewedFinding {
    #[serde(flatten)]
    pub finding: Finding,
    /// For a blocking finding, the first later commit that changed or removed its line.
    pub changed_in: Option<Oid>,
}

impl Fate {
    pub(super) fn of(opinions: &[Opinion]) -> Self {
        if opinions.contains(&Opinion::Reject) {
            Self::Stopped
        } else if opinions.is_empty() || opinions.contains(&Opinion::NoResult) {
            Self::Undecided
        } else {
            Self::Landed
        }
    }
}

impl Previewed {
    pub fn count(&self, fate: Fate) -> usize {
        self.changes.iter().filter(|it| it.outcome == fate).count()
    }

    /// Returns `Yes` only if every reviewer has approved every change.
    pub fn outcome(&self) -> Outcome {
        if self.count(Fate::Stopped) > 0 {
            Outcome::No(Code::Objected)
        } else if self.count(Fate::Undecided) > 0 {
            Outcome::No(Code::NoResult)
        } else {
            Outcome::Yes
        }
    }
}

impl PreviewedChange {
    pub fn reviewers_with(&self, verdict: Opinion) -> Vec<&MemberName> {
        let reviews = self.reviews.iter().filter(|it| it.verdict == verdict);
        reviews.map(|it| &it.reviewer).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::Opinion::{Approve, NoResult, Reject};
    use super::*;

    #[test]
    fn a_change_lands_only_if_every_reviewer_approves() {
        assert_eq!(Fate::of(&[Approve, Approve]), Fate::Landed);
        assert_eq!(Fate::of(&[Approve, NoResult]), Fate::Undecided);
        assert_eq!(Fate::of(&[]), Fate::Undecided);
        assert_eq!(Fate::of(&[Approve, Reject]), Fate::Stopped);
        assert_eq!(Fate::of(&[NoResult, Reject]), Fate::Stopped);
    }
}
