//! The stable codes of findings, and how serious each one is.

use schemars::JsonSchema;
use serde::Serialize;

use crate::evidence::merges::cause::GapCause;
use crate::evidence::records::checks::AuthorsPass;
use crate::evidence::records::record::{ChangeRecord, ChangeState};
use crate::evidence::violation::ViolationKind;

/// How serious a finding is. The most serious comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Severity {
    /// Somebody went around the rules.
    Breach,
    /// This clone lacks evidence. That accuses nobody.
    Unknown,
    /// The rules allow it, but a reader should know.
    Exception,
    /// It changes neither the verdict nor the exit status.
    Note,
}

/// What was found. Later versions can add kinds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FindingKind {
    /// A ref does not hold what was decided.
    Violation,
    /// A ref was moved, created or deleted without a decision.
    Bypass,
    /// A commit reached a forge branch without a clearance.
    OpenGap,
    /// Members saw a value that no quorum had approved.
    Sighting,
    /// Commits reached the forge's copy of a branch past its panel.
    ForgePush,
    /// A member's own signatures prove a fault.
    Fault,
    /// An earlier ledger is incomplete, or has findings.
    Handover,
    /// Only their dates say that commits came in without a decision.
    BypassByDate,
    /// Commits or entries are missing.
    Missing,
    /// This copy of the ledger may be old.
    NotSynced,
    /// A copy of the ledger has lost entries, or has invalid ones.
    LedgerDamaged,
    /// The commit that was asked about is approved, but no decision ends there.
    InsideChange,
    /// Commits came in while no charter protected their ref.
    Unprotected,
    /// A ref contains the commit of a rejected change.
    RejectedCommit,
    /// An owner has accepted a gap.
    AcknowledgedGap,
    /// Members have accepted a decision that differs from its commits, or that cannot be compared.
    AcceptedDecision,
    /// An owner has accepted the whole history up to a commit.
    StartingPoint,
    /// An owner accepts future gaps.
    StandingRule,
    /// A ref lacks a decision that can no longer land.
    LeftOut,
    /// A change has an exception or a known defect, which the label names.
    Exception,
    /// The commits of a decision are not here.
    NotCompared,
    /// A charter protects less than the one before it.
    RulesWeakened,
    /// A charter changes which people approve, and none of those who did so before has consented.
    WithoutConsent,
    /// The rules ask for a second person, but one person has changed the checks, the approvers or who
    /// may override.
    WithoutSecondPerson,
    /// A voter's override has decided a charter, which protects as much as the one before it.
    RulesOverridden,
    /// Git takes another ref for a protected one.
    Shadow,
    /// New clones check out a branch or a commit that is not protected.
    DefaultBranch,
    /// A charter follows the team or its tools, or an owner has decided it. It protects as much as
    /// the one before it.
    RulesChanged,
    /// Authors were among the members that ran the tests on batches with their changes.
    TestedInBatch,
    /// A member rejected another author's later copy of a change that came in.
    RejectedDuplicate,
    /// A ref has the commit of a change that was rejected for another ref.
    RejectedElsewhere,
    /// A ref lacks a later decision, which can still land.
    NotLanded,
    /// Too few members say so.
    Claim,
    /// Something about this clone or its remote limits the result.
    Caveat,
}

impl FindingKind {
    /// Returns whether a ref has or had commits that are not known to be approved.
    pub fn is_about_unapproved_commits(self) -> bool {
        matches!(
            self,
            Self::Bypass
                | Self::BypassByDate
                | Self::ForgePush
                | Self::Sighting
                | Self::Unprotected
                | Self::Missing
        )
    }

    pub(crate) fn severity(self) -> Severity {
        match self {
            Self::Violation
            | Self::Bypass
            | Self::OpenGap
            | Self::Sighting
            | Self::ForgePush
            | Self::Fault
            | Self::Handover => Severity::Breach,
            Self::BypassByDate
            | Self::Missing
            | Self::NotSynced
            | Self::LedgerDamaged
            | Self::InsideChange => Severity::Unknown,
            Self::Unprotected
            | Self::RejectedCommit
            | Self::AcknowledgedGap
            | Self::AcceptedDecision
            | Self::StartingPoint
            | Self::StandingRule
            | Self::LeftOut
            | Self::Exception
            | Self::NotCompared
            | Self::RulesWeakened
            | Self::WithoutConsent
            | Self::WithoutSecondPerson
            | Self::RulesOverridden
            | Self::Shadow
            | Self::DefaultBranch => Severity::Exception,
            Self::RulesChanged
            | Self::TestedInBatch
            | Self::RejectedDuplicate
            | Self::RejectedElsewhere
            | Self::NotLanded
            | Self::Claim
            | Self::Caveat => Severity::Note,
        }
    }

    pub(crate) fn of_violation(kind: ViolationKind) -> Self {
        match kind {
            ViolationKind::NothingDecided
            | ViolationKind::NothingLanded
            | ViolationKind::DecisionUnreadable => Self::Missing,
            ViolationKind::NotBacked
            | ViolationKind::SetBack
            | ViolationKind::DecisionDiffers
            | ViolationKind::AgreementBroken => Self::Violation,
        }
    }

    /// Returns the most serious thing about a change. `None` if it needs no attention.
    pub fn of_change(record: &ChangeRecord) -> Option<Self> {
        let is_irregular = record.needs_attention()
            || !record.known_defects.is_empty()
            || record.authors_pass == Some(AuthorsPass::Irregular);
        Some(match (record.gap(), record.state) {
            (Some(gap), _) if gap.acknowledged.is_some() => Self::AcknowledgedGap,
            (Some(gap), _) if gap.cause == GapCause::MissingObjects => Self::Missing,
            (Some(_), _) => Self::OpenGap,
            (None, ChangeState::Missing) if record.doubt.is_none() => Self::LeftOut,
            (None, ChangeState::Unknown) => Self::Missing,
            (None, _) if is_irregular => Self::Exception,
            (None, _) => return None,
        })
    }
}
