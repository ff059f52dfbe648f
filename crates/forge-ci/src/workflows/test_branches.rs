//! Whether a workflow runs, with all its jobs, on the branches to which a team's tester pushes.

use git_quorum_core::charter::{CI_BRANCHES, CiNames};
use git_quorum_core::id::Digest;

use super::files::Workflows;
use super::jobs::Jobs;
use super::trigger::{Event, Firing, Occasion};

/// Why a workflow would not run as it should on every push of a tester.
#[derive(Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// The commit has only these workflows.
    Absent {
        others: Vec<String>,
    },
    /// The reason completes "because".
    Unreadable(String),
    /// With the trigger, the push would start these jobs.
    NotStarted {
        started: Vec<String>,
        deploying: Vec<String>,
    },
    FiltersPaths,
    /// Only a pull request would start these jobs.
    LosesJobs(Vec<String>),
    /// These jobs have an `environment`.
    Deploys(Vec<String>),
}

/// The one workflow that a check's name stands for.
pub struct NamedWorkflow<'a> {
    /// Its path below the forge's directory.
    pub path: &'a str,
    pub jobs: &'a Jobs,
    pub digest: Digest,
}

impl Workflows {
    /// Finds the workflow with this name. One in a subdirectory counts only if it has no namesake.
    pub fn named(&self, file: &str) -> Option<NamedWorkflow<'_>> {
        let namesakes = Vec::from_iter(self.0.iter().filter(|(_, it)| it.file == file));
        let (path, workflow) = match namesakes.as_slice() {
            [only] => *only,
            _ => self.0.get_key_value(file)?,
        };
        Some(NamedWorkflow {
            path,
            jobs: &workflow.jobs,
            digest: workflow.digest,
        })
    }

    /// Returns the jobs of a workflow that skip a step there, which a pull request would run.
    pub fn on_test_branches(&self, file: &str, names: &CiNames) -> Result<Vec<String>, Obstacle> {
        let Some(workflow) = self.named(file).and_then(|it| self.0.get(it.path)) else {
            let others = self.0.values().map(|it| it.file.clone()).collect();
            return Err(Obstacle::Absent { others });
        };
        let triggers = match &workflow.triggers {
            Ok(triggers) => triggers,
            Err(why) => return Err(Obstacle::Unreadable(why.clone())),
        };
        let branch = format!("{CI_BRANCHES}member/0123456789ab-1");
        let push = Occasion {
            target: &branch,
            branch: Some(&branch),
            paths: None,
        };
        let jobs = &workflow.jobs;
        let deploying = without(jobs.deploying(), &names.deploying_jobs);
        let lost = without(jobs.lost(), &names.optional_jobs);
        let mut on_push = triggers.iter().filter(|it| it.event == Event::Push);
        match on_push.find(|it| it.firing(&push) == Firing::Fires) {
            None => Err(Obstacle::NotStarted {
                started: jobs.started(),
                deploying,
            }),
            Some(trigger) if trigger.filters_paths() => Err(Obstacle::FiltersPaths),
            Some(_) if !deploying.is_empty() => Err(Obstacle::Deploys(deploying)),
            Some(_) if !lost.is_empty() => Err(Obstacle::LosesJobs(lost)),
            Some(_) => Ok(without(jobs.with_lost_steps(), &names.optional_jobs)),
        }
    }
}

fn without(mut jobs: Vec<String>, named: &[String]) -> Vec<String> {
    jobs.retain(|it| !named.contains(it));
    jobs
}

#[cfg(test)]
mod tests {
    use git_quorum_forge::Kind;

    use super::*;

    fn examine(text: &str) -> Result<Vec<String>, Obstacle> {
        let mut workflows = Workflows::default();
        workflows.add(Kind::GitHub, "ci.yml", text);
        let names = "exit 125 # ci: ci.yml, optional:docs, deploys:preview";
        workflows.on_test_branches("ci.yml", &CiNames::parse(names).unwrap())
    }

    fn not_started() -> Option<Obstacle> {
        Some(Obstacle::NotStarted {
            started: Vec::new(),
            deploying: Vec::new(),
        })
    }

    #[test]
    fn a_workflow_must_start_on_every_push_below_the_prefix() {
        use Obstacle::FiltersPaths;
        for (on, obstacle) in [
            ("push", None),
            ("[pull_request, push]", None),
            ("{push: {branches: [main, 'quorum-ci/**']}}", None),
            ("{push: {}, pull_request: {paths: [src]}}", None),
            ("pull_request", not_started()),
            ("{push: {branches: [main]}}", not_started()),
            ("{push: {branches: ['quorum-ci/*']}}", not_started()),
            ("{push: {branches: ['*']}}", not_started()),
            ("{push: {branches-ignore: ['**']}}", not_started()),
            ("{push: {tags: ['v*']}}", not_started()),
            ("{push: {paths: ['src/**']}}", Some(FiltersPaths)),
            ("{push: {paths-ignore: ['*.md']}}", Some(FiltersPaths)),
        ] {
            assert_eq!(examine(&format!("on: {on}\n")).err(), obstacle, "{on}");
        }
        assert!(matches!(examine("on: ["), Err(Obstacle::Unreadable(_))));
    }

    #[test]
    fn a_job_that_is_lost_or_deploys_must_be_named() {
        let only_requests = "{if: github.event_name == 'pull_request'}";
        for (job, rules, obstacle) in [
            ("docs", only_requests, None),
            (
                "test",
                only_requests,
                Some(Obstacle::LosesJobs(vec!["test".into()])),
            ),
            ("preview", "{environment: a}", None),
            (
                "docs",
                "{environment: a}",
                Some(Obstacle::Deploys(vec!["docs".into()])),
            ),
        ] {
            let text = format!("on: push\njobs:\n  {job}: {rules}");
            assert_eq!(examine(&text).err(), obstacle, "{text}");
        }
    }
}
