//! What both `verify` and `audit` have found.

use crate::audit::RefAudit;
use crate::cli::report::document::Severity;
use crate::client::evidence::audit::ReportWithMerges;
use crate::client::evidence::earlier::EarlierLedger;
use crate::client::evidence::early_commits::EarlyCommits;
use crate::client::evidence::fault::FaultView;
use crate::client::evidence::freshness::Freshness;
use crate::client::evidence::merges::branch::BranchView;
use crate::client::evidence::records::ChangeRecord;
use crate::client::evidence::unexplained::UnexplainedMove;
use crate::client::evidence::verify::{VerifiedWithRecords, ViolationKind, ViolationView};

pub struct Facts<'a> {
    pub is_pinned: bool,
    pub entries: usize,
    pub freshness: &'a Freshness,
    pub values: &'a [RefAudit],
    pub branches: &'a [BranchView],
    pub records: &'a [ChangeRecord],
    pub extent: Extent,
    pub violations: &'a [ViolationView],
    pub moves: &'a [UnexplainedMove],
    pub early_commits: &'a EarlyCommits,
    pub faults: &'a [FaultView],
    pub earlier: &'a [EarlierLedger],
}

/// Which changes have a record.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Extent {
    All,
    Period,
    /// A caller of the library has passed only the decisions.
    None,
}

impl<'a> Facts<'a> {
    pub fn of_verification(view: &'a VerifiedWithRecords) -> Self {
        let found = &view.verified;
        Self {
            is_pinned: found.pinned,
            entries: found.entries,
            freshness: &view.freshness,
            early_commits: &view.early_commits,
            values: &found.refs.shown,
            branches: &view.forge_branches,
            records: &view.records,
            extent: Extent::All,
            violations: &found.violations.shown,
            moves: &found.unexplained.shown,
            faults: &found.faults.shown,
            earlier: &view.earlier_ledgers,
        }
    }

    pub fn of_audit(view: &'a ReportWithMerges) -> Self {
        let report = &view.report;
        Self {
            is_pinned: report.pinned,
            entries: report.population.entries,
            freshness: &view.freshness,
            early_commits: &view.early_commits,
            values: &report.population.values,
            branches: &view.forge.forge_branches,
            records: &view.table.records,
            extent: if !view.has_records {
                Extent::None
            } else if report.from.is_some() || report.to.is_some() {
                Extent::Period
            } else {
                Extent::All
            },
            violations: &report.violations,
            moves: &report.population.unexplained,
            faults: &report.faults,
            earlier: &view.earlier_ledgers,
        }
    }

    pub fn severity_of(&self, violation: &ViolationView) -> Severity {
        match violation.kind {
            ViolationKind::NotBacked if self.freshness.may_explain(violation) => Severity::Unknown,
            ViolationKind::NothingDecided
            | ViolationKind::NothingLanded
            | ViolationKind::DecisionUnreadable => Severity::Unknown,
            ViolationKind::NotBacked
            | ViolationKind::SetBack
            | ViolationKind::DecisionDiffers
            | ViolationKind::AgreementBroken => Severity::Breach,
        }
    }

    /// Returns the forge branch that a violation is about.
    pub fn branch_of(&self, violation: &ViolationView) -> Option<&'a BranchView> {
        self.branches
            .iter()
            .find(|it| !it.has_ended && violation.name.as_ref() == Some(&it.name))
    }
}
