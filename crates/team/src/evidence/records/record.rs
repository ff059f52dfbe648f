//! The record of one change, as plain data.

use std::collections::BTreeSet;

use git_quorum_audit::account::{EarlierVerdict, Fate};
use git_quorum_audit::doubts::DoubtKind;
use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::{EntryId, Oid};
use schemars::JsonSchema;
use serde::Serialize;

use super::approvers::ApprovalBasis;
use super::approvers::{Approvers, OtherPerson, Rejection};
use super::checks::{AuthorsPass, CheckOutcome, CheckRecord};
use super::defects::{KnownDefect, by_line};
use crate::evidence::applied_rule::AppliedRule;
use crate::evidence::merges::commits::{GapView, MergeView, RequestFact};
use crate::session::witnesses::Claim;

/// A change of a protected ref, in either mode. Its texts are untrusted.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ChangeRecord {
    /// The protected ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// The ledger that has judged it. That can be one which the present ledger continues.
    pub ledger: EntryId,
    /// What has become of it.
    pub state: ChangeState,
    /// The commit that it left on the ref, or else the proposed one. `None` for a deletion.
    pub commit: Option<Oid>,
    /// The time that its merge claims, or else its decision or its proposal. Empty if unknown.
    pub time: String,
    /// The title of the proposal, or else of the commit.
    pub title: String,
    /// The text of the proposal. The decisions have it in JSON.
    #[serde(skip)]
    pub description: String,
    /// The time of the decision. A forge merges only later. `None` if it is not decided.
    #[serde(skip)]
    pub decided: Option<String>,
    /// The proposal. For a gap, it is the last one of the request, and may differ from the merge.
    pub proposal: Option<EntryId>,
    /// The first version of that proposal, by which commands name the change.
    pub change_id: Option<EntryId>,
    /// What the votes were for: the proposal or its batch. `None` if it is not decided.
    pub decision: Option<EntryId>,
    /// The pull request. `None` if the ledger names none.
    pub request: Option<RequestFact>,
    /// A login or a member. Without a proposal, it is the author that the commit claims.
    pub author: String,
    /// The other members that wrote it, because they proposed it or one of its commits before.
    /// Absent if there are none.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub further_authors: BTreeSet<MemberName>,
    /// The earlier proposals of other members whose commits it lets in.
    #[serde(skip)]
    pub(super) sources: Vec<EntryId>,
    /// The authors that its latest 100 commits name, merges aside.
    #[serde(skip)]
    pub git_authors: BTreeSet<String>,
    /// The author that its commit names. Nothing proves it. Absent if the commit is not here.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub git_author: Option<String>,
    /// The id of the author's account on the forge. Absent unless it is confirmed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub author_account: Option<String>,
    /// The author's branch, as she names it. Absent if the ledger names none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub branch: Option<String>,
    /// The program of the agent that proposed it, as the author names it. Absent if she names none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub program: Option<String>,
    /// The agents and people that the commits' trailers name. Nothing proves them. Absent if empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub co_authors: Vec<String>,
    /// Who merged it, as the panel saw it on the forge. `None` if unknown, and in direct mode.
    pub merged_by: Option<String>,
    /// The id of that account. Absent if unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub merger_account: Option<String>,
    /// Whether the panel has recorded all of people's reviews on the forge.
    pub has_forge_reviews: bool,
    /// How many approvals it needed. `None` without a proposal.
    pub quorum: Option<Quorum>,
    /// The rule that took the place of a quorum's approvals. Absent if none did.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub approval_rule: Option<AppliedRule>,
    /// Whether it has needed no approval, because it changes only trusted paths. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub trusted: bool,
    /// Why its decision does not count as approved, so that it lists no approvers. Absent if it does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub doubt: Option<DoubtKind>,
    /// Who approved it.
    #[serde(flatten)]
    pub approvers: Approvers,
    /// The people other than its authors who approved it in time. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_people: Vec<OtherPerson>,
    /// The people whose rejections were outvoted. Absent if there are none.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub outvoted_people: BTreeSet<MemberName>,
    /// Whether the approval of its own author counted for the quorum or the rule. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub own_approval_counted: bool,
    /// `None` unless its author's pass on a batch counted for a check that excludes authors.
    #[serde(skip)]
    pub authors_pass: Option<AuthorsPass>,
    /// The members whose own last verdict is a rejection, whatever their tools have voted.
    pub rejections: Vec<Rejection>,
    /// The rejections of other proposals that bear on it.
    #[serde(skip)]
    pub earlier_verdicts: Vec<EarlierVerdict>,
    /// The checks that the charter asked for. The forge's CI is the check `ci`.
    pub checks: Vec<CheckRecord>,
    /// The edits of existing tests that followed a failed check, in words. Absent if empty.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub edited_tests: Vec<String>,
    /// What was irregular, the most serious first.
    pub exceptions: Vec<ChangeException>,
    /// The blocking findings that came in with it. Several can be one defect.
    pub known_defects: Vec<KnownDefect>,
    /// JSON has this in `forge_branches`.
    #[serde(skip)]
    pub forge: Option<ForgeCommit>,
}

