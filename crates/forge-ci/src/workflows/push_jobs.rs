//! What the push of a tester does with the jobs of a workflow, and with those that it calls.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_team::detection::ci::yaml::items;
use serde_json::Value;

use super::condition::{Start, may_need_request};
use super::inputs::Inputs;
use super::jobs::{JobFile, Jobs, MOST_LEVELS, needs_of, path_below, text_at};

/// The functions with which a job runs although one that it needs was skipped.
const DESPITE_SKIPS: [&str; 2] = ["always()", "cancelled()"];

/// Further calls stay unread. A few files that call each other twice stand for thousands of calls.
const MOST_CALLS: usize = 500;

/// The jobs by their paths, such as `release/ship` for a job that `release` calls.
#[derive(Debug, Default)]
pub(super) struct PushJobs {
    /// The jobs that the push may start.
    pub started: Vec<String>,
    /// Those of them that have an `environment`.
    pub deploying: Vec<String>,
    /// The jobs that a pull request may start, and that the push may skip.
    pub lost: Vec<String>,
    /// The started jobs of which the same holds for a step.
    pub with_lost_steps: Vec<String>,
    /// The started jobs that call a workflow which was not read, with the name of that workflow.
    pub unread: BTreeMap<String, String>,
    calls: usize,
}

/// A file, and how it was called.
struct Call<'a> {
    file: &'a JobFile,
    /// The path of the calling job. It is empty for the workflow that the push starts.
    caller: &'a str,
    level: usize,
    inputs: Inputs,
    /// Whether a pull request may start it too.
    is_for_requests: bool,
}

impl PushJobs {
    pub(super) fn of(jobs: &Jobs) -> Self {
        let call = Call {
            file: &jobs.own,
            caller: "",
            level: 1,
            inputs: Inputs::default(),
            is_for_requests: true,
        };
        let mut found = Self::default();
        found.add_file(jobs, &call);
        found
    }

    fn add_file(&mut self, jobs: &Jobs, call: &Call<'_>) {
        let skipped = call.skipped_if(|condition| Start::TesterPush.rules_out(condition));
        let not_requested = call.skipped_if(|condition| Start::PullRequest.rules_out(condition));
        let needing_request = call.skipped_if(may_need_request);
        for (key, job) in call.file.all() {
            let path = path_below(call.caller, key);
            let is_for_requests = call.is_for_requests && !not_requested.contains(key);
            if is_for_requests && (skipped.contains(key) || needing_request.contains(key)) {
                self.lost.push(path.clone());
            }
            if skipped.contains(key) {
                continue;
            }
            match jobs.called_by(job) {
                Some(file) if call.level < MOST_LEVELS && self.calls < MOST_CALLS => {
                    self.calls += 1;
                    let inner = Call {
                        file,
                        caller: &path,
                        level: call.level + 1,
                        inputs: call.inputs.passed_by(job, &file.inputs),
                        is_for_requests,
                    };
                    self.add_file(jobs, &inner);
                }
                _ => self.add_started(path, job, &call.inputs),
            }
        }
    }

    fn add_started(&mut self, path: String, job: &Value, inputs: &Inputs) {
        if job.get("uses").is_some() {
            self.unread.insert(path.clone(), text_at(job, "uses"));
        }
        if may_have_environment(job, inputs) {
            self.deploying.push(path.clone());
        }
        let mut steps = job.get("steps").into_iter().flat_map(items);
        if steps.any(|step| may_need_request(&inputs.condition_of(step))) {
            self.with_lost_steps.push(path.clone());
        }
        self.started.push(path);
    }
}

impl Call<'_> {
    /// Returns the jobs with such a condition, and those that are skipped with them.
    fn skipped_if(&self, skips: impl Fn(&str) -> bool) -> BTreeSet<&String> {
        let mut skipped = BTreeSet::new();
        for (key, job) in self.file.all() {
            if skips(&self.inputs.condition_of(job)) {
                skipped.insert(key);
            }
        }
        let mut pending = Vec::from_iter(skipped.clone());
        while let Some(needed) = pending.pop() {
            for (key, job) in self.file.all() {
                if needs_of(job).contains(needed) && !runs_despite_skips(job) && skipped.insert(key)
                {
                    pending.push(key);
                }
            }
        }
        skipped
    }
}

fn runs_despite_skips(job: &Value) -> bool {
    let condition = text_at(job, "if");
    DESPITE_SKIPS.iter().any(|call| condition.contains(call))
}

/// A job has no environment if the name turns out to be empty.
fn may_have_environment(job: &Value, inputs: &Inputs) -> bool {
    let Some(environment) = job.get("environment") else {
        return false;
    };
    let name = inputs.expression_of(environment.get("name").unwrap_or(environment));
    !name.is_some_and(|name| Start::TesterPush.rules_out(&name))
}

#[cfg(test)]
mod tests {
    use super::super::tests::jobs_of_first;
    use super::*;

    #[test]
    fn a_job_is_lost_with_the_one_that_it_needs_and_a_deployment_of_main_is_not() {
        let jobs = PushJobs::of(&jobs_of_first(&["jobs:
            build: {if: github.event_name == 'pull_request'}
            test: {needs: build}
            summary: {needs: [test], if: always(), steps: [{if: github.head_ref}]}
            deploy: {if: github.ref == 'refs/heads/main', environment: production}
            preview: {environment: {name: staging}}"]));
        assert_eq!(jobs.lost, ["build", "test"]);
        assert_eq!(jobs.started, ["preview", "summary"]);
        assert_eq!(jobs.deploying, ["preview"]);
        assert_eq!(jobs.with_lost_steps, ["summary"]);
    }

    #[test]
    fn called_jobs_follow_the_conditions_and_the_inputs_of_their_callers() {
        let jobs = PushJobs::of(&jobs_of_first(&[
            "jobs:
            always: {uses: ./.github/workflows/1.yml, with: {Stage: live, slow: true}}
            foreign: {uses: acme/ci/.github/workflows/1.yml@v1}
            main: {uses: ./.github/workflows/1.yml, if: github.ref_name == 'main'}
            plain:
              uses: $/.github/workflows/1.yml
              with: {slow: \"${{ github.event_name != 'push' }}\"}",
            "on: {workflow_call: {inputs: {Stage: {type: string}, slow: {type: boolean}}}}\njobs:
            ship: {uses: ./.github/workflows/2.yml, with: {to: '${{ inputs.stage }}'}}
            slow: {if: '${{ inputs.slow }}'}",
            "on: {workflow_call: {inputs: {to: {default: live}}}}\njobs:
            upload: {environment: '${{ inputs.to }}'}",
        ]));
        assert_eq!(jobs.deploying, ["always/ship/upload"]);
        assert_eq!(jobs.lost, ["plain/slow"]);
        assert_eq!(Vec::from_iter(jobs.unread.keys()), ["foreign"]);
    }

    #[test]
    fn a_workflow_that_calls_itself_ends_as_unread() {
        let call = "{uses: ./.github/workflows/0.yml}";
        let text = format!("jobs: {{a: {call}, b: {call}, c: {call}, d: {call}}}");
        assert!(!PushJobs::of(&jobs_of_first(&[&text])).unread.is_empty());
    }
}
