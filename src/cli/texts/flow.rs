//! Words about a step of the choreography, for text, Mermaid and HTML.

use git_quorum_repository::analysis::flow::{FlowStep, StepKind};
use git_quorum_repository::wording::{describe_run, with_commas};

/// The detail of a step that needs others than the author.
pub(crate) const NOT_AUTHOR: &str = "the author's fault domain does not count";

/// Returns who takes a step, and what they do.
pub(crate) fn deed(step: &FlowStep) -> String {
    let members = with_commas(&step.by);
    let who = if step.needed == step.by.len() {
        members
    } else {
        format!("{} of {members}", step.needed)
    };
    let verb = match (step.kind, step.needed) {
        (StepKind::Check, 1) => "reports a pass",
        (StepKind::Check, _) => "report a pass",
        (StepKind::Reviews | StepKind::Requirement, 1) => "approves",
        (StepKind::Reviews | StepKind::Requirement, _) => "approve",
        (StepKind::Votes, 1) => "votes",
        (StepKind::Votes, _) => "vote",
    };
    format!("{who} {verb}")
}

/// Returns what else the charter says about a step, one fact a line.
pub(crate) fn details(step: &FlowStep) -> Vec<String> {
    let mut facts = Vec::new();
    if !step.after.is_empty() {
        facts.push(format!("after {}", with_commas(&step.after)));
    }
    facts.extend(terms(step));
    facts
}

/// Returns the details of a step, apart from its order.
pub(crate) fn terms(step: &FlowStep) -> Vec<String> {
    let mut facts = Vec::new();
    match step.kind {
        StepKind::Check | StepKind::Requirement => facts.push(format!("for {}", step.scope)),
        StepKind::Votes => facts.push("tools do this by themselves".to_owned()),
        StepKind::Reviews => {}
    }
    if step.not_author {
        facts.push(NOT_AUTHOR.to_owned());
    }
    if step.objections {
        facts.push("one rejection stops the change, until it is answered or overruled".to_owned());
    }
    if !step.overriders.is_empty() {
        facts.push(format!(
            "or one override, by {}, even as the author",
            with_commas(&step.overriders)
        ));
    }
    if step.answer {
        facts.push("the author must cite a decided answer".to_owned());
    }
    if let Some(run) = &step.run {
        facts.push(describe_run(run));
    }
    facts
}
