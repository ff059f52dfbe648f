//! Where a head can stand, and the status that says who must act.

use git_quorum_forge::{CheckState, Status, text};

use crate::charter::MemberName;
use crate::service::forge::requests::settings::STATUS;
use crate::service::forge::requests::view::LABEL;
use crate::wording::with_and;

/// The words by which a green status shows a conflict.
pub(super) const CONFLICTS: &str = "conflicts with";

/// Where a head stands. If a request has several live proposals, the latest variant is shown.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum HeadState {
    /// The forge has not answered, or objects have not arrived.
    Unknown,
    NothingToMerge,
    /// The request is for a local change that is withdrawn or revoked.
    Over,
    /// No proposal can stand for the head's tree.
    Malformed,
    NeedsLabel,
    NeedsUpdate,
    /// Reviews, local checks or votes are under way.
    Deciding,
    /// The text names what has no result.
    WaitsForCi(String),
    /// The text says why.
    NeedsOwner(String),
    Rejected {
        by: Vec<MemberName>,
    },
    CheckFailed {
        name: String,
        link: Option<String>,
    },
    /// It is cleared, but a fast-forward to it would rewrite the first-parent line.
    NeedsRebase,
    Cleared {
        by: Vec<MemberName>,
        /// Whether it conflicts with the branch. The forge may still merge it, such as across a rename.
        has_conflict: bool,
    },
}

impl HeadState {
    pub fn is_green(&self) -> bool {
        matches!(self, Self::Cleared { .. })
    }

    pub fn status(&self, branch: &str) -> Status {
        use CheckState::{Failure, Pending, Success};

        let mut url = None;
        let (state, description) = match self {
            Self::Unknown => (
                Pending,
                "The panel cannot read this request yet.".to_owned(),
            ),
            Self::Over => (
                Failure,
                "The author must propose this change again.".to_owned(),
            ),
            Self::Malformed => (
                Failure,
                "The author must repair this commit, because its tree is malformed.".to_owned(),
            ),
            Self::NothingToMerge => (Pending, format!("{branch} has this commit already.")),
            Self::NeedsLabel => (
                Pending,
                format!("A maintainer must add the label \"{LABEL}\" to start the review."),
            ),
            Self::NeedsUpdate => (
                Pending,
                format!("The author must update this branch from {branch}."),
            ),
            Self::Deciding => (Pending, "Waiting for the quorum.".to_owned()),
            Self::WaitsForCi(names) if names.is_empty() => (Pending, "Waiting for CI.".to_owned()),
            Self::WaitsForCi(names) => (Pending, format!("Waiting for CI: {names}")),
            Self::NeedsOwner(why) => (Pending, format!("The owner must act. Reason from {why}")),
            Self::Rejected { by } => (
                Failure,
                format!(
                    "The author must address the objections of {}.",
                    with_and(by)
                ),
            ),
            Self::CheckFailed { name, link } => {
                url.clone_from(link);
                (Failure, format!("The author must get {name} to pass."))
            }
            Self::NeedsRebase => (
                Failure,
                format!("The author must rebase this branch onto {branch}."),
            ),
            Self::Cleared {
                has_conflict: true, ..
            } => (
                Success,
                format!("Cleared, but it {CONFLICTS} {branch}. The author must update it."),
            ),
            Self::Cleared { by, .. } => (Success, format!("Cleared by {}.", with_and(by))),
        };
        Status {
            context: STATUS.to_owned(),
            state,
            description: text::status_description(&description),
            url,
        }
    }
}
