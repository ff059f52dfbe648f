//! One row of the table of merges, as plain data.

use schemars::JsonSchema;
use serde::Serialize;

use super::approvers::Approvers;
use super::checks::CheckRecord;
use super::defects::KnownDefect;
use crate::charter::RefName;
use crate::client::evidence::merges::commits::{GapView, MergeView, RequestFact};
use crate::id::{EntryId, Oid};

/// A merge, a gap, or a change that landed in direct mode. Its texts are untrusted.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct MergeRecord {
    /// The protected ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The commit that it left on the ref. `None` if it deleted the ref.
    pub commit: Option<Oid>,
    /// The time that the commit claims, or in direct mode that of the decision. Empty if unknown.
    pub time: String,
    /// The title of the proposal, or else of the commit.
    pub title: String,
    /// The proposal. For a gap, it is the last one of the request, and may differ from the merge.
    pub proposal: Option<EntryId>,
    /// The pull request. `None` if the ledger names none.
    pub request: Option<RequestFact>,
    /// A login or a member. Without a proposal, it is the author that the commit claims.
    pub author: String,
    /// Who merged it, as the panel saw it on the forge. `None` if unknown, and in direct mode.
    pub merged_by: Option<String>,
    /// Whether the panel has recorded all of people's reviews on the forge.
    pub has_forge_reviews: bool,
    #[serde(flatten)]
    pub approvers: Approvers,
    /// The checks that the charter asked for. The forge's CI is the check `ci`.
    pub checks: Vec<CheckRecord>,
    /// What was irregular, the most serious first.
    pub exceptions: Vec<MergeException>,
    /// The blocking findings that came in with it.
    pub known_defects: Vec<KnownDefect>,
    /// JSON has this in `forge_branches`.
    #[serde(skip)]
    pub route: Route,
}

/// How a change came into its ref.
#[derive(Debug, Clone)]
pub(crate) enum Route {
    Landed,
    Merged(Box<MergeView>),
    Gap(Box<GapView>),
}

/// Something irregular about a merge.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct MergeException {
    /// The kind.
    pub kind: ExceptionKind,
    /// What happened.
    pub text: String,
    /// The logins or members that chose this. Empty if they are unknown, or if a rule allowed it.
    pub responsible: Vec<String>,
    /// The reason that they gave. Empty if they gave none.
    pub reason: String,
}

/// The kinds of exception, the most serious first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ExceptionKind {
    /// No clearance backs the commit.
    Gap,
    /// It came in although a member had rejected it.
    OverObjection,
    /// It came in although a check had failed.
    OverFailedCheck,
    /// It came in although a person had requested changes on the forge.
    OverRequestedChanges,
    /// It replaced history.
    Rewrite,
    /// An override replaced the approvals of a quorum.
    Override,
    /// A member overruled an objection.
    Overruled,
    /// A maintainer accepted blocking findings.
    Accepted,
    /// A maintainer or an owner dismissed blocking findings.
    Dismissed,
    /// A check was waived.
    Waiver,
    /// The author gave an approval that is meant to come from a person.
    SelfApproval,
    /// The forge merged other content than was cleared, and the voters cleared that afterwards.
    MergedDifferently,
    /// A member rejected it after the decision.
    LateObjection,
    /// No reviewer program got the lines of some files.
    UnreadFiles,
    /// A reviewer program gave no result.
    AbsentReviewer,
    /// No CI ran.
    NoCi,
}

impl ExceptionKind {
    pub fn label(self) -> &'static str {
        match self {
            Self::Gap => "Gap",
            Self::OverObjection => "Merged over an objection",
            Self::OverFailedCheck => "Merged over failed CI",
            Self::OverRequestedChanges => "Merged over requested changes",
            Self::Rewrite => "History replaced",
            Self::Override => "Override",
            Self::Overruled => "Objection overruled",
            Self::Accepted => "Defect accepted",
            Self::Dismissed => "Finding dismissed",
            Self::Waiver => "Check waived",
            Self::SelfApproval => "Approved by its author",
            Self::MergedDifferently => "Merged differently",
            Self::LateObjection => "Late objection",
            Self::UnreadFiles => "Files not read",
            Self::AbsentReviewer => "Reviewer absent",
            Self::NoCi => "No CI ran",
        }
    }

    /// Returns whether this can happen without anybody's choice.
    pub fn follows_from_rules(self) -> bool {
        matches!(
            self,
            Self::LateObjection | Self::AbsentReviewer | Self::NoCi
        )
    }
}

impl MergeRecord {
    pub fn gap(&self) -> Option<&GapView> {
        match &self.route {
            Route::Gap(gap) => Some(gap),
            Route::Landed | Route::Merged(_) => None,
        }
    }
}
