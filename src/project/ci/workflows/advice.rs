//! Recognizes a workflow that only posts our own review (`docs/guides/action.md`).

use serde_json::Value;

/// A command with one of these words only prepares the reviewers.
const PREPARATIONS: [&str; 3] = ["curl", "install", "login"];

/// Returns whether each job reviews the request, and runs no command that could be a test.
pub(super) fn is_advice(jobs: &Value) -> bool {
    jobs.as_object()
        .is_some_and(|jobs| !jobs.is_empty() && jobs.values().all(only_reviews))
}

fn only_reviews(job: &Value) -> bool {
    let mut has_review = false;
    for step in job
        .get("steps")
        .and_then(Value::as_array)
        .into_iter()
        .flatten()
    {
        let field = |key: &str| step.get(key).and_then(Value::as_str).unwrap_or_default();
        has_review |= field("uses").contains("/git-quorum@");
        for command in field("run").replace("\\\n", " ").split(['\n', ';', '&']) {
            if command.contains("quorum preview") {
                has_review = true;
            } else if !only_prepares(command.trim()) {
                return false;
            }
        }
    }
    has_review
}

fn only_prepares(command: &str) -> bool {
    command.is_empty()
        || command.starts_with('#')
        || command
            .split_whitespace()
            .any(|it| PREPARATIONS.contains(&it))
}
