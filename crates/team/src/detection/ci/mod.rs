//! Compares the tests of a team or a panel with the CI of its project
//! ([CI and what the tests leave out](../../../../../docs/panels/reference/ci.md)).
//!
//! `files.rs` turns the files of each CI system into one list of steps. `proposal.rs` chooses the
//! project's own scripts among them, and `coverage.rs` lists what the tests leave out. Nothing here
//! runs a command, and no line of a CI file becomes a part of the tests.

mod coverage;
mod files;
mod gitlab;
mod job;
mod manifests;
mod proposal;
mod reader;
mod rules;
mod scripts;
mod shell;
mod summary;
pub mod yaml;

use std::collections::{BTreeMap, BTreeSet};

pub use coverage::{CiCommand, Coverage};
pub(crate) use manifests::Manifest;
pub(crate) use proposal::Proposal;
pub use rules::Purpose;
use rules::Rules;
use shell::Command;

/// What the CI files of a commit contain.
pub struct Ci {
    rules: Rules,
    steps: Vec<Step>,
    /// The images of the services beside the jobs that check changes.
    services: BTreeSet<String>,
    /// The names of the variables that lead those jobs to a service.
    variables: BTreeSet<String>,
    /// The operating systems of those jobs.
    systems: BTreeSet<String>,
    /// The files whose commands are unknown, each with the reason.
    unread: BTreeMap<String, String>,
}

/// One command of a job.
struct Step {
    file: String,
    job: String,
    name: Option<String>,
    command: Command,
    purpose: Purpose,
    /// Whether nothing in its job or workflow speaks against running it for each change.
    may_propose: bool,
}

impl Ci {
    /// Returns the lines of all commands, each after a space.
    pub fn lines(&self) -> impl Iterator<Item = String> {
        let lines = self.steps.iter().flat_map(|it| it.command.text.lines());
        lines.map(|line| format!(" {line}"))
    }

    /// Returns the commands of each job as one line.
    pub(crate) fn jobs(&self) -> Vec<String> {
        let mut jobs = Vec::new();
        for steps in self.steps.chunk_by(|a, b| a.job == b.job) {
            let texts = Vec::from_iter(steps.iter().map(|it| it.command.text.as_str()));
            jobs.push(texts.join(" "));
        }
        jobs
    }

    /// Returns the names of the files that have commands.
    pub(crate) fn files(&self) -> BTreeSet<&str> {
        self.steps.iter().map(|step| step.file.as_str()).collect()
    }

    /// Returns the names of the files whose commands are unknown.
    pub(crate) fn unread_files(&self) -> impl Iterator<Item = &str> {
        self.unread.keys().map(String::as_str)
    }
}

#[cfg(test)]
mod tests;
