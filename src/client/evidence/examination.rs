//! All that `verify` and `audit` have found, as one value. Every format selects from it.

use schemars::JsonSchema;
use serde::Serialize;

use super::accounts::{AccountView, CommitRow};
use super::earlier::EarlierLedger;
use super::findings::model::{AuditFinding, FindingKind, Severity};
use super::freshness::Freshness;
use super::merges::branch::BranchView;
use super::records::history::Records;
use super::records::record::ChangeRecord;
use super::unexplained::UnexplainedMove;
use super::violation::{ViolationKind, ViolationView};
use crate::audit::{Backing, Location, RefAudit};
use crate::consensus::Fault;
use crate::id::EntryId;

#[derive(Debug, Clone)]
pub(crate) struct Examination {
    pub ledger: EntryId,
    pub is_pinned: bool,
    pub entries: usize,
    pub extent: Extent,
    pub freshness: Freshness,
    /// The known values of the refs in direct mode.
    pub values: Vec<RefAudit>,
    /// The periods of the branches that a forge merges.
    pub branches: Vec<BranchView>,
    pub changes: Records,
    pub violations: Vec<ViolationView>,
    pub moves: Vec<UnexplainedMove>,
    /// How to end the first violation that only starts or a handover show.
    pub way_out: Option<String>,
    pub faults: Vec<Fault>,
    pub earlier: Vec<EarlierLedger>,
    pub conclusions: Conclusions,
}

/// Which changes have a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    All,
    Period,
}

/// What the JSON of both `verify` and `audit` has.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
pub(crate) struct Conclusions {
    /// The answer, which follows from the findings.
    pub verdict: AuditVerdict,
    /// All that a reader must know, the most serious first.
    pub findings: Vec<AuditFinding>,
    /// The refs that are or were protected.
    pub accounts: Vec<AccountView>,
    /// Whether the limit of `verify` has cut these lists, or the commits of a finding. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_cut: bool,
    /// A row for each commit of each account. Absent without `audit --commits`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commits: Option<Vec<CommitRow>>,
}

/// The answer of `verify` and `audit`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum AuditVerdict {
    /// Everything after the start is approved, and nothing needs attention.
    Verified,
    /// The refs pass, but something needs attention.
    WithExceptions,
    /// No approved change has landed.
    NothingVerified,
    /// The refs pass, but nothing says that this is the right ledger.
    Unconfirmed,
    /// Evidence is missing.
    #[default]
    NotVerified,
    /// A ref does not hold what was decided.
    Failed,
}

impl AuditVerdict {
    /// `findings` has the most serious one first.
    pub fn of(findings: &[AuditFinding], is_pinned: bool, has_changes: bool) -> Self {
        match findings.iter().find(|it| it.fails) {
            Some(worst) if worst.severity == Severity::Breach => Self::Failed,
            Some(_) => Self::NotVerified,
            None if !is_pinned => Self::Unconfirmed,
            None if !has_changes => Self::NothingVerified,
            None if findings.iter().any(|it| it.severity != Severity::Note) => Self::WithExceptions,
            None => Self::Verified,
        }
    }

    pub fn words(self) -> &'static str {
        match self {
            Self::Verified => "Verified",
            Self::WithExceptions => "Verified, with exceptions",
            Self::NothingVerified => "Nothing verified",
            Self::Unconfirmed => "Unconfirmed",
            Self::NotVerified => "Not verified",
            Self::Failed => "FAILED",
        }
    }
}

impl Conclusions {
    /// Keeps the first `limit` items of each list.
    pub fn first(mut self, limit: usize) -> Self {
        self.is_cut = self.findings.len().max(self.accounts.len()) > limit;
        self.findings.truncate(limit);
        self.accounts.truncate(limit);
        for finding in &mut self.findings {
            self.is_cut |= finding.commits.len() > limit;
            finding.commits.truncate(limit);
        }
        self
    }
}

impl Examination {
    /// Sets the findings, and the verdict that follows from them.
    pub(super) fn conclude(&mut self, mut findings: Vec<AuditFinding>) {
        findings.sort_by_key(|it| it.severity);
        let has_changes = self.arrived().next().is_some();
        self.conclusions.verdict = AuditVerdict::of(&findings, self.is_pinned, has_changes);
        self.conclusions.findings = findings;
    }

    /// Returns the changes that are known to have come into their refs.
    pub fn arrived(&self) -> impl Iterator<Item = &ChangeRecord> {
        self.changes
            .records
            .iter()
            .filter(|it| it.has_come_in() && !self.freshness.may_lack(it))
    }

    /// Returns the findings that say that a ref has or had commits without a known approval.
    pub fn unapproved(&self) -> impl Iterator<Item = &AuditFinding> {
        self.conclusions
            .findings
            .iter()
            .filter(|it| it.kind.is_about_unapproved_commits())
    }

    /// Returns whether there are refs in direct mode, and no ledger has decided about any of them.
    pub fn lacks_decisions(&self) -> bool {
        !self.values.is_empty()
            && self
                .values
                .iter()
                .all(|it| it.backing == Backing::NothingDecided)
            && self.changes.records.is_empty()
    }

    /// Returns whether the value of `--at` or of a handover stands in for the present one.
    pub fn is_about_named_value(&self) -> bool {
        self.values
            .iter()
            .any(|it| matches!(it.place, Location::Named(_)))
    }

    pub fn has(&self, kind: FindingKind) -> bool {
        self.conclusions.findings.iter().any(|it| it.kind == kind)
    }

    pub fn kind_of(&self, violation: &ViolationView) -> FindingKind {
        violation_kind(violation, &self.freshness)
    }

    /// Returns the forge branch that a violation is about.
    pub fn branch_of(&self, violation: &ViolationView) -> Option<&BranchView> {
        self.branches
            .iter()
            .find(|it| !it.has_ended && violation.name.as_ref() == Some(&it.name))
    }

    pub fn failing_branch(&self) -> Option<&BranchView> {
        self.branches.iter().find(|it| !it.has_ended && !it.passes)
    }
}

pub(super) fn violation_kind(violation: &ViolationView, freshness: &Freshness) -> FindingKind {
    match violation.kind {
        ViolationKind::NotBacked if violation.is_inside_decision() => FindingKind::InsideChange,
        ViolationKind::NotBacked if freshness.may_explain(violation) => FindingKind::NotSynced,
        ViolationKind::NothingDecided
        | ViolationKind::NothingLanded
        | ViolationKind::DecisionUnreadable => FindingKind::Missing,
        ViolationKind::NotBacked
        | ViolationKind::SetBack
        | ViolationKind::DecisionDiffers
        | ViolationKind::AgreementBroken => FindingKind::Violation,
    }
}
