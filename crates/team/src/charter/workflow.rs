//! The workflow of a charter as people write it: in any order, and with repetitions.

use git_quorum_core::charter::{MemberName, PathPattern, PathPatternError, Step, Workflow};

use crate::code::Code;
use crate::error::{Error, Result};
use crate::input::parse_name;

/// Parses patterns of paths.
pub fn parse_paths(texts: &[String]) -> Result<Vec<PathPattern>> {
    let parsed: std::result::Result<_, PathPatternError> = texts
        .iter()
        .map(|text| text.parse::<PathPattern>())
        .collect();
    parsed.map_err(|error| Error::new(Code::BadCharter, format!("{error}.")))
}

/// Parses names of requirements and checks.
pub fn parse_names(texts: &[String]) -> Result<Vec<MemberName>> {
    texts.iter().map(|text| parse_name(text)).collect()
}

/// Returns the workflow in its only valid form: sorted, without repetitions and empty steps.
pub(crate) fn normalized(mut workflow: Workflow) -> Workflow {
    workflow.lines.sort();
    workflow.lines.dedup();
    workflow.review_after.sort();
    workflow.review_after.dedup();
    workflow.steps.retain(|step| !step.is_empty());
    workflow.steps.sort_by(|a, b| a.name.cmp(&b.name));
    for step in &mut workflow.steps {
        step.after.sort();
        step.after.dedup();
    }
    workflow
}

/// Changes what the workflow says about a requirement or check.
pub(crate) fn edit_step(workflow: &mut Workflow, name: &MemberName, edit: impl FnOnce(&mut Step)) {
    let mut step = workflow.step(name).cloned().unwrap_or_else(|| Step {
        after: Vec::new(),
        answer: false,
        name: name.clone(),
        run: None,
    });
    edit(&mut step);
    workflow.steps.retain(|known| known.name != *name);
    workflow.steps.push(step);
}

/// Removes every mention of a requirement or check.
pub(crate) fn drop_step(workflow: &mut Workflow, name: &MemberName) {
    workflow.review_after.retain(|before| before != name);
    workflow.steps.retain(|step| step.name != *name);
    for step in &mut workflow.steps {
        step.after.retain(|before| before != name);
    }
}
