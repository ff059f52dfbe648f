//! The JSON of `audit`, and the way back from a bare [`Report`] that `html_page` needs.

use schemars::JsonSchema;
use serde::Serialize;

use crate::client::evidence::audit::Audited;
use crate::client::evidence::audit::report::{Question, Report};
use crate::client::evidence::audit::table::MergeTable;
use crate::client::evidence::earlier::EarlierLedger;
use crate::client::evidence::examination::{Conclusions, Examination, Extent};
use crate::client::evidence::finding::{AuditFinding, FindingKind};
use crate::client::evidence::findings::{ledger, refs};
use crate::client::evidence::merges::report::ForgeReport;
use crate::client::evidence::records::record::ChangeRecord;

/// What this clone knows about the decisions of a period, and about what a forge has merged.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct ReportWithMerges {
    #[serde(flatten)]
    report: Report,
    #[serde(flatten)]
    forge: ForgeReport,
    /// The changes that landed in direct mode, and then the merges and gaps of each forge branch,
    /// the earliest first.
    records: Vec<ChangeRecord>,
    /// The decided changes that have yet to land in direct mode. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    waiting: Vec<ChangeRecord>,
    /// The changes that a member has rejected, and that never came in. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    rejected: Vec<ChangeRecord>,
    #[serde(flatten)]
    table: MergeTable,
    /// The ledgers that this one continues, the latest first. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    earlier_ledgers: Vec<EarlierLedger>,
    #[serde(flatten)]
    conclusions: Conclusions,
    /// The address of the repository, without secrets. Absent for a directory of this machine.
    #[serde(skip_serializing_if = "Option::is_none")]
    repository: Option<String>,
    /// The version of git-quorum that made the report.
    program_version: &'static str,
}

impl From<Audited> for ReportWithMerges {
    fn from(audited: Audited) -> Self {
        let Examination {
            changes,
            earlier,
            conclusions,
            ..
        } = audited.examination;
        Self {
            report: audited.report,
            forge: audited.forge,
            records: changes.records,
            waiting: changes.waiting,
            rejected: changes.rejected,
            table: audited.table,
            earlier_ledgers: earlier,
            conclusions,
            repository: audited.repository.address,
            program_version: env!("CARGO_PKG_VERSION"),
        }
    }
}

/// The questions that stand in for the findings about changes and charters.
const EXCEPTIONS: [Question; 9] = [
    Question::NotCompared,
    Question::CheckedByAuthor,
    Question::WeakensRule,
    Question::WeakensPolicy,
    Question::Rewrite,
    Question::PassedByHand,
    Question::Overridden,
    Question::Overruled,
    Question::StandingObjection,
];

/// Returns as much of an audit as a report without records and accounts can tell.
pub(crate) fn without_records(report: Report) -> Audited {
    let mut examination = Examination {
        ledger: report.ledger,
        is_pinned: report.pinned,
        entries: report.population.entries,
        extent: Extent::None,
        freshness: Default::default(),
        values: report.population.values.clone(),
        branches: Vec::new(),
        changes: Default::default(),
        violations: report.violations.clone(),
        moves: Vec::new(),
        faults: Vec::new(),
        earlier: Vec::new(),
        conclusions: Conclusions::default(),
    };
    let mut findings = ledger::of_violations(&examination);
    findings.extend(report.population.unexplained.iter().map(refs::of_move));
    findings.extend(report.faults.iter().map(|it| ledger::of_fault(&it.fault)));
    for row in &report.decisions {
        let questions = row.exceptions.iter().filter(|it| EXCEPTIONS.contains(it));
        let details = Vec::from_iter(questions.map(|it| it.meaning().to_owned()));
        if !details.is_empty() {
            let text = format!("\"{}\" by {}", row.dossier.title, row.dossier.proposer.name);
            findings.push(AuditFinding {
                proposal: Some(row.dossier.proposal),
                details,
                ..AuditFinding::new(FindingKind::Exception, text)
            });
        }
    }
    examination.conclude(findings);
    let approvals = report.matrix.iter().map(Into::into).collect();
    Audited {
        examination,
        report,
        forge: ForgeReport::default(),
        table: MergeTable {
            approvals,
            ..MergeTable::default()
        },
        repository: Default::default(),
        overriders: Default::default(),
    }
}
