//! What a [`Report`] shows by itself, without records of changes and accounts of commits.

use super::report::{Question, Report};
use crate::client::evidence::examination::violation_kind;
use crate::client::evidence::findings::model::{AuditFinding, FindingKind};
use crate::client::evidence::findings::{ledger, refs};
use crate::client::evidence::freshness::Freshness;
use crate::client::evidence::words::content_lines;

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

impl Report {
    /// Returns the findings, the most serious first.
    pub(crate) fn findings(&self) -> Vec<AuditFinding> {
        let mut findings = Vec::new();
        for violation in &self.violations {
            let kind = violation_kind(violation, &Freshness::default());
            findings.push(AuditFinding {
                fails: true,
                details: violation.content.iter().flat_map(content_lines).collect(),
                ..AuditFinding::new(kind, violation.text.clone())
            });
        }
        findings.extend(self.population.unexplained.iter().map(refs::of_move));
        findings.extend(self.faults.iter().map(|it| ledger::of_fault(&it.fault)));
        for row in &self.decisions {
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
        findings.sort_by_key(|it| it.severity);
        findings
    }
}
