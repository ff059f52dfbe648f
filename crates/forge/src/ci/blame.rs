//! Judges from the jobs of a run whether its author must answer for it (`ledger-spec/forge-ci.md`,
//! "Whose failure it is").

use std::time::Duration;

use crate::{CheckState, Job};

/// The time limit of a job that names none.
const USUAL_LIMIT: Duration = Duration::from_secs(360 * 60);

/// What a workflow file says about one job of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JobRules {
    /// The job's key, after those of the jobs that call it, as in `tests/unit`. Empty if the file does
    /// not explain the job's name.
    pub path: String,
    /// The paths of all jobs that it waits for, also through others.
    pub needs: Vec<String>,
    /// Whether it has `continue-on-error`.
    pub may_fail: bool,
    /// Its `timeout-minutes`.
    pub time_limit: Option<Duration>,
}

impl JobRules {
    fn waits_for(&self, path: &str) -> bool {
        self.needs.iter().any(|needed| is_within(path, needed))
    }
}

/// Returns whether the path of a job is `outer`, or that of a job which `outer` calls.
pub fn is_within(path: &str, outer: &str) -> bool {
    path.strip_prefix(outer)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Why a run has not succeeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Blame<'a> {
    /// A step of this job has failed.
    FailedStep(&'a Job),
    /// This job has reached its time limit.
    TimedOut(&'a Job),
    /// The run has no jobs, and the change has edited its workflow.
    BrokenWorkflow,
    /// No runner has taken a job, as when a bill is unpaid.
    NeverStarted,
    /// A job was cancelled, or has lost its runner.
    Interrupted,
}

impl<'a> Blame<'a> {
    /// Judges a run that has failed or was cancelled. `edits_workflow` says whether the change has
    /// edited the run's file, or one that it calls.
    pub fn of(jobs: &'a [Job], rules_of: impl Fn(&Job) -> JobRules, edits_workflow: bool) -> Self {
        if jobs.is_empty() && edits_workflow {
            return Self::BrokenWorkflow;
        }
        let mut bad = Vec::from_iter(suspects(jobs).into_iter().map(|it| (it, rules_of(it))));
        prefer(&mut bad, |rules| !rules.may_fail);
        // A job that sums others up fails whatever has befallen them.
        let paths = Vec::from_iter(bad.iter().map(|(_, rules)| rules.path.clone()));
        prefer(&mut bad, |rules| {
            !paths.iter().any(|path| rules.waits_for(path))
        });
        let mut blame = Self::NeverStarted;
        for (job, rules) in &bad {
            if !job.has_started {
                continue;
            }
            if job.state == CheckState::Failure && job.has_failed_step {
                return Self::FailedStep(job);
            }
            if has_reached(job, rules.time_limit.unwrap_or(USUAL_LIMIT)) {
                return Self::TimedOut(job);
            }
            blame = Self::Interrupted;
        }
        blame
    }

    /// Returns whether the change is at fault. Otherwise the run has no result.
    pub fn is_of_author(self) -> bool {
        !matches!(self, Self::NeverStarted | Self::Interrupted)
    }

    /// Returns the job whose log explains the failure.
    pub fn job(self) -> Option<&'a Job> {
        match self {
            Self::FailedStep(job) | Self::TimedOut(job) => Some(job),
            Self::BrokenWorkflow | Self::NeverStarted | Self::Interrupted => None,
        }
    }

    /// Says what has happened to the run, in words that follow its name. They can be untrusted.
    pub fn words(self) -> String {
        match self {
            Self::FailedStep(job) => format!("failed in the job {}", job.name),
            Self::TimedOut(job) => format!("ran out of time in the job {}", job.name),
            Self::BrokenWorkflow => "could not start, and the change edits that file".to_owned(),
            Self::NeverStarted => "got no runner, as when a bill is unpaid".to_owned(),
            Self::Interrupted => "was interrupted".to_owned(),
        }
    }
}

/// Returns the jobs that have failed or were cancelled, in the order in which they ended. A cause ends
/// before the jobs that are cancelled for it.
pub fn suspects(jobs: &[Job]) -> Vec<&Job> {
    let mut bad = Vec::from_iter(jobs);
    bad.retain(|it| matches!(it.state, CheckState::Failure | CheckState::Cancelled));
    bad.sort_by_key(|it| (it.completed_at, it.state != CheckState::Failure, it.id));
    bad
}

/// Keeps only the preferred jobs, if there are any. Some job has failed the run, even if the forge
/// reads the file otherwise than we do: Gitea 1.25 ignores `continue-on-error` of a job.
fn prefer(jobs: &mut Vec<(&Job, JobRules)>, is_preferred: impl Fn(&JobRules) -> bool) {
    if jobs.iter().any(|(_, rules)| is_preferred(rules)) {
        jobs.retain(|(_, rules)| is_preferred(rules));
    }
}

fn has_reached(job: &Job, limit: Duration) -> bool {
    match (job.started_at, job.completed_at) {
        (Some(start), Some(end)) => end.saturating_sub(start) >= limit.as_secs(),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::{gitea, github};

    /// Returns a job as a forge lists it. Only GitHub reliably lists steps.
    fn listed(id: usize, job: &str, has_steps: bool) -> Value {
        let (name, ending) = job.split_once(' ').unwrap();
        let (conclusion, step, minutes) = match ending {
            "passes" => ("success", Some("success"), 1),
            "fails" => ("failure", Some("failure"), 1),
            "fails later" => ("failure", Some("failure"), 20),
            "hangs" => ("cancelled", Some("cancelled"), 10),
            "is cancelled" => ("cancelled", Some("cancelled"), 1),
            "loses its runner" => ("failure", Some("success"), 1),
            "is unpaid" => ("failure", None, 0),
            "finds no runner" => ("cancelled", None, 30),
            other => panic!("{other}"),
        };
        let steps = Vec::from_iter(step.map(|it| json!({ "conclusion": it })));
        json!({
            "id": id, "name": name, "status": "completed", "conclusion": conclusion,
            "runner_id": usize::from(step.is_some()),
            "steps": has_steps.then_some(steps),
            "started_at": "2026-01-01T00:00:00Z",
            "completed_at": format!("2026-01-01T00:{minutes:02}:00Z"),
        })
    }

    fn rules_of(job: &Job) -> JobRules {
        let is_summary = job.name == "summary";
        JobRules {
            path: job.name.clone(),
            needs: Vec::from_iter(is_summary.then(|| "test".to_owned())),
            may_fail: job.name == "nightly",
            time_limit: Some(Duration::from_secs(600)),
        }
    }

    fn judged(jobs: &[&str], is_github: bool, edits_workflow: bool) -> (bool, String) {
        let mut parsed = Vec::new();
        for (id, job) in jobs.iter().enumerate() {
            let json = listed(id, job, is_github);
            parsed.push(if is_github {
                Job::from(serde_json::from_value::<github::api::Job>(json).unwrap())
            } else {
                Job::from(serde_json::from_value::<gitea::json::Job>(json).unwrap())
            });
        }
        let blame = Blame::of(&parsed, rules_of, edits_workflow);
        (blame.is_of_author(), blame.words())
    }

    #[test]
    fn only_a_failed_step_a_time_out_or_a_broken_workflow_is_the_authors_failure() {
        let failed = (true, "failed in the job test");
        let no_runner = (false, "got no runner");
        let interrupted = (false, "was interrupted");
        let table: [(&[&str], _); 13] = [
            (
                &["test passes", "nightly fails"],
                (true, "failed in the job nightly"),
            ),
            (&["test/unit is unpaid", "summary fails"], no_runner),
            (&["lint passes", "test fails"], failed),
            (&["old is cancelled", "test fails"], failed),
            (&["nightly fails", "test fails later"], failed),
            (&["summary fails", "test fails later"], failed),
            (&["lint is unpaid", "test fails"], failed),
            (
                &["test hangs", "summary fails"],
                (true, "ran out of time in the job test"),
            ),
            (&["test is unpaid"], no_runner),
            (&["test finds no runner", "summary fails"], no_runner),
            (&[], no_runner),
            (&["test is cancelled", "summary fails"], interrupted),
            (&["nightly fails", "test is cancelled"], interrupted),
        ];
        for is_github in [true, false] {
            for (jobs, (is_of_author, words)) in table {
                let found = judged(jobs, is_github, false);
                assert!(
                    found.0 == is_of_author && found.1.starts_with(words),
                    "{jobs:?}: {found:?}"
                );
            }
            assert!(judged(&[], is_github, true).0);
            assert!(!judged(&["test is unpaid"], is_github, true).0);
        }
        assert!(!judged(&["test loses its runner"], true, false).0);
    }
}
