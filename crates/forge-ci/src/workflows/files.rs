//! The workflow files of one commit.

use std::collections::BTreeMap;
use std::sync::Arc;

use git_quorum_core::id::Digest;
use git_quorum_forge::Kind;
use git_quorum_team::detection::ci::yaml;
use serde_json::Value;

use super::advice::is_advice;
use super::jobs::{JobFile, Jobs, text_at};
use super::trigger::{Event, Firing, Occasion, Trigger};

/// Stands for the branch of an ordinary request, which no filter names.
pub(super) const SOME_BRANCH: &str = "some-branch";

/// How many other workflows GitHub lets one workflow call, also through others.
const MOST_CALLED: usize = 50;

/// The workflows of a commit.
#[derive(Debug, Default)]
pub struct Workflows {
    /// The directory that the forge reads.
    pub(super) directory: &'static str,
    /// The files by their paths below that directory.
    pub(super) files: BTreeMap<String, Workflow>,
}

#[derive(Debug)]
pub(super) struct Workflow {
    /// The name of its file, without a directory.
    pub file: String,
    /// Its `name`, which may be empty.
    pub title: String,
    /// Whether it only posts our own review.
    pub is_advice: bool,
    jobs: Arc<JobFile>,
    on: Value,
    /// The error says why the file cannot be read.
    pub triggers: Result<Vec<Trigger>, String>,
}

/// For which requests a panel waits for a workflow.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Applies {
    /// Ordinary requests do not start it for each head. If it runs, it must not fail.
    Never,
    DependsOnPaths,
    Always,
    /// Every request waits for it, because its triggers are unknown.
    Unreadable,
}

impl Workflows {
    /// Adds a file. Its path is relative to the directory of the workflows.
    pub fn add(&mut self, forge: Kind, path: &str, text: &str) {
        let documents = yaml::parse(text);
        let field = |key| documents.iter().flatten().next()?.get(key).cloned();
        let on = field("on").unwrap_or_default();
        let jobs = field("jobs").unwrap_or_default();
        let inputs = on.pointer("/workflow_call/inputs").cloned();
        let workflow = Workflow {
            file: path.rsplit('/').next().unwrap_or(path).to_owned(),
            title: yaml::texts(&field("name").unwrap_or_default()).concat(),
            is_advice: is_advice(&jobs),
            jobs: Arc::new(JobFile {
                jobs,
                inputs: inputs.unwrap_or_default(),
                digest: Some(Digest::of(text.as_bytes())),
            }),
            triggers: if is_commented_out(text) {
                Ok(Vec::new())
            } else {
                documents.and_then(|_| Trigger::parse_all(forge, &on))
            },
            on,
        };
        self.files.insert(path.to_owned(), workflow);
    }

    /// Returns the jobs of the file at a path, with the files of this commit that they call. There
    /// are none if the file does not exist.
    pub fn jobs_of(&self, path: &str) -> Jobs {
        let Some(workflow) = self.files.get(path) else {
            return Jobs::default();
        };
        let mut called = BTreeMap::new();
        let mut pending = vec![&workflow.jobs];
        while let Some(file) = pending.pop() {
            for (_, job) in file.all() {
                let uses = text_at(job, "uses");
                if let Some(inner) = self.called_as(&uses)
                    && called.len() < MOST_CALLED
                    && called.insert(uses, inner.jobs.clone()).is_none()
                {
                    pending.push(&inner.jobs);
                }
            }
        }
        let own = workflow.jobs.clone();
        Jobs { own, called }
    }

    /// Only `./` and `$/` mean this commit. Any other call names a repository and a ref.
    fn called_as(&self, uses: &str) -> Option<&Workflow> {
        let path = uses.strip_prefix("./").or(uses.strip_prefix("$/"))?;
        self.files
            .get(path.strip_prefix(self.directory)?.strip_prefix('/')?)
    }

    /// Says for each file how it applies to the requests for a branch.
    pub fn summary(&self, target: &str) -> BTreeMap<String, Applies> {
        self.files
            .values()
            .map(|it| (it.file.clone(), it.applies(target, None, Firing::Fires)))
            .collect()
    }

    /// Returns the files that only post our own review.
    pub fn advice(&self) -> Vec<String> {
        let workflows = self.files.values().filter(|it| it.is_advice);
        workflows.map(|it| it.file.clone()).collect()
    }

