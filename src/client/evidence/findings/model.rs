//! Something that a reader of `verify` or `audit` must know.

use schemars::JsonSchema;
use serde::Serialize;

use crate::charter::RefName;
use crate::client::evidence::merges::cause::GapCause;
use crate::client::evidence::records::record::{ChangeRecord, ChangeState, Weight};
use crate::id::{EntryId, Oid};

/// Something that a reader must know. Its texts are untrusted.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct AuditFinding {
    /// The stable code.
    pub kind: FindingKind,
    /// How serious it is.
    pub severity: Severity,
    /// The heading under which every format lists it.
    pub label: &'static str,
    /// Whether `verify` fails because of it, even without `--strict`.
    pub fails: bool,
    /// Whether it was settled outside the period, so that `--strict` ignores it. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_old: bool,
    /// The ref. `None` if it is about the ledger or a member.
    #[serde(rename = "ref")]
    pub name: Option<RefName>,
    /// The proposal that it is about, or the decision that followed it.
    pub proposal: Option<EntryId>,
    /// The commits that it is about.
    pub commits: Vec<Oid>,
    /// What was found, in one line.
    pub text: String,
    /// Further lines.
    pub details: Vec<String>,
    /// The change whose record has the remaining details.
    #[serde(skip)]
    pub record: Option<Box<ChangeRecord>>,
}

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
pub(crate) enum FindingKind {
    /// A ref does not hold what was decided.
    Violation,
    /// A ref was moved, created or deleted without a decision.
    Bypass,
    /// A commit reached a forge branch without a clearance.
    OpenGap,
    /// Members saw a value that no decision explained.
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
    /// Git takes another ref for a protected one.
    Shadow,
    /// New clones check out a branch that is not protected.
    DefaultBranch,
    /// A charter follows the team or its tools, and protects as much as the one before it.
    RulesChanged,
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

    fn severity_and_label(self) -> (Severity, &'static str) {
        match self {
            Self::Violation => (Severity::Breach, "VIOLATION"),
            Self::Bypass => (Severity::Breach, "MOVED WITHOUT A DECISION"),
            Self::OpenGap => (Severity::Breach, "OPEN GAP"),
            Self::Sighting => (Severity::Breach, "SEEN WITHOUT A DECISION"),
            Self::ForgePush => (Severity::Breach, "PUSHED TO THE FORGE"),
            Self::Fault => (Severity::Breach, "FAULTY MEMBER"),
            Self::Handover => (Severity::Breach, "HANDOVER"),
            Self::BypassByDate => (Severity::Unknown, "NO APPROVAL ON RECORD"),
            Self::Missing => (Severity::Unknown, "MISSING"),
            Self::NotSynced => (Severity::Unknown, "NOT SYNCED"),
            Self::LedgerDamaged => (Severity::Unknown, "LEDGER DAMAGED"),
            Self::InsideChange => (Severity::Unknown, "Inside a decision"),
            Self::Unprotected => (Severity::Exception, "Unprotected"),
            Self::RejectedCommit => (Severity::Exception, "Rejected, but came in"),
            Self::AcknowledgedGap => (Severity::Exception, "Acknowledged gap"),
            Self::StartingPoint => (Severity::Exception, "Starting point"),
            Self::StandingRule => (Severity::Exception, "Standing rule"),
            Self::LeftOut => (Severity::Exception, "Approved, but left out"),
            Self::Exception => (Severity::Exception, "Exception"),
            Self::NotCompared => (Severity::Exception, "Not compared"),
            Self::RulesWeakened => (Severity::Exception, "Rules weakened"),
            Self::Shadow => (Severity::Exception, "Shadowed ref"),
            Self::DefaultBranch => (Severity::Exception, "Default branch"),
            Self::RulesChanged => (Severity::Note, "Rules changed"),
            Self::NotLanded => (Severity::Note, "Not landed"),
            Self::Claim => (Severity::Note, "Unconfirmed claim"),
            Self::Caveat => (Severity::Note, "Note"),
        }
    }
}

impl AuditFinding {
    pub(crate) fn new(kind: FindingKind, text: String) -> Self {
        let (severity, label) = kind.severity_and_label();
        Self {
            kind,
            severity,
            label,
            fails: false,
            is_old: false,
            name: None,
            proposal: None,
            commits: Vec::new(),
            text,
            details: Vec::new(),
            record: None,
        }
    }

    pub(crate) fn on(kind: FindingKind, name: &RefName, text: String) -> Self {
        Self {
            name: Some(name.clone()),
            ..Self::new(kind, text)
        }
    }

    pub(crate) fn with_details(mut self, details: impl IntoIterator<Item = String>) -> Self {
        self.details.extend(details);
        self
    }

    pub fn fails_strictly(&self) -> bool {
        self.severity != Severity::Note && !self.is_old
    }
}

/// Names the most serious thing about a change. Returns `None` if it needs no attention.
pub(crate) fn concern(record: &ChangeRecord) -> Option<(FindingKind, &'static str)> {
    let kind = match (record.gap(), record.state) {
        (Some(gap), _) if gap.acknowledged.is_some() => FindingKind::AcknowledgedGap,
        (Some(gap), _) if gap.cause == GapCause::MissingObjects => FindingKind::Missing,
        (Some(_), _) => FindingKind::OpenGap,
        (None, ChangeState::Missing) => FindingKind::LeftOut,
        (None, ChangeState::Unknown) => return Some((FindingKind::Missing, "LANDING UNKNOWN")),
        (None, _) => {
            let label = match record
                .exceptions
                .iter()
                .find(|it| it.weight == Weight::Attention)
            {
                Some(exception) => exception.kind.label(),
                None if !record.known_defects.is_empty() => "Known defect",
                None if record.is_tested_by_author => "Tested by its author",
                None => return None,
            };
            return Some((FindingKind::Exception, label));
        }
    };
    Some((kind, kind.severity_and_label().1))
}
