//! Whether a workflow runs, with all its jobs, on the branches to which a team's tester pushes.

use git_quorum_core::charter::{CI_BRANCHES, CiNames};
use git_quorum_forge::ci::is_within;

use super::files::Workflows;
use super::push_jobs::PushJobs;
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
    /// A pull request may start these jobs, and the push may skip them.
    LosesJobs(Vec<String>),
    /// These jobs have an `environment`.
    Deploys(Vec<String>),
}

/// What a job may do on such a push, although that is no [`Obstacle`].
#[derive(Debug, PartialEq, Eq)]
pub enum Caveat {
    /// It may skip a step that a pull request would run.
    LosesStep { job: String },
    /// It calls a workflow that was not read, such as one of another repository.
    CallsUnread { job: String, workflow: String },
}

impl Workflows {
    /// Returns the path of the one workflow that a check's name stands for. One in a subdirectory
    /// counts only if it has no namesake.
    pub fn path_of(&self, file: &str) -> Option<&str> {
        let namesakes = Vec::from_iter(self.files.iter().filter(|(_, other)| other.file == file));
        let (path, _) = match namesakes.as_slice() {
            [only] => *only,
            _ => self.files.get_key_value(file)?,
        };
        Some(path)
    }

    /// Examines the workflow with this name, and those that it calls.
    pub fn on_test_branches(&self, file: &str, names: &CiNames) -> Result<Vec<Caveat>, Obstacle> {
        let Some((path, workflow)) = self
            .path_of(file)
            .and_then(|path| self.files.get_key_value(path))
        else {
            let others = self
                .files
                .values()
                .map(|other| other.file.clone())
                .collect();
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
        let jobs = PushJobs::of(&self.jobs_of(path));
        let deploying = without(&jobs.deploying, &names.deploying_jobs);
        let lost = without(&jobs.lost, &names.optional_jobs);
        let mut on_push = triggers.iter().filter(|it| it.event == Event::Push);
        match on_push.find(|it| it.firing(&push) == Firing::Fires) {
            None => Err(Obstacle::NotStarted {
                started: jobs.started,
                deploying,
            }),
            Some(trigger) if trigger.filters_paths() => Err(Obstacle::FiltersPaths),
            Some(_) if !deploying.is_empty() => Err(Obstacle::Deploys(deploying)),
            Some(_) if !lost.is_empty() => Err(Obstacle::LosesJobs(lost)),
            Some(_) => Ok(caveats(jobs, names)),
        }
    }
}

fn caveats(jobs: PushJobs, names: &CiNames) -> Vec<Caveat> {
    let mut caveats = Vec::new();
    for job in without(&jobs.with_lost_steps, &names.optional_jobs) {
        caveats.push(Caveat::LosesStep { job });
    }
    for (job, workflow) in jobs.unread {
        caveats.push(Caveat::CallsUnread { job, workflow });
    }
    caveats
}

/// Leaves out the named jobs, and the jobs that they call.
fn without(jobs: &[String], named: &[String]) -> Vec<String> {
    let mut others = jobs.to_vec();
    others.retain(|job| !named.iter().any(|name| is_within(job, name)));
    others
}

#[cfg(test)]
mod tests {
    use git_quorum_forge::Kind;

    use super::*;

    fn examine(text: &str) -> Result<Vec<Caveat>, Obstacle> {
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
