//! Finds the jobs of a workflow that depend on what has started it.

use git_quorum_team::detection::ci::yaml::{items, texts};
use serde_json::Value;

/// The parts of an expression that differ between a request, the protected branch and a tester's push.
const EVENT_WORDS: [&str; 4] = [".event", ".ref", ".head_ref", ".base_ref"];

/// Returns the jobs that ask for the event or the branch in their `if`, or in that of a step.
pub(super) fn conditional_jobs(jobs: &Value) -> Vec<String> {
    let mut found = Vec::new();
    for (name, job) in jobs.as_object().into_iter().flatten() {
        let mut steps = job.get("steps").into_iter().flat_map(items);
        if depends_on_event(job) || steps.any(depends_on_event) {
            found.push(name.clone());
        }
    }
    found
}

fn depends_on_event(job_or_step: &Value) -> bool {
    let condition = job_or_step.get("if").map(texts).unwrap_or_default();
    let text = condition.concat();
    ["github", "gitea"].iter().any(|context| {
        let mut words = EVENT_WORDS.iter();
        words.any(|word| text.contains(&format!("{context}{word}")))
    })
}
