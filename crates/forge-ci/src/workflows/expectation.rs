//! Which CI applies to one head (`ledger-spec/forge-ci.md`, "Expected CI").

use std::collections::{BTreeMap, BTreeSet};

use super::files::{SOME_BRANCH, Workflow, Workflows};
use super::jobs::Jobs;
use super::trigger::{Event, Firing, Occasion};

/// The three commits that a merge looks at, or their workflows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Versions<T> {
    /// The present value of the target branch.
    pub target: T,
    pub base: T,
    pub head: T,
}

/// What the owner has said about CI.
#[derive(Debug, Clone, Copy)]
pub struct Choice<'a> {
    pub named: &'a [String],
    pub ignored: &'a [String],
    /// The workflows that were switched off when she signed. They are awaited only if named.
    pub disabled: &'a [String],
    /// Whether our own advice workflow is ignored unless she has named it.
    pub ignores_advice: bool,
    /// Whether workflows are awaited even if she has not named them.
    pub awaits_workflows: bool,
}

/// The CI that a head waits for.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Expectation {
    /// The workflow files and statuses that must appear.
    pub awaited: BTreeMap<String, Basis>,
    pub demand: Demand,
    /// The names whose results do not matter.
    pub ignored: Vec<String>,
    /// The `name` of each workflow, by its file.
    pub titles: BTreeMap<String, String>,
    /// The workflows that a request starts only when it is closed.
    pub on_closing: BTreeSet<String>,
    /// The workflows whose success does not show that the head was tested, such as a labeller.
    pub chores: BTreeSet<String>,
    /// The jobs of each workflow, by its file.
    pub jobs: BTreeMap<String, Jobs>,
    /// The workflows that the request adds or edits, and those that call them.
    pub edited: BTreeSet<String>,
}

/// Why a name is awaited. The cure for a run that does not start depends on it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Basis {
    Trigger,
    /// Only a push starts it, and only if that very push changes certain paths.
    PathsOfPush,
    /// The target has added or changed its triggers since the merge base.
    NewOnTarget,
    /// Its triggers cannot be read. The sentences name the file, the reason and the cure.
    Unreadable(String),
    /// The owner has named it, and no workflow file explains the name.
    NameOnly,
}

/// What the target's own workflows ask of a change. No request can alter this.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Demand {
    /// None of them is for requests.
    #[default]
    NoWorkflow,
    /// Their path filters exclude the change.
    Filtered,
    Run,
}

impl Expectation {
    pub fn of(
        versions: Versions<&Workflows>,
        occasion: &Occasion<'_>,
        choice: &Choice<'_>,
    ) -> Self {
        let mut expectation = Self {
            ignored: choice.ignored.to_vec(),
            ..Self::default()
        };
        if choice.ignores_advice {
            let advice = versions.advice().into_iter();
            expectation
                .ignored
                .extend(advice.filter(|it| !choice.named.contains(it)));
        }
        for (path, workflow) in versions.merged() {
            let file = &workflow.file;
            let mut names = Vec::from_iter(
                choice
                    .named
                    .iter()
                    .filter(|it| may_report(workflow, it, occasion)),
            );
            if choice.awaits_workflows
                && !choice.disabled.contains(file)
                && workflow.firing(occasion, None) == Firing::Fires
            {
                names.push(file);
            }
            for name in names {
                let basis = basis(workflow, versions.head.files.get(path), occasion);
                expectation.awaited.insert(name.clone(), basis);
            }
            if waits_for_closing(workflow) {
                expectation.on_closing.insert(file.clone());
            }
        }
        for name in choice.named {
            if !versions.target.knows(name) && !versions.head.knows(name) {
                expectation.awaited.insert(name.clone(), Basis::NameOnly);
            }
        }
        expectation
            .awaited
            .retain(|name, _| !expectation.ignored.contains(name));

        // Gitea runs the files of the head, so their titles win.
        for version in [versions.target, versions.head] {
            for (path, workflow) in &version.files {
                let file = &workflow.file;
                expectation
                    .titles
                    .insert(file.clone(), workflow.title.clone());
                expectation.jobs.insert(file.clone(), version.jobs_of(path));
            }
        }
        for (path, workflow) in &versions.head.files {
            if versions.base.jobs_of(path) != versions.head.jobs_of(path) {
                expectation.edited.insert(workflow.file.clone());
            }
        }
        for workflow in versions.target.files.values() {
            let file = &workflow.file;
            match demand(workflow, occasion) {
                _ if expectation.ignored.contains(file) || choice.disabled.contains(file) => {}
                Demand::NoWorkflow if !expectation.awaited.contains_key(file) => {
                    expectation.chores.insert(file.clone());
                }
                demand => expectation.demand = demand.max(expectation.demand),
            }
        }
        if expectation.demand == Demand::NoWorkflow {
            // They may be all the tests that the project has.
            expectation.chores.clear();
        }
        expectation
    }
}