    /// Says how a name applies that the owner expects. `None` if no workflow explains it.
    pub fn of_name(&self, name: &str, target: &str) -> Option<Applies> {
        self.reporters_of(name)
            .map(|it| it.applies(target, it.event_of_job(name), Firing::Optional))
            .max()
    }

    /// Returns whether a name belongs to workflows that an ordinary request does not start for
    /// each of its heads.
    pub fn skips_heads(&self, name: &str, target: &str) -> bool {
        let reporters = self.reporters_of(name);
        let firing = reporters.map(|it| it.firing(&ordinary(target), it.event_of_job(name)));
        firing.max().is_some_and(|it| it < Firing::OnTarget)
    }

    /// Returns the groups of files that requests start and that have the same `name`.
    pub fn namesakes(&self, target: &str) -> Vec<Vec<&String>> {
        let mut by_title: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for workflow in self.files.values() {
            if workflow.triggers.is_ok() && workflow.firing(&ordinary(target), None) > Firing::Never
            {
                let files = by_title.entry(workflow.title.trim()).or_default();
                files.push(&workflow.file);
            }
        }
        by_title.into_values().filter(|it| it.len() > 1).collect()
    }

    /// Returns the reason for [`Applies::Unreadable`]. It completes "because".
    pub fn why_unreadable(&self, file: &str) -> Option<&str> {
        let mut namesakes = self.files.values().filter(|it| it.file == file);
        namesakes.find_map(|it| it.triggers.as_ref().err().map(String::as_str))
    }

    /// Returns whether a name is a workflow's file, or Gitea's status for one of its jobs.
    pub fn knows(&self, name: &str) -> bool {
        self.reporters_of(name).next().is_some()
    }

    fn reporters_of(&self, name: &str) -> impl Iterator<Item = &Workflow> {
        self.files.values().filter(move |it| it.reports_as(name))
    }
}

impl Workflow {
    /// Returns whether a name is its file, or Gitea's status for one of its jobs.
    pub(super) fn reports_as(&self, name: &str) -> bool {
        self.file == name || self.event_of_job(name).is_some()
    }

    /// A broken file and a commented-out one both lack `on`, but only the first is awaited.
    pub(super) fn has_triggers_of(&self, other: &Self) -> bool {
        self.on == other.on && self.triggers.is_ok() == other.triggers.is_ok()
    }

    /// Looks at all triggers, or `only` at one. A file that cannot be read may fire for anything.
    pub(super) fn firing(&self, occasion: &Occasion<'_>, only: Option<Event>) -> Firing {
        let Ok(triggers) = &self.triggers else {
            return Firing::Fires;
        };
        let chosen = triggers
            .iter()
            .filter(|it| only.is_none_or(|event| it.event == event));
        chosen
            .map(|it| it.firing(occasion))
            .max()
            .unwrap_or(Firing::Never)
    }

    /// Looks at all triggers, or `only` at one, and counts those that reach `least`.
    fn applies(&self, target: &str, only: Option<Event>, least: Firing) -> Applies {
        if self.triggers.is_err() {
            return Applies::Unreadable;
        }
        let mut firing = Vec::from_iter(self.triggers.iter().flatten());
        firing.retain(|it| only.is_none_or(|event| it.event == event));
        firing.retain(|it| it.firing(&ordinary(target)) >= least);
        if firing.is_empty() {
            Applies::Never
        } else if firing.iter().all(|it| it.filters_paths()) {
            Applies::DependsOnPaths
        } else {
            Applies::Always
        }
    }

    /// Returns the event in the name of a status, if the status is that of one of its jobs.
    pub(super) fn event_of_job(&self, context: &str) -> Option<Event> {
        Event::named(git_quorum_forge::ci::event_of_job(
            context,
            &self.file,
            &self.title,
        )?)
    }
}

/// Returns a request from an ordinary branch that passes every path filter.
fn ordinary(target: &str) -> Occasion<'_> {
    Occasion {
        target,
        branch: Some(SOME_BRANCH),
        paths: None,
    }
}

fn is_commented_out(text: &str) -> bool {
    let mut lines = text.lines().map(str::trim);
    text.contains('#') && lines.all(|it| matches!(it, "" | "---") || it.starts_with('#'))
}
