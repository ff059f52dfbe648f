//! The JSON of `audit`.

use schemars::JsonSchema;
use serde::Serialize;

use super::report::Report;
use crate::evidence::compat::conclusions::{Conclusions, EarlierLedgerView};
use crate::evidence::examination::Examination;
use crate::evidence::merges::report::ForgeReport;
use crate::evidence::records::record::ChangeRecord;
use crate::evidence::register::Audited;
use crate::evidence::register::table::MergeTable;

/// What this clone knows about the decisions of a period, and about what a forge has merged.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ReportWithMerges {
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
    earlier_ledgers: Vec<EarlierLedgerView>,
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
        let report = Report::of(audited.register, &audited.examination);
        let conclusions = Conclusions::of(&audited.examination);
        let Examination {
            changes, earlier, ..
        } = audited.examination;
        Self {
            report,
            forge: audited.forge,
            records: changes.records,
            waiting: changes.waiting,
            rejected: changes.rejected,
            table: audited.table,
            earlier_ledgers: earlier.iter().map(EarlierLedgerView::of).collect(),
            conclusions,
            repository: audited.repository.address,
            program_version: env!("CARGO_PKG_VERSION"),
        }
    }
}