impl<'a> Versions<&'a Workflows> {
    /// Returns the files that only post our own review. No request can turn tests into advice.
    fn advice(self) -> Vec<String> {
        let mut files = self.head.advice();
        files.retain(|it| !self.target.knows(it));
        files.extend(self.target.advice());
        files
    }

    /// Returns the target's workflows, with the request's own changes to their triggers.
    fn merged(self) -> BTreeMap<&'a String, &'a Workflow> {
        let mut merged = BTreeMap::from_iter(&self.target.files);
        merged.retain(|path, _| {
            self.head.files.contains_key(*path) || !self.base.files.contains_key(*path)
        });
        for (path, workflow) in &self.head.files {
            if self
                .base
                .files
                .get(path)
                .is_none_or(|old| !old.has_triggers_of(workflow))
            {
                merged.insert(path, workflow);
            }
        }
        merged
    }
}

/// Returns whether a name is that of a workflow or its job, and the triggers admit the request.
fn may_report(workflow: &Workflow, name: &str, occasion: &Occasion<'_>) -> bool {
    workflow.reports_as(name)
        && workflow.firing(occasion, workflow.event_of_job(name)) >= Firing::Optional
}

fn basis(workflow: &Workflow, at_head: Option<&Workflow>, occasion: &Occasion<'_>) -> Basis {
    let mut firing = workflow
        .triggers
        .iter()
        .flatten()
        .filter(|it| it.firing(occasion) >= Firing::Optional);
    if let Err(why) = &workflow.triggers {
        Basis::Unreadable(format!(
            "The triggers of {} are unknown, because {why}. Repair the file in a pull request.",
            workflow.file
        ))
    } else if at_head.is_none_or(|it| !it.has_triggers_of(workflow)) {
        Basis::NewOnTarget
    } else if firing.all(|it| it.event == Event::Push && it.filters_paths()) {
        Basis::PathsOfPush
    } else {
        Basis::Trigger
    }
}

fn waits_for_closing(workflow: &Workflow) -> bool {
    let of_requests = workflow
        .triggers
        .iter()
        .flatten()
        .filter(|it| it.event != Event::Push);
    let triggers = Vec::from_iter(of_requests);
    !triggers.is_empty() && !triggers.iter().any(|it| it.can_fire())
}

/// An author must not escape CI through a fork or the name of her branch, so this also asks what
/// an ordinary branch would start.
fn demand(workflow: &Workflow, occasion: &Occasion<'_>) -> Demand {
    let ordinary = Occasion {
        branch: Some(SOME_BRANCH),
        ..*occasion
    };
    match workflow
        .firing(occasion, None)
        .max(workflow.firing(&ordinary, None))
    {
        Firing::Fires => Demand::Run,
        Firing::Filtered => Demand::Filtered,
        Firing::OnTarget | Firing::Optional | Firing::Never => Demand::NoWorkflow,
    }
}
