//! Whether a workflow runs, with all its jobs, on the branches to which a team's tester pushes.

use git_quorum_core::charter::CI_BRANCHES;

use super::files::Workflows;
use super::trigger::{Event, Firing, Occasion};

/// Why a workflow would not run on every push of a tester.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Obstacle {
    /// The commit has only these workflows.
    Absent {
        others: Vec<String>,
    },
    /// The reason completes "because".
    Unreadable(String),
    NotStarted,
    FiltersPaths,
}

impl Workflows {
    /// Returns the jobs of a workflow that may do less there than elsewhere.
    pub(crate) fn on_test_branches(&self, file: &str) -> Result<&[String], Obstacle> {
        let Some(workflow) = self.0.values().find(|it| it.file == file) else {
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
        match triggers.iter().find(|it| it.event == Event::Push) {
            Some(trigger) if trigger.firing(&push) != Firing::Fires => Err(Obstacle::NotStarted),
            Some(trigger) if trigger.filters_paths() => Err(Obstacle::FiltersPaths),
            Some(_) => Ok(&workflow.conditional_jobs),
            None => Err(Obstacle::NotStarted),
        }
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_forge::Kind;

    use super::*;

    fn examine(text: &str) -> Result<Vec<String>, Obstacle> {
        let mut workflows = Workflows::default();
        workflows.add(Kind::GitHub, "ci.yml", text);
        workflows.on_test_branches("ci.yml").map(<[_]>::to_vec)
    }

    #[test]
    fn a_workflow_must_start_on_every_push_below_the_prefix() {
        use Obstacle::{FiltersPaths, NotStarted};
        for (on, obstacle) in [
            ("push", None),
            ("[pull_request, push]", None),
            ("{push: {branches: [main, 'quorum-ci/**']}}", None),
            ("{push: {}, pull_request: {paths: [src]}}", None),
            ("pull_request", Some(NotStarted)),
            ("{push: {branches: [main]}}", Some(NotStarted)),
            ("{push: {branches: ['quorum-ci/*']}}", Some(NotStarted)),
            ("{push: {branches: ['*']}}", Some(NotStarted)),
            ("{push: {branches-ignore: ['**']}}", Some(NotStarted)),
            ("{push: {tags: ['v*']}}", Some(NotStarted)),
            ("{push: {paths: ['src/**']}}", Some(FiltersPaths)),
            ("{push: {paths-ignore: ['*.md']}}", Some(FiltersPaths)),
        ] {
            assert_eq!(examine(&format!("on: {on}\n")).err(), obstacle, "{on}");
        }
        assert!(matches!(examine("on: ["), Err(Obstacle::Unreadable(_))));
    }

    #[test]
    fn jobs_and_steps_that_ask_for_the_event_or_the_branch_are_named() {
        let text = "on: push\njobs:\n  always: {if: always()}\n  \
                    deploy: {if: github.ref == 'refs/heads/main'}\n  \
                    slow: {steps: [{run: a}, {if: \"github.event_name == 'pull_request'\"}]}\n";
        assert_eq!(examine(text).unwrap(), ["deploy", "slow"]);
    }
}
