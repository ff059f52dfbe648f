//! Recognizes a workflow that only posts our own review (`docs/panels/action.md`).

use serde_json::Value;

/// How the commands begin that only prepare the reviewers. `mvn install`, for one, runs tests.
const PREPARATIONS: [&str; 8] = [
    "#",
    "apt-get ",
    "cargo install",
    "codex login",
    "curl ",
    "npm i ",
    "npm install ",
    "pip install",
];

/// Parts of the names of the actions that only prepare.
const PREPARING_ACTIONS: [&str; 4] = ["/cache", "/checkout@", "/rust-toolchain@", "/setup-"];

/// Returns whether each job reviews the request, and runs nothing that could be a test.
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
        let action = field("uses");
        if action.contains("/git-quorum@") {
            has_review = true;
        } else if !action.is_empty() && !PREPARING_ACTIONS.iter().any(|it| action.contains(it)) {
            return false;
        }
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
    let bare = command.trim_start_matches("sudo ");
    bare.is_empty() || PREPARATIONS.iter().any(|it| bare.starts_with(it))
}
