//! All that `verify` and `audit` have found, as one value. Every format selects from it.

use git_quorum_audit::{Backing, Location, RefAudit};
use git_quorum_core::consensus::Fault;
use git_quorum_core::id::EntryId;
use schemars::JsonSchema;
use serde::Serialize;

use super::account_view::{AccountView, ListedCommit};
use super::earlier::EarlierLedger;
use super::findings::kind::{FindingKind, Severity};
use super::findings::model::{AuditFinding, Basis};
use super::freshness::Freshness;
use super::incidents::{Incident, Key};
use super::merges::branch::BranchView;
use super::records::history::Records;
use super::records::record::ChangeRecord;
use super::unexplained::UnexplainedMove;
use super::violation::{Failure, ViolationKind};

#[derive(Debug, Clone)]
pub struct Examination {
    pub ledger: EntryId,
    pub is_pinned: bool,
    /// `false` for one person's team without a remote. Any other copy may have come from a server.
    pub may_have_server: bool,
    /// Whether the charter in force has an approval rule for changes.
    pub has_approval_rule: bool,
    pub entries: usize,
    pub extent: Extent,
    pub freshness: Freshness,
    /// The known values of the refs in direct mode.
    pub values: Vec<RefAudit>,
    /// The periods of the branches that a forge merges.
    pub branches: Vec<BranchView>,
    pub changes: Records,
    pub faults: Vec<Fault>,
    pub earlier: Vec<EarlierLedger>,
    pub accounts: Vec<AccountView>,
    /// `None` unless the commits were asked for.
    pub commits: Option<Vec<ListedCommit>>,
    /// The most serious first. The verdict and the exit status follow from them alone.
    pub findings: Vec<AuditFinding>,
}

/// Which changes have a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Extent {
    All,
    Period,
}

/// The answer of `verify` and `audit`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum AuditVerdict {
    /// Everything after the start is approved, and nothing needs attention.
    Verified,
    /// The refs pass, but something needs attention.
    WithExceptions,
    /// No approved change has landed.
    NothingVerified,
    /// The refs pass, but nothing says that this is the right ledger.
    Unconfirmed,
    /// Evidence is missing, or the fetch has failed.
    NotVerified,
    /// A ref does not hold what was decided.
    Failed,
}

impl AuditVerdict {
    /// `findings` has the most serious one first.
    pub fn of(findings: &[AuditFinding], is_pinned: bool, has_changes: bool) -> Self {
        match findings.iter().find(|it| it.fails()) {
            Some(worst) if worst.severity == Severity::Breach => Self::Failed,
            Some(_) => Self::NotVerified,
            None if findings.iter().any(AuditFinding::is_failed_fetch) => Self::NotVerified,
            None if !is_pinned => Self::Unconfirmed,
            None if !has_changes => Self::NothingVerified,
            None if findings.iter().any(|it| it.severity != Severity::Note) => Self::WithExceptions,
            None => Self::Verified,
        }
    }
}

impl Examination {
    pub(super) fn add_findings(&mut self, findings: impl IntoIterator<Item = AuditFinding>) {
        for mut finding in findings {
            if finding.is_old {
                finding.severity = Severity::Note;
            }
            self.findings.push(finding);
        }
        self.findings.sort_by_key(|it| it.severity);
    }

    pub fn verdict(&self) -> AuditVerdict {
        let events = self.events();
        let mut counted = events.iter().filter(|it| it.kind.is_counted());
        let has_changes = counted.any(|it| it.record().is_some());
        AuditVerdict::of(&self.findings, self.is_pinned, has_changes)
    }

    /// Returns the changes that are known to have come into their refs.
    pub fn arrived(&self) -> impl Iterator<Item = &ChangeRecord> {
        self.changes
            .records
            .iter()
            .filter(|it| it.has_come_in() && !self.freshness.may_lack(it))
    }

    /// Returns the findings that say that a ref has or had commits without a known approval.
    pub(crate) fn unapproved(&self) -> impl Iterator<Item = &AuditFinding> {
        self.findings
            .iter()
            .filter(|it| it.kind.is_about_unapproved_commits())
    }

    /// Returns whether there are refs in direct mode, and no ledger has decided about any of them.
    pub(crate) fn lacks_decisions(&self) -> bool {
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

    /// Says how old this copy of the ledger is, if a newer one may give another answer.
    pub fn age(&self) -> Option<String> {
        if self.freshness.ends_early || self.has(FindingKind::NotSynced) {
            return self.freshness.age();
        }
        None
    }

    /// Returns `None` unless the fetch has failed, so that the result is about an earlier state.
    pub fn failed_fetch(&self) -> Option<&AuditFinding> {
        self.findings.iter().find(|it| it.is_failed_fetch())
    }

    pub fn has(&self, kind: FindingKind) -> bool {
        self.findings.iter().any(|it| it.kind == kind)
    }

    /// Returns the findings that fail a verification, the most serious first.
    pub fn failures(&self) -> impl Iterator<Item = (&AuditFinding, Failure)> {
        self.findings
            .iter()
            .filter_map(|it| Some((it, it.failure?)))
    }

    pub fn failure_kinds(&self) -> Vec<ViolationKind> {
        self.failures().map(|(_, it)| it.kind).collect()
    }

    pub fn fails(&self) -> bool {
        self.failures().next().is_some()
    }

    pub(crate) fn incidents(&self) -> impl Iterator<Item = (&Key, &Incident)> {
        self.findings.iter().filter_map(|it| match &it.basis {
            Basis::Incident(key, incident, _) => Some((key, &**incident)),
            _ => None,
        })
    }

    /// Returns the moves that a later decision has ratified or undone, ref by ref.
    pub(crate) fn settled_moves(&self) -> Vec<UnexplainedMove> {
        let mut moves = Vec::from_iter(self.incidents().filter_map(|(_, it)| it.moved.clone()));
        moves.sort_by(|a, b| a.name.cmp(&b.name));
        moves
    }

    pub fn failing_branch(&self) -> Option<&BranchView> {
        self.branches.iter().find(|it| !it.has_ended && !it.passes)
    }
}
