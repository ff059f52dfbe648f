//! The workflow of a charter: which files are merged line by line, and the commands and the order
//! of its steps (`ledger-spec/charter.md`, section 6).

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{CharterRules, Condition, ConditionName, Member, PathPattern, Threshold, limits};

/// How a team works. The default says nothing, as a charter of format version 1 does.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Workflow {
    /// The paths that are merged line by line, sorted.
    pub lines: Vec<PathPattern>,
    /// The steps that come before the reviews of the quorum, sorted.
    pub review_after: Vec<ConditionName>,
    /// The requirements and checks about which the workflow says something, by name.
    pub steps: Vec<Step>,
}

/// What a workflow says about a requirement or check.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    /// The steps that come before this one, sorted.
    pub after: Vec<ConditionName>,
    /// Whether a change that touches this requirement must cite a decided answer.
    pub answer: bool,
    /// The name of the requirement or check.
    pub name: ConditionName,
    /// The shell command of this check. `None` if its holders choose one.
    pub run: Option<String>,
}

/// The reason why a workflow is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum WorkflowError {
    /// The format version has no workflow.
    #[error(
        "`lines`, `run`, `after` and `answer` need format version 2: run `git quorum charter upgrade` first"
    )]
    NeedsUpgrade,
    /// The workflow is absent, or does not have its only valid form.
    #[error("the workflow must be present, sorted, without repetition and without empty steps")]
    Form,
    /// `lines` has too many patterns.
    #[error("`lines` has {0} patterns, and the limit is {max}", max = limits::PATTERNS)]
    TooManyLines(usize),
    /// A name is that of no requirement or check.
    #[error("{0} is not a requirement or check of this charter")]
    UnknownStep(ConditionName),
    /// A step can never open.
    #[error("{0} can never begin, because steps wait for each other: remove an `after`")]
    Circle(ConditionName),
    /// A check, or a requirement on the charter, asks for an answer.
    #[error("{0} has `answer`, which only a requirement for changes of refs can have")]
    Answer(ConditionName),
    /// A command is malformed, or belongs to a requirement.
    #[error("the `run` of {0} must belong to a check, and be one line of 1 to {max} bytes", max = limits::COMMAND_BYTES)]
    Command(ConditionName),
    /// No test would look at merged files.
    #[error(
        "`lines` needs `carry_over`, and a check of every ref and path with `not_author`. \
         If a holder of the check votes, its `count` must be at least {0}"
    )]
    NoMergeCheck(usize),
}

impl Workflow {
    /// Returns whether the file at this path is merged line by line.
    pub fn merges_lines_of(&self, path: &[u8]) -> bool {
        self.lines.iter().any(|pattern| pattern.covers(path))
    }

    /// Returns what the workflow says about a requirement or check, or `None` if it says nothing.
    pub fn step(&self, name: &ConditionName) -> Option<&Step> {
        self.steps.iter().find(|step| step.name == *name)
    }

    /// Returns the requirements that ask for a cited answer, by name.
    pub fn asking_for_answer(&self) -> impl Iterator<Item = &ConditionName> {
        self.steps
            .iter()
            .filter(|step| step.answer)
            .map(|step| &step.name)
    }

    /// `has_rule` says whether the charter has an approval rule for changes.
    pub(super) fn validate(
        &self,
        rules: &CharterRules,
        members: &[Member],
        threshold: Threshold,
        has_rule: bool,
    ) -> Result<(), WorkflowError> {
        if self.lines.len() > limits::PATTERNS {
            return Err(WorkflowError::TooManyLines(self.lines.len()));
        }
        if !self.lines.is_sorted_by(|a, b| a.as_str() < b.as_str())
            || !self.steps.is_sorted_by(|a, b| a.name < b.name)
        {
            return Err(WorkflowError::Form);
        }
        check_names(&self.review_after, rules)?;
        for step in &self.steps {
            step.validate(rules)?;
        }
        self.check_no_circle()?;
        let may_merge = rules.carry_over
            && rules
                .checks
                .iter()
                .filter(|check| check.not_author || has_rule)
                .any(|check| tests_every_merge(check, members, threshold));
        if !self.lines.is_empty() && !may_merge {
            return Err(WorkflowError::NoMergeCheck(threshold.f + 1));
        }
        Ok(())
    }

    /// Takes away steps that wait for no remaining step. A step that stays waits for a circle.
    fn check_no_circle(&self) -> Result<(), WorkflowError> {
        let mut waiting: Vec<_> = self.steps.iter().collect();
        while let Some(&first) = waiting.first() {
            let names: BTreeSet<_> = waiting.iter().map(|step| &step.name).collect();
            waiting.retain(|step| step.after.iter().any(|name| names.contains(name)));
            if waiting.len() == names.len() {
                return Err(WorkflowError::Circle(first.name.clone()));
            }
        }
        Ok(())
    }
}

impl Step {
    /// Returns whether the step says nothing. A workflow leaves such a step out.
    pub fn is_empty(&self) -> bool {
        self.after.is_empty() && !self.answer && self.run.is_none()
    }

    fn validate(&self, rules: &CharterRules) -> Result<(), WorkflowError> {
        let condition = condition_named(&self.name, rules)?;
        let is_check = rules.checks.iter().any(|check| check.name == self.name);
        if self.is_empty() {
            return Err(WorkflowError::Form);
        }
        if self.answer && (is_check || condition.charter) {
            return Err(WorkflowError::Answer(self.name.clone()));
        }
        if let Some(command) = &self.run
            && !(is_check && is_command(command))
        {
            return Err(WorkflowError::Command(self.name.clone()));
        }
        check_names(&self.after, rules)
    }
}

fn is_command(text: &str) -> bool {
    (1..=limits::COMMAND_BYTES).contains(&text.len()) && !text.contains(char::is_control)
}

fn condition_named<'a>(
    name: &ConditionName,
    rules: &'a CharterRules,
) -> Result<&'a Condition, WorkflowError> {
    rules
        .conditions()
        .find(|condition| condition.name == *name)
        .ok_or_else(|| WorkflowError::UnknownStep(name.clone()))
}

fn check_names(names: &[ConditionName], rules: &CharterRules) -> Result<(), WorkflowError> {
    if !names.is_sorted_by(|a, b| a < b) {
        return Err(WorkflowError::Form);
    }
    for name in names {
        condition_named(name, rules)?;
    }
    Ok(())
}

/// Returns whether a check looks at every merge, and f voters cannot pass it.
pub(super) fn tests_every_merge(
    check: &Condition,
    members: &[Member],
    threshold: Threshold,
) -> bool {
    let covers_every_path =
        check.paths.is_empty() || check.paths.iter().any(|path| path.as_str() == "**");
    let a_holder_votes = members
        .iter()
        .any(|member| member.vote && check.by.include(member));
    check.refs.is_empty() && covers_every_path && (!a_holder_votes || check.count > threshold.f)
}
