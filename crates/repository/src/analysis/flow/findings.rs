//! Steps that can never come, and orders that have no effect.

use git_quorum_core::charter::{Condition, RefName};
use schemars::JsonSchema;
use serde::Serialize;

use super::routes::example_refs;
use super::{Flow, FlowStep, StepKind};

/// What is wrong with a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FindingKind {
    /// Too few members can take the step, whoever the author is. Tools refuse such a charter.
    Dead,
    /// Too few members can take the step for some authors.
    BlocksAuthors,
    /// No protected ref is among the refs of the step.
    NeverTouched,
    /// No change touches both the step and one that it comes after.
    IdleOrder,
}

/// Something in a charter that its writer hardly meant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Finding {
    /// The step.
    pub step: String,
    /// What is wrong with it.
    pub kind: FindingKind,
    /// The same in words.
    pub text: String,
}

impl Flow<'_> {
    /// Returns what is wrong with the steps, in their order.
    pub fn findings(&self) -> Vec<Finding> {
        let refs = example_refs(self.charter);
        let mut findings = Vec::new();
        for step in &self.steps {
            findings.extend(self.lack_of_members(step));
            let condition = self.condition(step);
            let is_ever_touched = are_touched_together(condition, None, &refs);
            if !is_ever_touched {
                let text = "no change touches it, because none of its refs is protected";
                findings.push(Finding::about(step, FindingKind::NeverTouched, text));
                continue;
            }
            if step.kind == StepKind::Votes {
                continue;
            }
            for before in step.after.iter().filter_map(|name| self.step(name)) {
                if !are_touched_together(condition, self.condition(before), &refs) {
                    let text =
                        format!("it never waits for {}: no change touches both", before.name);
                    findings.push(Finding::about(step, FindingKind::IdleOrder, text));
                }
            }
        }
        findings
    }

    fn lack_of_members(&self, step: &FlowStep) -> Option<Finding> {
        let members = self.charter.members();
        let blocked: Vec<_> = members
            .iter()
            .filter(|author| self.groups(step, author).len() < step.needed)
            .map(|author| author.name.as_str())
            .collect();
        if blocked.is_empty() || !step.overriders.is_empty() {
            return None;
        }
        let (kind, authors) = if blocked.len() == members.len() {
            (FindingKind::Dead, "any member".to_owned())
        } else {
            (FindingKind::BlocksAuthors, blocked.join(", "))
        };
        let text = format!(
            "no change by {authors} gets {} approvals from outside its author's fault domain",
            step.needed
        );
        Some(Finding::about(step, kind, text))
    }
}

impl Finding {
    fn about(step: &FlowStep, kind: FindingKind, text: impl Into<String>) -> Self {
        Self {
            step: step.name.clone(),
            kind,
            text: text.into(),
        }
    }
}

/// Returns whether one change can touch two steps. `None` is a step that every change touches.
///
/// Paths do not matter, because a change may have a file for each step.
fn are_touched_together(a: Option<&Condition>, b: Option<&Condition>, refs: &[RefName]) -> bool {
    let both: Vec<_> = a.into_iter().chain(b).collect();
    both.iter().all(|condition| condition.charter)
        || refs
            .iter()
            .any(|name| both.iter().all(|condition| condition.is_for(name)))
}
