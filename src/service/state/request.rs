//! The state of an open pull request: what holds it up, who can end that, and how.
//!
//! Only the reconciler computes it. The commit status, `status`, `next` and the dashboard show it.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::charter::MemberName;
use crate::id::EntryId;
use crate::wording::with_and;

/// The label with which a writer admits a draft, or one head of a fork.
pub(crate) const LABEL: &str = "quorum";

/// An open pull request for the panel's branch. Its texts are untrusted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub(crate) struct OpenRequest {
    /// Its number on the forge.
    pub number: u64,
    pub title: String,
    /// The branch that it targets, without `refs/heads/`.
    pub branch: String,
    /// The proposals for its present head. A draft, for example, has none.
    pub proposals: Vec<EntryId>,
    #[serde(flatten)]
    pub state: HeadState,
}

/// What holds the head of a request up.
// If a request has several live proposals, the latest variant counts.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "state", rename_all = "kebab-case")]
pub(crate) enum HeadState {
    /// The forge has not answered, or objects have not arrived.
    Unknown,
    /// The branch has the head already.
    NothingToMerge,
    /// The request is for a local change that is withdrawn or revoked.
    Over,
    /// No proposal can stand for the head's tree.
    Malformed,
    /// It is a draft, or comes from a fork.
    NeedsLabel,
    /// The voters have never seen the branch at its merge base.
    NeedsUpdate,
    /// Reviews, local checks or votes are under way.
    Deciding,
    /// `names` says what has no result.
    WaitsForCi { names: String },
    /// No program takes it further.
    NeedsOwner { reason: String },
    /// These members object.
    Rejected { by: Vec<MemberName> },
    /// The forge's CI or a local check has failed.
    CheckFailed { name: String, link: Option<String> },
    /// It is cleared, but a fast-forward to it would rewrite the first-parent line.
    NeedsRebase,
    /// The forge may merge it.
    Cleared {
        by: Vec<MemberName>,
        /// Whether it conflicts with the branch. The forge may still merge it, such as across a rename.
        has_conflict: bool,
    },
}

/// The person who must act.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Actor {
    Author,
    Maintainer,
    Owner,
}

impl OpenRequest {
    pub fn sentence(&self) -> String {
        self.state.sentence(&self.branch)
    }
}

impl HeadState {
    pub fn is_green(&self) -> bool {
        matches!(self, Self::Cleared { .. })
    }

    /// Returns `None` if no person holds the request up.
    pub fn actor(&self) -> Option<Actor> {
        match self {
            Self::Unknown | Self::NothingToMerge | Self::Deciding | Self::WaitsForCi { .. } => None,
            Self::NeedsLabel => Some(Actor::Maintainer),
            Self::NeedsOwner { .. } => Some(Actor::Owner),
            Self::Over
            | Self::Malformed
            | Self::NeedsUpdate
            | Self::Rejected { .. }
            | Self::CheckFailed { .. }
            | Self::NeedsRebase => Some(Actor::Author),
            Self::Cleared { has_conflict, .. } => has_conflict.then_some(Actor::Author),
        }
    }

    /// Says who must act, and how. The result can hold untrusted text.
    pub fn sentence(&self, branch: &str) -> String {
        match self {
            Self::Unknown => "The panel cannot read this request yet.".to_owned(),
            Self::NothingToMerge => format!("{branch} has this commit already."),
            Self::Over => "The author must propose this change again.".to_owned(),
            Self::Malformed => {
                "The author must repair this commit, because its tree is malformed.".to_owned()
            }
            Self::NeedsLabel => {
                format!("A maintainer must add the label \"{LABEL}\" to start the review.")
            }
            Self::NeedsUpdate => format!("The author must update this branch from {branch}."),
            Self::Deciding => "Waiting for the quorum.".to_owned(),
            Self::WaitsForCi { names } if names.is_empty() => "Waiting for CI.".to_owned(),
            Self::WaitsForCi { names } => format!("Waiting for CI: {names}"),
            Self::NeedsOwner { reason } => format!("The owner must act. Reason from {reason}"),
            Self::Rejected { by } => format!(
                "The author must address the objections of {}.",
                with_and(by)
            ),
            Self::CheckFailed { name, .. } => format!("The author must get {name} to pass."),
            Self::NeedsRebase => format!("The author must rebase this branch onto {branch}."),
            Self::Cleared {
                has_conflict: true, ..
            } => format!("Cleared, but it conflicts with {branch}. The author must update it."),
            Self::Cleared { by, .. } => format!("Cleared by {}.", with_and(by)),
        }
    }
}
