//! The JSON of `audit`.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Serialize;

use super::conclusions::{Conclusions, EarlierLedgerView};
use super::decision_row::DecisionRow;
use git_quorum_audit::RefAudit;
use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_repository::analysis::flow::FlowStep;
use git_quorum_repository::analysis::reviewers::Reviewer;

use crate::evidence::events::{Event, EventKind, Evidence};
use crate::evidence::fault_view::FaultView;
use crate::evidence::json::violations::{ViolationView, violations};
use crate::evidence::merges::report::ForgeReport;
use crate::evidence::records::record::ChangeRecord;
use crate::evidence::register::Audited;
use crate::evidence::register::model::{
    CharterPeriod, Delays, Exception, LaneEnd, ListedDecision, Sample, SubjectCount, Undecided,
};
use crate::evidence::register::questions::approvers_of;
use crate::evidence::register::table::MergeTable;
use crate::evidence::unexplained::UnexplainedMove;
use git_quorum_core::id::{EntryId, Oid};

use crate::evidence::wording::limits::not_shown;

/// What this clone knows about the decisions of a period, and about what a forge has merged.
///
/// The lists are complete. The same entries and refs give the same report, byte for byte.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Report {
    /// The ledger.
    pub ledger: EntryId,
    /// Whether this clone pins the ledger id.
    pub pinned: bool,
    /// The start of the period, as it was asked for. `None` for the start of the ledger.
    pub from: Option<String>,
    /// The end of the period, as it was asked for. `None` for everything until now.
    pub to: Option<String>,
    /// The one ref that was asked about. `None` for all.
    #[serde(rename = "ref")]
    pub name: Option<RefName>,
    /// What there is, and the counts that show that nothing was left out.
    pub population: Population,
    /// Why the repository does not hold what was decided. Empty if it does.
    pub violations: Vec<ViolationView>,
    /// What members did against the rules, in the whole ledger.
    pub faults: Vec<FaultView>,
    /// What an auditor looks at first. Every question is listed, also without findings.
    pub exceptions: Vec<Exception>,
    /// Proposals of the period that were not decided.
    pub undecided: Vec<Undecided>,
    /// The time from proposals to decisions. `None` if nothing was decided.
    pub delays: Option<Delays>,
    /// Who approved whose proposals, among the listed decisions.
    pub matrix: Vec<ApprovalPair>,
    /// What each member did as a reviewer. Absent unless it was asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reviewers: Option<Vec<Reviewer>>,
    /// All charters that were in force, the first one first.
    pub charters: Vec<CharterPeriod>,
    /// The steps of a change under the charter in force.
    pub flow: Vec<FlowStep>,
    /// Decisions sampled at random. `None` if none were asked for.
    pub sample: Option<Sample>,
    /// The decisions of the period, in the order in which they were made. The parts of a batch
    /// follow it. Their `decision` names the batch.
    pub decisions: Vec<DecisionRow>,
    /// The changes of the protected refs, with the bypasses among them. Every format has these rows.
    pub events: Vec<EventView>,
    /// What the report cannot show.
    pub not_shown: Vec<&'static str>,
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

/// One change of a protected ref. `records` or `findings` has its details.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct EventView {
    /// On what grounds it came in.
    pub kind: EventKind,
    /// The ref.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// Its last commit. `None` for a deletion.
    pub commit: Option<Oid>,
    /// Its proposal. `None` if it has none.
    pub proposal: Option<EntryId>,
}

impl EventView {
    fn of(event: &Event<'_>) -> Self {
        let (commit, proposal) = match event.evidence {
            Evidence::Record(record) => (record.commit, record.proposal),
            Evidence::Bypass(bypass) => (Some(bypass.commit), None),
        };
        Self {
            kind: event.kind,
            name: event.name.clone(),
            commit,
            proposal,
        }
    }
}

/// The decisions and refs that this clone knows.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Population {
    /// How many proposals were decided. The parts of a decided batch count too.
    pub decided: usize,
    /// How many of them the report lists.
    pub listed: usize,
    /// How many of them are outside of the period.
    pub outside_period: usize,
    /// How many of them are about other refs than the one that was asked about.
    pub other_refs: usize,
    /// Whether these counts add up.
    pub is_complete: bool,
    /// How many entries the ledger has. Every signature was checked.
    pub entries: usize,
    /// The last entries of every lane. Compare them with those of another clone.
    pub lanes: Vec<LaneEnd>,
    /// The decisions of each subject.
    pub subjects: Vec<SubjectCount>,
    /// The known values of protected refs, and whether a decision backs them.
    pub values: Vec<RefAudit>,
    /// Moves of protected refs that no decision made, and that can have lasted into the period.
    pub unexplained: Vec<UnexplainedMove>,
}

/// How often one member approved proposals of another one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ApprovalPair {
    /// The member that approved.
    pub approver: MemberName,
    /// The author of the proposals.
    pub author: MemberName,
    /// How many proposals were approved.
    pub approved: usize,
    /// How many of them were approved without a text and without evidence.
    pub silent: usize,
}

impl From<Audited> for Report {
    fn from(audited: Audited) -> Self {
        let Audited {
            register,
            examination,
            ..
        } = audited;
        let not_shown = not_shown(&register, &examination);
        let counts = register.counts;
        let population = Population {
            decided: counts.decided,
            listed: counts.listed,
            outside_period: counts.outside_period,
            other_refs: counts.other_refs,
            is_complete: counts.is_complete,
            lanes: counts.lanes,
            subjects: counts.subjects,
            entries: examination.entries,
            values: examination.values.clone(),
            unexplained: examination.settled_moves(),
        };
        Self {
            ledger: examination.ledger,
            pinned: examination.is_pinned,
            violations: violations(&examination),
            faults: examination.faults.iter().map(FaultView::new).collect(),
            population,
            matrix: approval_matrix(&register.decisions),
            from: register.from,
            to: register.to,
            name: register.name,
            decisions: Vec::from_iter(register.decisions.into_iter().map(DecisionRow::of)),
            exceptions: register.exceptions,
            undecided: register.undecided,
            delays: register.delays,
            reviewers: register.reviewers,
            charters: register.charters,
            flow: register.flow,
            sample: register.sample,
            events: examination.events().iter().map(EventView::of).collect(),
            not_shown,
            forge: audited.forge,
            table: audited.table,
            earlier_ledgers: Vec::from_iter(examination.earlier.iter().map(EarlierLedgerView::of)),
            conclusions: Conclusions::of(&examination),
            records: examination.changes.records,
            waiting: examination.changes.waiting,
            rejected: examination.changes.rejected,
            repository: audited.repository.address,
            program_version: env!("CARGO_PKG_VERSION"),
        }
    }
}

/// Counts who approved whose proposals. Several approvals of one proposal count once.
fn approval_matrix(rows: &[ListedDecision]) -> Vec<ApprovalPair> {
    let mut pairs: BTreeMap<(MemberName, MemberName), (usize, usize)> = BTreeMap::new();
    for facts in rows.iter().map(|row| &row.facts) {
        for (approver, is_silent) in approvers_of(facts) {
            let pair = (approver.clone(), facts.proposer.name.clone());
            let (approved, silent) = pairs.entry(pair).or_default();
            *approved += 1;
            *silent += usize::from(is_silent);
        }
    }
    pairs
        .into_iter()
        .map(|((approver, author), (approved, silent))| ApprovalPair {
            approver,
            author,
            approved,
            silent,
        })
        .collect()
}
