//! The choreography of a charter: the steps of a change, who takes each, and which comes after which.

mod findings;
mod part;
mod routes;
mod silence;

use std::collections::BTreeMap;

use git_quorum_core::charter::{Charter, Condition, Member, MemberName};
use schemars::JsonSchema;
use serde::Serialize;

use crate::wording::describe_scope;
pub use findings::{Finding, FindingKind};
pub use part::{Neighbour, Part};
pub use routes::example_path;
pub use routes::{Route, Routes};
pub use silence::Silence;

// Both names contain a space, so no requirement or check can have them.
const REVIEWS: &str = "the reviews";
const VOTES: &str = "the votes";

/// What members do in a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum StepKind {
    /// They report that a check has passed.
    Check,
    /// A quorum approves.
    Reviews,
    /// The holders of a requirement approve.
    Requirement,
    /// Their tools vote. This step is the last one of every change.
    Votes,
}

/// A step of a change.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct FlowStep {
    /// The name of the requirement or check, `the reviews`, or `the votes`.
    pub name: String,
    /// What members do.
    pub kind: StepKind,
    /// The length of the longest chain of steps that ends here, from 1.
    pub stage: usize,
    /// The steps that come directly before this one, if the change touches them.
    pub after: Vec<String>,
    /// The members that can take the step.
    pub by: Vec<MemberName>,
    /// How many of them must. For a requirement or check they must be of as many fault domains.
    pub needed: usize,
    /// Whether members of the author's fault domain do not count.
    pub not_author: bool,
    /// The changes that touch the step, in words.
    pub scope: String,
    /// Whether such a change must cite a decided answer.
    pub answer: bool,
    /// The command of a check. `None` if the charter names none.
    pub run: Option<String>,
    /// The members of which each can end the step alone, by an override. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overriders: Vec<MemberName>,
    /// Whether one rejection holds the step up. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub objections: bool,
}

/// The choreography of one charter.
#[derive(Debug)]
pub struct Flow<'a> {
    charter: &'a Charter,
    /// Each step comes after those that it waits for.
    steps: Vec<FlowStep>,
}

impl<'a> Flow<'a> {
    /// Derives the steps from the rules and the workflow of a charter.
    pub fn of(charter: &'a Charter) -> Self {
        let rules = charter.rules();
        let approval = charter.approval_of_changes();
        let names = charter.members().iter().map(|member| &member.name);
        let mut steps = vec![FlowStep {
            overriders: names
                .filter(|name| charter.may_override(name))
                .cloned()
                .collect(),
            objections: charter.policy().objections,
            after: texts(&charter.workflow().review_after),
            by: approval.holders().map(|it| it.name.clone()).collect(),
            needed: approval.needed(),
            not_author: approval.leaves_out_author(),
            ..quorum_step(charter, REVIEWS, StepKind::Reviews)
        }];
        for check in &rules.checks {
            steps.push(condition_step(charter, check, StepKind::Check));
        }
        for requirement in &rules.requirements {
            steps.push(condition_step(charter, requirement, StepKind::Requirement));
        }
        let last_steps = steps
            .iter()
            .filter(|step| !steps.iter().any(|other| other.always_follows(step)));
        let votes = FlowStep {
            after: last_steps.map(|step| step.name.clone()).collect(),
            ..quorum_step(charter, VOTES, StepKind::Votes)
        };
        steps.push(votes);
        Self {
            charter,
            steps: in_stages(steps),
        }
    }

    /// Returns the steps, stage by stage.
    pub fn steps(&self) -> &[FlowStep] {
        &self.steps
    }

    fn step(&self, name: &str) -> Option<&FlowStep> {
        self.steps.iter().find(|step| step.name == name)
    }

    /// Returns the requirement or check behind a step. `None` for the steps of the quorum.
    fn condition(&self, step: &FlowStep) -> Option<&'a Condition> {
        let mut conditions = self.charter.rules().conditions();
        conditions.find(|condition| condition.name.as_str() == step.name)
    }

    /// Returns the members that count for a step of this author's change. Members that count as one
    /// are in one group.
    fn groups(&self, step: &FlowStep, author: &Member) -> Vec<Vec<&'a MemberName>> {
        let counts_domains = matches!(step.kind, StepKind::Check | StepKind::Requirement);
        let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for member in self.charter.members() {
            let is_left_out = step.not_author && member.domain == author.domain;
            if is_left_out || step.by.binary_search(&member.name).is_err() {
                continue;
            }
            let key = if counts_domains {
                &member.domain
            } else {
                &member.name
            };
            groups.entry(key).or_default().push(&member.name);
        }
        groups.into_values().collect()
    }
}

impl FlowStep {
    /// Returns whether this step comes after `step` in every change that touches `step`.
    fn always_follows(&self, step: &FlowStep) -> bool {
        self.after.contains(&step.name)
            && (self.kind == StepKind::Reviews || self.scope == step.scope)
    }
}

fn quorum_step(charter: &Charter, name: &str, kind: StepKind) -> FlowStep {
    FlowStep {
        name: name.to_owned(),
        kind,
        stage: 0,
        after: Vec::new(),
        by: charter.voters().map(|voter| voter.name.clone()).collect(),
        needed: charter.threshold().q,
        not_author: false,
        scope: "every change".to_owned(),
        answer: false,
        run: None,
        overriders: Vec::new(),
        objections: false,
    }
}

fn condition_step(charter: &Charter, condition: &Condition, kind: StepKind) -> FlowStep {
    let in_workflow = charter.workflow().step(&condition.name);
    let holders = charter
        .members()
        .iter()
        .filter(|member| condition.by.include(member));
    FlowStep {
        name: condition.name.to_string(),
        kind,
        stage: 0,
        after: in_workflow.map_or(Vec::new(), |step| texts(&step.after)),
        by: holders.map(|holder| holder.name.clone()).collect(),
        needed: condition.count,
        not_author: condition.not_author,
        scope: describe_scope(condition),
        answer: in_workflow.is_some_and(|step| step.answer),
        run: in_workflow.and_then(|step| step.run.clone()),
        overriders: Vec::new(),
        objections: false,
    }
}

/// Numbers the stages, and sorts the steps by them. A charter has no circle, so each step gets one.
fn in_stages(mut waiting: Vec<FlowStep>) -> Vec<FlowStep> {
    let mut placed: Vec<FlowStep> = Vec::new();
    for stage in 1..=waiting.len() {
        let (open, rest): (Vec<_>, Vec<_>) = waiting.into_iter().partition(|step| {
            let mut before = step.after.iter();
            before.all(|name| placed.iter().any(|done| done.name == *name))
        });
        placed.extend(open.into_iter().map(|step| FlowStep { stage, ..step }));
        waiting = rest;
    }
    placed
}

fn texts(names: &[MemberName]) -> Vec<String> {
    names.iter().map(ToString::to_string).collect()
}