/// What has become of a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum ChangeState {
    /// A decision let it in, in direct mode.
    Landed,
    /// The forge merged it with a clearance.
    Merged,
    /// It came into a forge's branch without a clearance.
    Gap,
    /// It was decided, but the ref lacks it, and has been moved past it or lost its protection.
    Missing,
    /// It is decided, and has not come in.
    Decided,
    /// A member rejects it, and it has not come in.
    Rejected,
    /// It is neither decided nor rejected.
    Undecided,
    /// It is decided, and nothing here shows whether it came in before the protection ended, or
    /// before the ref was moved without a decision.
    Unknown,
}

/// How many approvals a change needs. Under an approval rule, its holders take the place of the
/// voters.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Quorum {
    /// How many voters had to approve.
    pub needed: usize,
    /// How many members could vote.
    pub voters: usize,
    /// Whether the objection of one voter would have stopped the change. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub objections: bool,
}

/// How the tests of a change ended, the worst first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tested {
    Failed,
    Waived,
    /// Nothing shows that a check ran on what came in.
    Unknown,
    /// A check passed with a command to which no second person has consented.
    WithoutConsent,
    NotRequired,
    Passed,
}

/// What the walk of a forge branch says about a commit.
#[derive(Debug, Clone)]
pub enum ForgeCommit {
    Merge(Box<MergeView>),
    Gap(Box<GapView>),
}

/// Something irregular about a change.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ChangeException {
    /// The kind.
    pub kind: ExceptionKind,
    /// Whether a reader should look at it.
    pub weight: Weight,
    /// What happened.
    pub text: String,
    /// The logins or members that chose this. Empty if they are unknown, or if a rule allowed it.
    pub responsible: Vec<String>,
    /// The same, with their sources apart.
    #[serde(skip)]
    pub people: Vec<Claim>,
    /// The member whose rejection was outvoted.
    #[serde(skip)]
    pub(super) outvoted: Option<MemberName>,
    /// The reason that they gave. Empty if they gave none.
    pub reason: String,
    /// The members on whose unconfirmed word it rests. Absent if it is established.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub claimed_by: Vec<MemberName>,
}

/// How much an exception matters to a reader.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Weight {
    /// Somebody should look at it.
    Attention,
    /// A quorum approved although a member rejected. That blames nobody.
    Outvoted,
    /// It is a part of ordinary work, such as a lock file that no model read.
    Fact,
}

