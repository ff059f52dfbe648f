//! The jobs of a workflow, and those of the workflows that it calls.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use git_quorum_core::id::Digest;
use git_quorum_forge::Job;
use git_quorum_forge::ci::JobRules;
use git_quorum_team::detection::ci::yaml::texts;
use git_quorum_team::detection::patterns::{matches, words};
use serde_json::Value;

/// How many workflows GitHub lets call each other in a row, with the first one.
pub(super) const MOST_LEVELS: usize = 10;

/// What stands between the names of a calling job and a called one, in the jobs of a run.
const BETWEEN_NAMES: &str = " / ";

/// What one file says about its jobs.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct JobFile {
    /// The value of `jobs`.
    pub jobs: Value,
    /// The value of `on.workflow_call.inputs`.
    pub inputs: Value,
    /// The digest of the whole file. `None` if there is no file.
    pub digest: Option<Digest>,
}

/// The files of one workflow. Two values are equal only if none of those files was edited.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Jobs {
    pub(super) own: Arc<JobFile>,
    /// The files that it calls, also through others, by the text of `uses`.
    pub(super) called: BTreeMap<String, Arc<JobFile>>,
}

impl Jobs {
    /// Returns `None` if a job calls no workflow, or one that was not read.
    pub(super) fn called_by(&self, job: &Value) -> Option<&JobFile> {
        self.called.get(&text_at(job, "uses")).map(Arc::as_ref)
    }

    /// Returns what the files say about a job of a run.
    pub fn rules_of(&self, job: &Job) -> JobRules {
        let mut rules = JobRules::default();
        let mut file = self.own.as_ref();
        let mut name = job.name.as_str();
        for _ in 0..MOST_LEVELS {
            let Some((key, declared)) = file.job_named(name) else {
                break;
            };
            for needed in file.all_needs_of(declared) {
                rules.needs.push(path_below(&rules.path, &needed));
            }
            rules.path = path_below(&rules.path, key);
            rules.may_fail = may_fail(&text_at(declared, "continue-on-error"), &job.name);
            let minutes = text_at(declared, "timeout-minutes").parse::<u32>().ok();
            rules.time_limit = minutes.map(|count| Duration::from_secs(u64::from(count) * 60));

            // Gitea 1.25 lists a whole called workflow as its caller.
            let parts = title_of(key, declared).split(BETWEEN_NAMES).count();
            let inner_name = name.splitn(parts + 1, BETWEEN_NAMES).nth(parts);
            let (Some(called), Some(inner_name)) = (self.called_by(declared), inner_name) else {
                break;
            };
            file = called;
            name = inner_name;
        }
        rules
    }
}

impl JobFile {
    pub(super) fn all(&self) -> impl Iterator<Item = (&String, &Value)> {
        self.jobs.as_object().into_iter().flatten()
    }

    /// Returns the job that has this name in a run, or that calls a job with this name.
    fn job_named(&self, name: &str) -> Option<(&String, &Value)> {
        let fitting = self.all().filter(|(key, job)| {
            let title = title_of(key, job);
            matches(&format!("{title}|{title} (*|{title}{BETWEEN_NAMES}*"), name)
        });
        // The longest title says most about the name.
        fitting.max_by_key(|(key, job)| title_of(key, job).len())
    }

    fn all_needs_of(&self, job: &Value) -> Vec<String> {
        let mut found = BTreeSet::new();
        let mut pending = needs_of(job);
        while let Some(key) = pending.pop() {
            if let Some(needed) = self.jobs.get(&key)
                && found.insert(key)
            {
                pending.extend(needs_of(needed));
            }
        }
        Vec::from_iter(found)
    }
}

/// Returns the path of a job. `caller` is the path of the job that calls it, and may be empty.
pub(super) fn path_below(caller: &str, key: &str) -> String {
    if caller.is_empty() {
        return key.to_owned();
    }
    format!("{caller}/{key}")
}

pub(super) fn text_at(map: &Value, key: &str) -> String {
    map.get(key).map(texts).unwrap_or_default().concat()
}

pub(super) fn needs_of(job: &Value) -> Vec<String> {
    job.get("needs").map(texts).unwrap_or_default()
}

/// Returns the pattern of a job's name, with a `*` for each expression.
fn title_of(key: &str, job: &Value) -> String {
    let name = text_at(job, "name");
    if name.is_empty() {
        return key.to_owned();
    }
    let texts = name
        .split("${{")
        .map(|it| it.split_once("}}").map_or(it, |it| it.1));
    Vec::from_iter(texts).join("*").replace('|', "*")
}

/// The forge does not say which values of a matrix a job has got, but its name has them. So a
/// condition such as `matrix.rust == 'nightly'` holds if the name has that value.
fn may_fail(condition: &str, name: &str) -> bool {
    let mut compared = condition
        .split("== '")
        .skip(1)
        .filter_map(|it| it.split('\'').next());
    condition == "true" || compared.any(|value| words(name, "._-").any(|word| word == value))
}

#[cfg(test)]
mod tests {
    use super::super::tests::jobs_of_first;
    use super::*;

    fn rules_of(jobs: &Jobs, name: &str) -> JobRules {
        jobs.rules_of(&Job {
            name: name.to_owned(),
            ..Job::default()
        })
    }

    #[test]
    fn the_name_of_a_job_leads_to_its_rules() {
        let jobs = jobs_of_first(&["jobs:
            build: {name: 'Build on ${{ matrix.os }}'}
            test:
              needs: build
              timeout-minutes: 3
              continue-on-error: ${{ matrix.rust == 'nightly' }}
            summary: {needs: test}"]);
        assert_eq!(rules_of(&jobs, "Build on linux").path, "build");
        let stable = rules_of(&jobs, "test (stable)");
        assert_eq!(stable.time_limit, Some(Duration::from_secs(180)));
        assert!(rules_of(&jobs, "test (nightly)").may_fail && !stable.may_fail);
        assert_eq!(rules_of(&jobs, "summary").needs, ["build", "test"]);
    }

    #[test]
    fn a_called_job_has_its_own_rules_and_waits_for_what_its_caller_needs() {
        let caller = "jobs:
            plan: {}
            tests: {name: check / all, needs: plan, uses: ./.github/workflows/1.yml}";
        let called = "jobs: {build: {}, unit: {needs: build, timeout-minutes: 2}}";
        let jobs = jobs_of_first(&[caller, called]);
        let unit = rules_of(&jobs, "check / all (linux) / unit (3.14)");
        assert_eq!(unit.path, "tests/unit");
        assert_eq!(unit.needs, ["plan", "tests/build"]);
        assert_eq!(unit.time_limit, Some(Duration::from_secs(120)));
        assert_eq!(rules_of(&jobs, "check / all").path, "tests");

        let edited = format!("{called}\nenv: {{}}");
        assert_ne!(jobs, jobs_of_first(&[caller, &edited]));
        assert_eq!(jobs, jobs_of_first(&[caller, called, &edited]));
    }
}
