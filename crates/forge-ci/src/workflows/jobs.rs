//! The jobs of one workflow file.

use std::collections::BTreeSet;
use std::time::Duration;

use git_quorum_forge::Job;
use git_quorum_forge::ci::JobRules;
use git_quorum_team::detection::ci::yaml::{items, texts};
use git_quorum_team::detection::patterns::{matches, words};
use serde_json::Value;

use super::condition::Start;

/// The functions with which a job runs although one that it needs was skipped.
const DESPITE_SKIPS: [&str; 2] = ["always()", "cancelled()"];

/// The value of `jobs`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Jobs(pub(super) Value);

impl Jobs {
    fn all(&self) -> impl Iterator<Item = (&String, &Value)> {
        self.0.as_object().into_iter().flatten()
    }

    fn keys_where(&self, holds: impl Fn(&str, &Value) -> bool) -> Vec<String> {
        let found = self.all().filter(|(key, job)| holds(key, job));
        found.map(|(key, _)| key.clone()).collect()
    }

    /// Returns the jobs that the push of a tester may start.
    pub(super) fn started(&self) -> Vec<String> {
        let skipped = self.skipped(Start::TesterPush);
        self.keys_where(|key, _| !skipped.contains(key))
    }

    /// Returns those of them that have an `environment`.
    pub(super) fn deploying(&self) -> Vec<String> {
        let skipped = self.skipped(Start::TesterPush);
        self.keys_where(|key, job| !skipped.contains(key) && job.get("environment").is_some())
    }

    /// Returns the jobs that a pull request may start, and the push of a tester does not.
    pub(super) fn lost(&self) -> Vec<String> {
        let on_request = self.skipped(Start::PullRequest);
        let lost = &self.skipped(Start::TesterPush) - &on_request;
        lost.into_iter().map(str::to_owned).collect()
    }

    /// Returns the started jobs of which the same holds for a step.
    pub(super) fn with_lost_steps(&self) -> Vec<String> {
        let skipped = self.skipped(Start::TesterPush);
        self.keys_where(|key, job| {
            let steps = job.get("steps").into_iter().flat_map(items);
            let mut conditions = steps.map(|step| text_at(step, "if"));
            !skipped.contains(key)
                && conditions.any(|it| {
                    Start::TesterPush.rules_out(&it) && !Start::PullRequest.rules_out(&it)
                })
        })
    }

    /// Returns the jobs that a start rules out, and those that are skipped with them.
    fn skipped(&self, start: Start) -> BTreeSet<&str> {
        let ruled_out = self
            .all()
            .filter(|(_, job)| start.rules_out(&text_at(job, "if")));
        let mut pending = Vec::from_iter(ruled_out.map(|(key, _)| key.as_str()));
        let mut skipped = BTreeSet::from_iter(pending.clone());
        while let Some(needed) = pending.pop() {
            for (key, job) in self.all() {
                if needs_of(job).iter().any(|it| it == needed)
                    && !DESPITE_SKIPS
                        .iter()
                        .any(|it| text_at(job, "if").contains(it))
                    && skipped.insert(key.as_str())
                {
                    pending.push(key);
                }
            }
        }
        skipped
    }

    /// Returns what the file says about a job of a run.
    pub fn rules_of(&self, job: &Job) -> JobRules {
        let titled = self
            .all()
            .map(|(key, declared)| (title_of(key, declared), key, declared));
        // The longest title says most about the name.
        let found = titled
            .filter(|(title, ..)| matches(&format!("{title}|{title} (*|{title} / *"), &job.name))
            .max_by_key(|(title, ..)| title.len());
        let Some((_, key, declared)) = found else {
            return JobRules::default();
        };
        let minutes = text_at(declared, "timeout-minutes").parse::<u32>().ok();
        JobRules {
            key: key.clone(),
            needs: self.all_needs_of(declared),
            may_fail: may_fail(&text_at(declared, "continue-on-error"), &job.name),
            time_limit: minutes.map(|it| Duration::from_secs(u64::from(it) * 60)),
        }
    }

    fn all_needs_of(&self, job: &Value) -> Vec<String> {
        let mut found = BTreeSet::new();
        let mut pending = needs_of(job);
        while let Some(key) = pending.pop() {
            if let Some(needed) = self.0.get(&key)
                && found.insert(key)
            {
                pending.extend(needs_of(needed));
            }
        }
        Vec::from_iter(found)
    }
}

fn text_at(map: &Value, key: &str) -> String {
    map.get(key).map(texts).unwrap_or_default().concat()
}

fn needs_of(job: &Value) -> Vec<String> {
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
    use git_quorum_team::detection::ci::yaml;

    use super::*;

    fn jobs(text: &str) -> Jobs {
        Jobs(yaml::parse(text).unwrap().remove(0))
    }

    #[test]
    fn a_job_is_lost_with_the_one_that_it_needs_and_a_deployment_of_main_is_not() {
        let jobs = jobs(
            "build: {if: github.event_name == 'pull_request'}\n\
             test: {needs: build}\n\
             summary: {needs: [test], if: always(), steps: [{if: github.head_ref}]}\n\
             deploy: {if: github.ref == 'refs/heads/main', environment: production}\n\
             preview: {environment: {name: staging}}",
        );
        assert_eq!(jobs.lost(), ["build", "test"]);
        assert_eq!(jobs.started(), ["preview", "summary"]);
        assert_eq!(jobs.deploying(), ["preview"]);
        assert_eq!(jobs.with_lost_steps(), ["summary"]);
    }

    #[test]
    fn the_name_of_a_job_leads_to_its_rules() {
        let jobs = jobs(
            "build: {name: 'Build on ${{ matrix.os }}'}\n\
             test: {needs: build, timeout-minutes: 3, continue-on-error: \"${{ matrix.rust == 'nightly' }}\"}\n\
             summary: {needs: test}",
        );
        let [build, stable, nightly, summary] = [
            "Build on linux",
            "test (stable)",
            "test (nightly)",
            "summary",
        ]
        .map(|name| {
            jobs.rules_of(&Job {
                name: name.to_owned(),
                ..Job::default()
            })
        });
        assert_eq!(build.key, "build");
        assert_eq!(stable.time_limit, Some(Duration::from_secs(180)));
        assert!(nightly.may_fail && !stable.may_fail);
        assert_eq!(summary.needs, ["build", "test"]);
    }
}