/// The kinds of exception, the most serious first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum ExceptionKind {
    /// No clearance backs the commit.
    Gap,
    /// It came in although a member had rejected it.
    OverObjection,
    /// It came in although a check had failed.
    OverFailedCheck,
    /// It came in although a person had requested changes on the forge.
    OverRequestedChanges,
    /// It came in although its author had replaced it by a revision.
    ReplacedVersion,
    /// It replaced history.
    Rewrite,
    /// An override replaced the required approvals.
    Override,
    /// A member overruled an objection.
    Overruled,
    /// A maintainer accepted blocking findings.
    Accepted,
    /// A maintainer or an owner dismissed blocking findings.
    Dismissed,
    /// A check was waived.
    Waiver,
    /// An author gave an approval that is meant to come from another person.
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
    /// Returns a heading for people.
    pub fn label(self) -> &'static str {
        match self {
            Self::Gap => "Gap",
            Self::OverObjection => "Merged over an objection",
            Self::OverFailedCheck => "Merged over failed CI",
            Self::OverRequestedChanges => "Merged over requested changes",
            Self::ReplacedVersion => "Replaced version",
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

impl ChangeRecord {
    /// Returns whether its ref is known to have had it.
    pub fn has_come_in(&self) -> bool {
        matches!(
            self.state,
            ChangeState::Landed | ChangeState::Merged | ChangeState::Gap
        )
    }

    /// Returns whether one of its exceptions has the weight [`Weight::Attention`].
    pub(crate) fn needs_attention(&self) -> bool {
        self.exceptions
            .iter()
            .any(|it| it.weight == Weight::Attention)
    }

    /// Returns whether a quorum approved it although a member had rejected it.
    pub fn is_outvoted(&self) -> bool {
        self.exceptions
            .iter()
            .any(|it| it.weight == Weight::Outvoted)
            || self
                .earlier_verdicts
                .iter()
                .any(|it| it.fate == Fate::Outvoted)
    }

    /// Returns the acts of owners and maintainers without which it would have lacked approvals.
    pub fn stand_ins(&self) -> Vec<&ChangeException> {
        let (Some(quorum), None) = (self.quorum, self.gap()) else {
            return Vec::new();
        };
        let approvers = &self.approvers;
        let models = approvers.models.iter().filter(|it| !it.is_late);
        let people = approvers
            .people
            .iter()
            .filter(|it| it.basis == ApprovalBasis::Signed && !it.is_late);
        let is_short = models.count() + people.count() + approvers.retracted.len() < quorum.needed;
        let mut acts = Vec::from_iter(&self.exceptions);
        acts.retain(|it| match it.kind {
            ExceptionKind::Override => true,
            ExceptionKind::Accepted | ExceptionKind::Dismissed => is_short,
            _ => false,
        });
        // As many members as a quorum can do without may be lying.
        let claimants = BTreeSet::from_iter(acts.iter().flat_map(|it| &it.claimed_by));
        if claimants.len() + quorum.needed <= quorum.voters {
            acts.retain(|it| it.claimed_by.is_empty());
        }
        acts
    }

    /// Returns the worst result among its checks.
    pub fn tested(&self) -> Tested {
        if self.proposal.is_none() || self.doubt.is_some() {
            return Tested::Unknown;
        }
        let results = self.checks.iter().map(|check| match check.outcome {
            CheckOutcome::Passed if check.command_without_consent.is_some() => {
                Tested::WithoutConsent
            }
            CheckOutcome::Passed => Tested::Passed,
            CheckOutcome::Failed { .. } => Tested::Failed,
            CheckOutcome::Waived { .. } => Tested::Waived,
            CheckOutcome::NotRun { .. } | CheckOutcome::NoResult => Tested::Unknown,
        });
        results.min().unwrap_or(Tested::NotRequired)
    }

    /// Returns its defects, each with the findings of all reviewers at that line.
    pub fn defects(&self) -> Vec<Vec<&KnownDefect>> {
        by_line(&self.known_defects)
    }

    pub fn merge(&self) -> Option<&MergeView> {
        match self.forge.as_ref()? {
            ForgeCommit::Merge(merge) => Some(merge),
            ForgeCommit::Gap(_) => None,
        }
    }

    pub fn gap(&self) -> Option<&GapView> {
        match self.forge.as_ref()? {
            ForgeCommit::Gap(gap) => Some(gap),
            ForgeCommit::Merge(_) => None,
        }
    }
}
