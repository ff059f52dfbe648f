//! Connects the statuses that Gitea posts for jobs with their workflows.

use std::collections::BTreeMap;

use crate::{CheckState, Run, Status};

/// Returns the event in a context such as `CI / test (push)`, if it names a job of this workflow.
///
/// `title` is the workflow's `name`. If it is empty, Gitea writes the file or nothing.
pub fn event_of_job<'a>(context: &'a str, file: &str, title: &str) -> Option<&'a str> {
    let rest = match title.trim() {
        "" => context.strip_prefix(file).unwrap_or(context),
        title => context.strip_prefix(title)?,
    };
    let job = rest.trim_start().strip_prefix("/ ")?;
    Some(job.strip_suffix(')')?.rsplit_once(" (")?.1)
}

/// Rebuilds runs from the statuses of their jobs, for a token from which Gitea hides runs.
///
/// `titles` has the `name` of each workflow by its file. A run counts for every workflow with its
/// title. The ids are not the forge's, so they give no access to logs.
pub fn runs_of_jobs(statuses: &[Status], titles: &BTreeMap<String, String>) -> Vec<Run> {
    let mut runs = BTreeMap::new();
    for status in statuses {
        let Some(link) = run_link(status) else {
            continue;
        };
        for (file, title) in titles {
            let Some(event) = event_of_job(&status.context, file, title) else {
                continue;
            };
            let run = runs.entry((file, event)).or_insert_with(|| Run {
                id: 0,
                attempt: 1,
                workflow: file.clone(),
                event: event.to_owned(),
                state: status.state,
                url: link.to_owned(),
            });
            if weight(status.state) > weight(run.state) {
                run.state = status.state;
                link.clone_into(&mut run.url);
            }
        }
    }
    runs.into_values().collect()
}

/// The heaviest state of a job is the state of its run.
fn weight(state: CheckState) -> u8 {
    match state {
        CheckState::Skipped => 0,
        CheckState::Success => 1,
        CheckState::Pending => 2,
        CheckState::NeedsPerson => 3,
        CheckState::Cancelled => 4,
        CheckState::Failure => 5,
    }
}

/// Only the link connects a job with a listed run, because the context lacks the workflow's file.
pub(super) fn is_job_of(status: &Status, run: &Run) -> bool {
    // Gitea's links in statuses can lack the scheme and the host.
    run_link(status)
        .is_some_and(|link| run.url == link || (link.starts_with('/') && run.url.ends_with(link)))
}

/// Returns the page of a job's run. `None` for a status from outside the forge's workflows.
pub(super) fn run_link(status: &Status) -> Option<&str> {
    let (link, _job) = status.url.as_ref()?.rsplit_once("/jobs/")?;
    link.contains("/actions/runs/").then_some(link)
}
