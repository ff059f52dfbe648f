//! Judges the forge's CI for one head.
//!
//! No forge signals that all CI has finished, so the caller names the checks to expect. A *check*
//! is a status, or the newest run of one workflow for one event. Its name is the status's context,
//! or the workflow's file, such as `ci.yml`.

mod blame;
mod jobs;
mod log;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use crate::{CheckState, Run, Status};
pub use blame::{Blame, JobRules, is_within, suspects};
use jobs::is_job_of;
pub use jobs::{event_of_job, runs_of_jobs};
pub use log::error_excerpt;

/// The events of reviews and comments, on GitHub and on Gitea. Their runs test nothing.
const CONVERSATION_EVENTS: [&str; 6] = [
    "issue_comment",
    "pull_request_comment",
    "pull_request_review",
    "pull_request_review_approved",
    "pull_request_review_comment",
    "pull_request_review_rejected",
];

/// Which checks count.
#[derive(Clone, Copy, Debug)]
pub struct Policy<'a> {
    /// The names of the checks that must succeed.
    pub expected: &'a [String],
    /// The names of the checks that may fail or never finish. An expected check is never ignored.
    pub ignored: &'a [String],
    /// The context of our own status, which never counts, even if it is expected.
    pub own_status: &'a str,
}

/// What a forge reports for one head.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reports {
    /// All workflow runs, in any order.
    pub runs: Vec<Run>,
    /// The newest status of each context.
    pub statuses: Vec<Status>,
}

impl Reports {
    /// Returns every name that a [`Policy`] could match on this head, sorted.
    pub fn names(&self, own_status: &str) -> Vec<String> {
        sorted(checks(self, own_status).iter().map(|check| check.name))
    }

    /// Returns the files of the workflows that have a run which counts, sorted.
    pub fn workflows(&self) -> Vec<String> {
        sorted(
            deciding_runs(&self.runs)
                .iter()
                .map(|run| run.workflow.as_str()),
        )
    }

    /// Returns the names of the statuses from outside the forge's workflows, sorted.
    pub fn outside_names(&self, own_status: &str) -> Vec<String> {
        let outside = self
            .statuses
            .iter()
            .filter(|it| it.context != own_status && jobs::run_link(it).is_none());
        sorted(outside.map(|it| it.context.as_str()))
    }
}

/// The state of the CI for one head. Lists are sorted by name, and names are untrusted text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// Every expected check has succeeded, and every other one has succeeded or was skipped.
    Passed {
        /// The pages of the checks that succeeded.
        links: Vec<String>,
    },
    /// A check has ended badly. Others may still be running, and a new attempt can still pass.
    Failed {
        /// The name of the check.
        name: String,
        /// How it ended: it failed, was cancelled, or was skipped although it is expected.
        state: CheckState,
        /// Its page.
        link: Option<String>,
        /// The run that has its log. `None` for a status from outside the forge's workflows.
        run: Option<Run>,
    },
    /// There is no result yet. All lists are empty if nothing is expected and nothing succeeded.
    Pending {
        /// The expected checks that have not appeared.
        missing: Vec<String>,
        /// The checks that are queued or running.
        running: Vec<String>,
        /// The checks that wait until a person approves or starts them.
        needs_person: Vec<String>,
    },
}

/// Judges the CI of one head.
///
/// A cancelled check fails even if it is not expected, and [`Blame`] then says whose fault that is.
/// But a cancelled run gives way to a real one of its workflow, and a skipped run
/// to both. Runs that a review or a comment started do not count. A head on which no check has
/// succeeded never passes.
pub fn judge(policy: &Policy, reports: &Reports) -> Verdict {
    let mut checks = checks(reports, policy.own_status);
    checks.retain(|check| check.counts(policy));

    // A real failure explains more than the cancellations and skips that follow from it.
    let failed = checks
        .iter()
        .filter(|check| check.has_failed(policy))
        .min_by_key(|check| check.state != CheckState::Failure);
    if let Some(check) = failed {
        return Verdict::Failed {
            name: check.name.to_owned(),
            state: check.state,
            link: check.link.map(str::to_owned),
            run: check.run.cloned(),
        };
    }

    let in_state = |state| checks.iter().filter(move |check| check.state == state);
    let missing = sorted(
        (policy.expected.iter().map(String::as_str))
            .filter(|name| *name != policy.own_status)
            .filter(|name| !checks.iter().any(|check| check.is_named(name))),
    );
    let running = sorted(in_state(CheckState::Pending).map(|check| check.name));
    let needs_person = sorted(in_state(CheckState::NeedsPerson).map(|check| check.name));
    let is_complete = missing.is_empty() && running.is_empty() && needs_person.is_empty();
    let is_tested = in_state(CheckState::Success).next().is_some();
    if is_complete && is_tested {
        let links = sorted(in_state(CheckState::Success).filter_map(|check| check.link));
        return Verdict::Passed { links };
    }
    Verdict::Pending {
        missing,
        running,
        needs_person,
    }
}

