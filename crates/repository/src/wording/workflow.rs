//! The workflow of a charter, in words.

use std::collections::BTreeSet;

use git_quorum_core::charter::{CiName, CiNames, Workflow};

use super::with_and;

/// Says what a check does, as in `runs "make test"`. `run` is the charter's text.
pub fn describe_run(run: &str) -> String {
    match CiNames::parse(run) {
        Some(names) => format!("waits for {}", describe_ci(&names)),
        None => format!("runs {run:?}"),
    }
}

/// Names the results of a forge's CI that a check waits for.
pub fn describe_ci(names: &CiNames) -> String {
    let mut text = with_and(names.iter().map(|name| match name {
        CiName::Workflow(file) => format!("the forge's workflow {file:?}"),
        _ => format!("the status {:?} (any writer can post it)", name.as_str()),
    }));
    for job in &names.optional_jobs {
        text += &format!("; the job {job:?} may be skipped");
    }
    for job in &names.deploying_jobs {
        text += &format!("; the job {job:?} may deploy changes that have not landed");
    }
    text
}

/// Returns everything that a workflow says, one fact a line.
///
/// Commands are whole, in quotation marks, and with invisible characters escaped. Members run them,
/// so two different commands must never read the same.
pub fn describe_workflow(workflow: &Workflow) -> Vec<String> {
    let mut facts = Vec::new();
    for step in &workflow.steps {
        let name = &step.name;
        if let Some(run) = &step.run {
            facts.push(format!("{name} {}", describe_run(run)));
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
