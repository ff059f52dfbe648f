//! What a [`Report`] shows by itself, without records of changes and accounts of commits.

use super::report::{Question, Report};
use crate::client::evidence::findings::kind::FindingKind;
use crate::client::evidence::findings::ledger;
use crate::client::evidence::findings::model::{AuditFinding, Basis};
use crate::client::evidence::violation::Failure;
use crate::client::evidence::wording::phrases::{content_lines, outcome};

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
            let details = violation.content.iter().flat_map(content_lines).collect();
            let basis = Basis::Reported(violation.text.clone(), details);
            findings.push(AuditFinding {
                failure: Some(Failure {
                    kind: violation.kind,
                    value: violation.value,
                }),
                ..AuditFinding::new(FindingKind::of_violation(violation.kind), basis)
            });
        }
        for moved in &self.population.unexplained {
            let basis = Basis::Reported(outcome(moved), content_lines(&moved.content));
            findings.push(AuditFinding {
                proposal: Some(moved.before),
                ..AuditFinding::new(FindingKind::Bypass, basis)
            });
        }
        findings.extend(self.faults.iter().map(|it| ledger::of_fault(&it.fault)));
        for row in &self.decisions {
            let questions = row.exceptions.iter().filter(|it| EXCEPTIONS.contains(it));
            let details = Vec::from_iter(questions.map(|it| it.meaning().to_owned()));
            if !details.is_empty() {
                let text = format!("\"{}\" by {}", row.dossier.title, row.dossier.proposer.name);
                findings.push(AuditFinding {
                    proposal: Some(row.dossier.proposal),
                    ..AuditFinding::new(FindingKind::Exception, Basis::Reported(text, details))
                });
            }
        }
        findings.sort_by_key(|it| it.severity);
        findings
    }
}
