//! The workflow files of one commit.

use std::collections::BTreeMap;

use git_quorum_forge::Kind;
use serde_json::Value;

use super::trigger::{Event, Firing, Occasion, Trigger};
use crate::project::ci::yaml;

/// Stands for the branch of an ordinary request, which no filter names.
pub(super) const SOME_BRANCH: &str = "some-branch";

/// The workflows of a commit, by their paths below the forge's directory.
#[derive(Debug, Default)]
pub(crate) struct Workflows(pub(super) BTreeMap<String, Workflow>);

#[derive(Debug)]
pub(super) struct Workflow {
    /// The name of its file, without a directory.
    pub file: String,
    /// Its `name`, which may be empty.
    pub title: String,
    pub on: Value,
    /// The error says why the file cannot be read.
    pub triggers: Result<Vec<Trigger>, String>,
}

/// For which requests a panel waits for a workflow.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Applies {
    Always,
    DependsOnPaths,
    /// Ordinary requests do not start it for each head. If it runs, it must not fail.
    Never,
    /// Every request waits for it. The sentences name the file, the reason and the cure.
    Unreadable(String),
}

impl Workflows {
    /// Adds a file. Its path is relative to the directory of the workflows.
    pub fn add(&mut self, forge: Kind, path: &str, text: &str) {
        let documents = yaml::parse(text);
        let field = |key| documents.iter().flatten().next()?.get(key).cloned();
        let on = field("on").unwrap_or_default();
        let workflow = Workflow {
            file: path.rsplit('/').next().unwrap_or(path).to_owned(),
            title: yaml::texts(&field("name").unwrap_or_default()).concat(),
            triggers: if is_commented_out(text) {
                Ok(Vec::new())
            } else {
                documents.and_then(|_| Trigger::parse_all(forge, &on))
            },
            on,
        };
        self.0.insert(path.to_owned(), workflow);
    }

    /// Says for each file how it applies to the requests for a branch.
    pub fn summary(&self, target: &str) -> BTreeMap<String, Applies> {
        self.0
            .values()
            .map(|it| (it.file.clone(), it.applies(target)))
            .collect()
    }

    /// Returns the bare reason of [`Applies::Unreadable`]. It completes "because".
    pub fn why_unreadable(&self, file: &str) -> Option<&str> {
        let mut namesakes = self.0.values().filter(|it| it.file == file);
        namesakes.find_map(|it| it.triggers.as_ref().err().map(String::as_str))
    }

    /// Returns whether a name is a workflow's file, or Gitea's status for one of its jobs.
    pub fn knows(&self, name: &str) -> bool {
        self.0
            .values()
            .any(|it| it.file == name || it.event_of_job(name).is_some())
    }
}

impl Workflow {
    /// Looks at all triggers, or `only` at one. A file that cannot be read may fire for anything.
    pub fn firing(&self, occasion: &Occasion<'_>, only: Option<Event>) -> Firing {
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

    pub fn applies(&self, target: &str) -> Applies {
        let triggers = match &self.triggers {
            Ok(triggers) => triggers,
            Err(why) => {
                let file = &self.file;
                return Applies::Unreadable(format!(
                    "The triggers of {file} are unknown, because {why}. Repair the file in a pull \
                     request, or add it to the list in `git quorum start --ignore-ci LIST`."
                ));
            }
        };
        let occasion = Occasion {
            target,
            branch: Some(SOME_BRANCH),
            paths: None,
        };
        let firing = Vec::from_iter(
            triggers
                .iter()
                .filter(|it| it.firing(&occasion) == Firing::Fires),
        );
        if firing.is_empty() {
            Applies::Never
        } else if firing.iter().all(|it| it.filters_paths()) {
            Applies::DependsOnPaths
        } else {
            Applies::Always
        }
    }

    /// Returns the event in the name of a status, if the status is that of one of its jobs.
    pub fn event_of_job(&self, context: &str) -> Option<Event> {
        Event::named(git_quorum_forge::ci::event_of_job(
            context,
            &self.file,
            &self.title,
        )?)
    }
}

fn is_commented_out(text: &str) -> bool {
    let mut lines = text.lines().map(str::trim);
    text.contains('#') && lines.all(|it| it.is_empty() || it.starts_with('#'))
}
