//! The way back from a bare [`Report`], which only the released `html_page` needs.

use super::report::{ApprovalPair, Question, Report};
use crate::client::evidence::examination::{Conclusions, Examination, Extent};
use crate::client::evidence::finding::{AuditFinding, FindingKind};
use crate::client::evidence::findings::{ledger, refs};
use crate::client::evidence::merges::report::ForgeReport;
use crate::client::evidence::register::Audited;
use crate::client::evidence::register::model::{Counts, Register};
use crate::client::evidence::register::table::{ApprovalCount, MergeTable};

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
        moves: report.population.unexplained.clone(),
        faults: Vec::new(),
        earlier: Vec::new(),
        conclusions: Conclusions::default(),
    };
    let mut findings = ledger::of_violations(&examination);
    findings.extend(examination.moves.iter().map(refs::of_move));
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
        register: report.into(),
        forge: ForgeReport::default(),
        table: MergeTable {
            approvals,
            ..MergeTable::default()
        },
        repository: Default::default(),
        overriders: Default::default(),
    }
}

impl From<&ApprovalPair> for ApprovalCount {
    fn from(pair: &ApprovalPair) -> Self {
        Self {
            approver: pair.approver.to_string(),
            author: pair.author.to_string(),
            approved: pair.approved,
            silent: pair.silent,
        }
    }
}

impl From<Report> for Register {
    fn from(report: Report) -> Self {
        let population = report.population;
        let counts = Counts {
            decided: population.decided,
            listed: population.listed,
            outside_period: population.outside_period,
            other_refs: population.other_refs,
            is_complete: population.is_complete,
            lanes: population.lanes,
            subjects: population.subjects,
        };
        Self {
            counts,
            from: report.from,
            to: report.to,
            name: report.name,
            decisions: report.decisions,
            exceptions: report.exceptions,
            undecided: report.undecided,
            delays: report.delays,
            reviewers: report.reviewers,
            charters: report.charters,
            flow: report.flow,
            sample: report.sample,
            not_shown: report.not_shown,
        }
    }
}
