//! The released [`html_page`], which no command uses.
//!
//! Callers can build or edit a [`Report`], so the page must come from its fields. They are too few
//! for an examination, and so it has a document of its own. Only its lists are copied, unchanged,
//! to give them the same words as in `audit`.

use git_quorum_repository::wording::counted;
use git_quorum_team::evidence::compat::audit::report::{DecisionRow, Report};
use git_quorum_team::evidence::examination::AuditVerdict;
use git_quorum_team::evidence::facts::ProposalFacts;
use git_quorum_team::evidence::findings::model::AuditFinding;
use git_quorum_team::evidence::register::model::{Counts, ListedDecision, Register};
use git_quorum_team::evidence::register::table::{ApprovalCount, MergeTable};
use git_quorum_team::evidence::wording::labels::verdict_label;

use super::report::document::{Document, Severity, Verdict};
use super::report::html;
use super::report::parts::{self, attention, authority, decisions, details};
use super::style::Role;

/// Returns a report as one HTML page. A [`Report`] has no records of changes, so the page lists the
/// decisions in their place.
pub fn html_page(report: &Report) -> String {
    let lists = lists(report.clone());
    let findings = report.findings(&lists.decisions);
    let mut sections = Vec::from_iter(attention::section(&findings, Severity::Note, usize::MAX));
    let authority = authority::of_all_charters(&lists);
    sections.extend(parts::closing(&lists, authority, &report.not_shown));

    let values = report.population.values.iter().map(details::ref_line);
    let mut details = details::tables(&lists, &approvals(report), values.collect());
    details.extend(decisions::section(
        &lists,
        &Default::default(),
        &Default::default(),
    ));
    let document = Document {
        title: "Audit report".to_owned(),
        scope: parts::scope(&lists, &[], report.ledger),
        ledger: report.ledger,
        verdict: verdict(report, &findings),
        sections,
        details,
    };
    html::page(&document, true)
}

fn verdict(report: &Report, findings: &[AuditFinding]) -> Verdict {
    let verdict = AuditVerdict::of(findings, report.pinned, !report.decisions.is_empty());
    let (role, word) = match verdict {
        // Without the accounts, a plain "Verified" could cover a bypass.
        AuditVerdict::Verified => (Role::Pending, "No violation"),
        AuditVerdict::Failed => (Role::Bad, verdict_label(verdict)),
        _ => (Role::Pending, verdict_label(verdict)),
    };
    let sentence = format!(
        "this page lists {} and {}. {} checked.",
        counted(findings.len(), "finding"),
        counted(report.decisions.len(), "decision"),
        counted(report.population.entries, "signed entry")
    );
    let omitted = vec![
        parts::verdict::THE_GATE.to_owned(),
        "the status of each commit (run `git quorum audit`)".to_owned(),
    ];
    let not_checked = parts::verdict::omissions(omitted, &Default::default(), report.pinned);
    Verdict {
        role,
        word,
        sentence,
        details: Vec::from_iter(not_checked),
    }
}

fn approvals(report: &Report) -> MergeTable {
    let counts = report.matrix.iter().map(|pair| ApprovalCount {
        approver: pair.approver.to_string(),
        author: pair.author.to_string(),
        approved: pair.approved,
        silent: pair.silent,
    });
    MergeTable {
        approvals: counts.collect(),
        ..MergeTable::default()
    }
}

fn lists(report: Report) -> Register {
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
    Register {
        counts,
        from: report.from,
        to: report.to,
        name: report.name,
        decisions: report.decisions.into_iter().map(decision).collect(),
        exceptions: report.exceptions,
        undecided: report.undecided,
        delays: report.delays,
        reviewers: report.reviewers,
        charters: report.charters,
        flow: report.flow,
        sample: report.sample,
    }
}

fn decision(row: DecisionRow) -> ListedDecision {
    let facts = ProposalFacts {
        // A released row has neither the rule nor the holders of requirements.
        rule: None,
        approved_by: row
            .dossier
            .decision
            .iter()
            .flat_map(|it| it.approvals.clone())
            .collect(),
        proposal: row.dossier.proposal,
        subject: row.dossier.subject,
        title: row.dossier.title,
        text: row.dossier.text,
        proposer: row.dossier.proposer,
        renewed_by: row.dossier.renewed_by,
        cherry_pick: row.dossier.cherry_pick,
        proposed: row.dossier.proposed,
        from: row.dossier.from,
        to: row.dossier.to,
        rewrite: row.dossier.rewrite,
        reviews: row.dossier.reviews,
        checks: row.dossier.checks,
        conditions: row.dossier.conditions,
        merges: row.dossier.merges,
        overrides: row.dossier.overrides,
        overrulings: row.dossier.overrulings,
        objections: row.dossier.objections,
        decision: row.dossier.decision,
    };
    ListedDecision {
        facts,
        number: row.number,
        landed: row.landed,
        commits: row.commits,
        problem: row.problem,
        exceptions: row.exceptions,
        certificate: row.certificate,
    }
}
