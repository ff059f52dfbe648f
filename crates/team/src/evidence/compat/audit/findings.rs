//! What a [`Report`] shows by itself, without records of changes and accounts of commits.

use git_quorum_core::consensus::Subject;

use super::report::{Question, Report};
use crate::evidence::facts::{CheckFact, ProposalFacts};
use crate::evidence::findings::kind::FindingKind;
use crate::evidence::findings::ledger;
use crate::evidence::findings::model::{AuditFinding, Basis};
use crate::evidence::records::checks::AuthorsPass;
use crate::evidence::register::model::ListedDecision;
use crate::evidence::violation::Failure;
use crate::evidence::wording::phrases::{content_lines, outcome};

/// The questions that stand in for the findings about changes and charters.
const EXCEPTIONS: [Question; 8] = [
    Question::NotCompared,
    Question::WeakensRule,
    Question::WeakensPolicy,
    Question::Rewrite,
    Question::PassedByHand,
    Question::Overridden,
    Question::Overruled,
    Question::StandingObjection,
];

impl Report {
    /// Returns the findings, the most serious first. `decisions` are those of this report.
    pub fn findings(&self, decisions: &[ListedDecision]) -> Vec<AuditFinding> {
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
        for row in decisions {
            let questions = row
                .exceptions
                .iter()
                .filter(|it| self.is_exception(**it, &row.facts));
            let details = Vec::from_iter(questions.map(|it| it.meaning().to_owned()));
            if !details.is_empty() {
                let text = format!("\"{}\" by {}", row.facts.title, row.facts.proposer.name);
                findings.push(AuditFinding {
                    proposal: Some(row.facts.proposal),
                    ..AuditFinding::new(FindingKind::Exception, Basis::Reported(text, details))
                });
            }
        }
        findings.sort_by_key(|it| it.severity);
        findings
    }

    /// Returns whether `audit` would make more than a note of a question that finds a decision.
    fn is_exception(&self, question: Question, facts: &ProposalFacts) -> bool {
        match question {
            Question::CheckedByAuthor => {
                AuthorsPass::of(facts, |it| self.has_command(it)) != Some(AuthorsPass::Routine)
            }
            Question::Overridden if facts.subject == Subject::Charter => {
                !self.is_overridden_by_owners(facts)
            }
            _ => EXCEPTIONS.contains(&question),
        }
    }

    /// A report has only the commands of the latest charter. A pass without a log ran none.
    fn has_command(&self, pass: &CheckFact) -> bool {
        let mut steps = self.flow.iter();
        pass.log.is_some() && steps.any(|it| it.name == pass.name.as_str() && it.run.is_some())
    }

    /// Returns whether none of the members that overrode a proposal had a vote.
    fn is_overridden_by_owners(&self, facts: &ProposalFacts) -> bool {
        let in_force = facts.decision.as_ref().map(|it| it.charter);
        let Some(charter) = self.charters.iter().find(|it| Some(it.charter) == in_force) else {
            return false;
        };
        let mut voters = charter.members.iter().filter(|it| it.vote);
        !voters.any(|voter| facts.overrides.iter().any(|it| it.member == voter.name))
    }
}