/// Returns the names of the checks that count and have a state, sorted.
pub fn names_in_state(policy: &Policy, reports: &Reports, state: CheckState) -> Vec<String> {
    let mut checks = checks(reports, policy.own_status);
    checks.retain(|check| check.counts(policy) && check.state == state);
    sorted(checks.iter().map(|check| check.name))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    Workflow,
    /// A status with which Gitea repeats the result of one job of a run.
    Job,
    /// Any other status.
    Status,
}

struct Check<'a> {
    name: &'a str,
    source: Source,
    state: CheckState,
    link: Option<&'a str>,
    run: Option<&'a Run>,
}

impl Check<'_> {
    /// Any writer can post a status, so a status cannot take the name of a workflow's file.
    fn is_named(&self, name: &str) -> bool {
        self.name == name && (self.source == Source::Workflow || !is_workflow_file(name))
    }

    fn is_expected(&self, policy: &Policy) -> bool {
        policy.expected.iter().any(|name| self.is_named(name))
    }

    /// A job counts through its run, so that it is ignored or superseded together with the run.
    fn counts(&self, policy: &Policy) -> bool {
        let is_ignored = policy.ignored.iter().any(|name| name == self.name);
        self.is_expected(policy) || (self.source != Source::Job && !is_ignored)
    }

    fn has_failed(&self, policy: &Policy) -> bool {
        match self.state {
            CheckState::Failure | CheckState::Cancelled => true,
            CheckState::Skipped => self.is_expected(policy),
            CheckState::Pending | CheckState::NeedsPerson | CheckState::Success => false,
        }
    }
}

/// Returns the checks of a head, sorted by name.
fn checks<'a>(reports: &'a Reports, own_status: &str) -> Vec<Check<'a>> {
    let mut checks = Vec::new();
    for run in deciding_runs(&reports.runs) {
        checks.push(Check {
            name: &run.workflow,
            source: Source::Workflow,
            state: run.state,
            link: Some(&run.url),
            run: Some(run),
        });
    }
    for status in &reports.statuses {
        if status.context == own_status {
            continue;
        }
        let run = reports.runs.iter().find(|run| is_job_of(status, run));
        checks.push(Check {
            name: &status.context,
            source: run.map_or(Source::Status, |_| Source::Job),
            state: status.state,
            link: status.url.as_deref(),
            run,
        });
    }
    checks.sort_by_key(|check| check.name);
    checks
}

/// Returns the newest run of each workflow for each event, without those that give way.
fn deciding_runs(runs: &[Run]) -> Vec<&Run> {
    let mut tests = Vec::from_iter(runs);
    tests.retain(|run| !CONVERSATION_EVENTS.contains(&run.event.as_str()));
    tests.sort_by_key(|run| (run.id, run.attempt));
    let weight = |run: &Run| match run.state {
        CheckState::Skipped => 0,
        CheckState::Cancelled => 1,
        _ => 2,
    };
    let mut heaviest = BTreeMap::new();
    for run in &tests {
        let most = heaviest.entry(&run.workflow).or_insert(0);
        *most = weight(run).max(*most);
    }
    let mut newest = BTreeMap::new();
    for run in tests {
        if heaviest.get(&run.workflow) == Some(&weight(run)) {
            newest.insert((&run.workflow, &run.event), run);
        }
    }
    newest.into_values().collect()
}

fn is_workflow_file(name: &str) -> bool {
    (name.ends_with(".yml") || name.ends_with(".yaml")) && !name.contains('/')
}

fn sorted<'a>(names: impl Iterator<Item = &'a str>) -> Vec<String> {
    let unique: BTreeSet<&str> = names.collect();
    unique.into_iter().map(str::to_owned).collect()
}
