//! Which reviews and checks of a proposal are open (`ledger-spec/version-2.md`, section 2).

use std::collections::BTreeSet;

use crate::charter::{MemberName, Workflow};
use crate::consensus::{ConditionKind, ConditionReport, ProposalReport};
use crate::ledger::Verdict;

/// Returns whether a step is open: each step before it is satisfied, or is not touched.
///
/// `step` names a requirement or check, and `None` means the reviews of the quorum. `conditions`
/// are those that the change touches.
pub fn is_step_open(
    workflow: &Workflow,
    step: Option<&MemberName>,
    conditions: &[ConditionReport],
) -> bool {
    let before: &[MemberName] = match step {
        Some(name) => workflow.step(name).map_or(&[], |step| &step.after),
        None => &workflow.review_after,
    };
    conditions
        .iter()
        .filter(|condition| !condition.satisfied)
        .filter_map(|condition| condition.name.as_ref())
        .all(|name| !before.contains(name))
}

/// The open steps of a proposal that are not satisfied.
#[derive(Debug, Clone, Default)]
pub struct OpenSteps {
    /// The members whose review is due. Leaves out those that rejected or abstained.
    pub reviewers: BTreeSet<MemberName>,
    /// The checks that are due.
    pub checks: Vec<OpenCheck>,
}

/// A check that is due.
#[derive(Debug, Clone)]
pub struct OpenCheck {
    /// The name of the check.
    pub name: MemberName,
    /// The members that can report it. Leaves out those that reported a failure.
    pub reporters: BTreeSet<MemberName>,
    /// Whether the charter names its command.
    pub has_command: bool,
}

impl OpenSteps {
    pub(crate) fn of(workflow: &Workflow, report: &ProposalReport) -> Self {
        let mut steps = Self::default();
        for condition in &report.conditions {
            let name = condition.name.as_ref();
            if condition.satisfied || !is_step_open(workflow, name, &report.conditions) {
                continue;
            }
            let mut members = condition.missing.clone();
            let (ConditionKind::Check, Some(name)) = (condition.kind, name) else {
                steps.reviewers.extend(members);
                continue;
            };
            for result in &report.checks {
                if result.check == *name && !result.passed {
                    members.remove(&result.member);
                }
            }
            steps.checks.push(OpenCheck {
                name: name.clone(),
                reporters: members,
                has_command: workflow.step(name).is_some_and(|step| step.run.is_some()),
            });
        }
        for opinion in &report.opinions {
            if opinion.verdict != Verdict::Approve {
                steps.reviewers.remove(&opinion.member);
            }
        }
        steps
    }

    /// Returns the checks that are due from a member.
    pub fn checks_of(&self, member: &MemberName) -> impl Iterator<Item = &OpenCheck> {
        self.checks
            .iter()
            .filter(move |check| check.reporters.contains(member))
    }
}
