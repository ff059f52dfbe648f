//! The workflow of a charter, in words.

use std::collections::BTreeSet;

use git_quorum_core::charter::Workflow;

/// Returns everything that a workflow says, one fact a line.
///
/// Commands are whole, in quotation marks, and with invisible characters escaped. Members run them,
/// so two different commands must never read the same.
pub fn describe_workflow(workflow: &Workflow) -> Vec<String> {
    let mut facts = Vec::new();
    for step in &workflow.steps {
        let name = &step.name;
        if let Some(command) = &step.run {
            facts.push(format!("{name} runs {command:?}"));
        }
        for before in &step.after {
            facts.push(format!("{name} comes after {before}"));
        }
        if step.answer {
            facts.push(format!(
                "a change that touches {name} cites a decided answer"
            ));
        }
    }
    for before in &workflow.review_after {
        facts.push(format!("reviews come after {before}"));
    }
    for pattern in &workflow.lines {
        facts.push(format!(
            "approvals stay when lines of {:?} are merged",
            pattern.as_str()
        ));
    }
    facts
}

/// Returns the facts that end, and then those that begin.
pub(super) fn workflow_changes(before: &Workflow, after: &Workflow) -> Vec<String> {
    let old = BTreeSet::from_iter(describe_workflow(before));
    let new = BTreeSet::from_iter(describe_workflow(after));
    let mut changes = Vec::new();
    for fact in old.difference(&new) {
        changes.push(format!("NO LONGER: {fact}"));
    }
    changes.extend(new.difference(&old).cloned());
    changes
}
