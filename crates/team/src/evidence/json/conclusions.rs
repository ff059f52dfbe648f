//! The findings, the commits and the earlier ledgers as JSON has them, with their sentences.

use git_quorum_audit::RefAudit;
use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use schemars::JsonSchema;
use serde::Serialize;

use crate::evidence::account_view::{AccountView, ListedCommit};
use crate::evidence::consent::Consent;
use crate::evidence::earlier::EarlierLedger;
use crate::evidence::examination::{AuditVerdict, Examination};
use crate::evidence::findings::index::FindingIndex;
use crate::evidence::findings::kind::{FindingKind, Severity};
use crate::evidence::findings::model::AuditFinding;
use crate::evidence::wording::labels::label;
use crate::evidence::wording::{findings, handovers, rows};

/// What the JSON of both `verify` and `audit` has.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Conclusions {
    /// The answer, which follows from the findings.
    pub verdict: AuditVerdict,
    /// All that a reader must know, the most serious first.
    pub findings: Vec<FindingView>,
    /// The refs that are or were protected.
    pub accounts: Vec<AccountView>,
    /// Whether the limit of `verify` has cut these lists, or the commits of a finding. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_cut: bool,
    /// A row for each commit of each account. Absent without `audit --commits`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commits: Option<Vec<CommitRow>>,
}

impl Conclusions {
    pub(crate) fn of(found: &Examination) -> Self {
        Self {
            verdict: found.verdict(),
            findings: found.findings.iter().map(FindingView::of).collect(),
            accounts: found.accounts.clone(),
            is_cut: false,
            commits: found
                .commits
                .as_ref()
                .map(|it| CommitRow::all(it, &found.findings)),
        }
    }

    /// Keeps the first `limit` items of each list.
    pub(crate) fn first(mut self, limit: usize) -> Self {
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

/// Something that a reader must know. Its texts are untrusted.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[schemars(rename = "AuditFinding")]
pub struct FindingView {
    /// The stable code.
    pub kind: FindingKind,
    /// How serious it is.
    pub severity: Severity,
    /// The heading under which every format lists it.
    pub label: &'static str,
    /// Whether `verify` fails because of it, even without `--strict`.
    pub fails: bool,
    /// Whether it was settled outside the period, which makes it a note. Absent if not.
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
}

impl FindingView {
    pub fn of(finding: &AuditFinding) -> Self {
        Self {
            kind: finding.kind,
            severity: finding.severity,
            label: label(finding),
            fails: finding.fails(),
            is_old: finding.is_old,
            name: finding.name.clone(),
            proposal: finding.proposal,
            commits: finding.commits.clone(),
            text: findings::summary(finding),
            details: findings::details(finding),
        }
    }
}

/// One commit of one ref. Nothing proves its author and its time.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct CommitRow {
    #[serde(flatten)]
    listed: ListedCommit,
    /// The labels of the findings about it.
    findings: Vec<&'static str>,
    /// What stands beside the status, as `why` has it. Absent if nothing does.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    remarks: Vec<String>,
}

impl CommitRow {
    fn all(commits: &[ListedCommit], findings: &[AuditFinding]) -> Vec<Self> {
        let index = FindingIndex::of(findings);
        let views = commits.iter().map(|it| Self {
            listed: it.clone(),
            findings: index.on_listed(it).into_iter().map(label).collect(),
            remarks: rows::remarks(&it.row, &it.earlier_verdicts),
        });
        views.collect()
    }
}

/// What a verification of an earlier ledger found.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[schemars(rename = "EarlierLedger")]
pub(crate) struct EarlierLedgerView {
    /// The ledger.
    pub ledger: EntryId,
    /// How many of its decisions were checked.
    pub decisions: usize,
    /// The values of protected refs at the handover. Branches that a forge merges are left out.
    pub values: Vec<RefAudit>,
    /// The evidence that this clone lacks, a sentence each.
    pub missing: Vec<String>,
    /// Violations, faults of members and moves without a decision, a sentence each.
    pub findings: Vec<String>,
    /// Who has signed the handover. `None` if this clone lacks the ledger.
    pub handover: Option<Consent>,
}

impl EarlierLedgerView {
    pub(crate) fn of(earlier: &EarlierLedger) -> Self {
        Self {
            ledger: earlier.ledger,
            decisions: earlier.decisions,
            values: earlier.values.clone(),
            missing: handovers::missing_evidence(earlier),
            findings: handovers::accusations(earlier),
            handover: earlier.handover.clone(),
        }
    }
}
