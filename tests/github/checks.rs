//! Statuses, workflow runs and logs.

use git_quorum_forge::CheckState::{Cancelled, Failure, NeedsPerson, Pending, Skipped, Success};
use git_quorum_forge::{Error, Run, Status};
use serde_json::{Value, json};

use crate::mock::{Mock, Reply, commit};

fn run(id: usize, status: &str, conclusion: Option<&str>) -> Value {
    json!({
        "id": id,
        "head_sha": commit(1),
        "path": ".github/workflows/ci.yml",
        "event": "pull_request",
        "run_attempt": 2,
        "status": status,
        "conclusion": conclusion,
        "html_url": format!("https://github.test/runs/{id}"),
    })
}

#[test]
fn a_status_replaces_the_earlier_one_of_its_context() {
    let mock = Mock::start();
    for state in [Pending, Failure, Success] {
        let status = Status {
            context: "git-quorum".into(),
            state,
            description: "Text".into(),
            url: Some("https://example.test/1".into()),
        };
        mock.forge.post_status(&commit(1), &status).unwrap();
        let last = mock.forge.status_history(&commit(1)).unwrap().pop();
        assert_eq!(last, Some((mock.forge.account().unwrap(), status.clone())));
        assert_eq!(mock.forge.statuses(&commit(1)), Ok(vec![status]));
    }
    assert_eq!(mock.forge.statuses(&commit(2)), Ok(vec![]));
}

#[test]
fn a_long_description_with_emoji_is_made_acceptable() {
    let mock = Mock::start();
    let status = Status {
        context: "git-quorum".into(),
        state: Skipped,
        description: "🎉 done ".repeat(50),
        url: None,
    };
    mock.forge.post_status(&commit(1), &status).unwrap();
    let posted = mock.forge.statuses(&commit(1)).unwrap();
    assert_eq!(posted[0].description.chars().count(), 140);
    assert_eq!(posted[0].state, Pending);
}

/// As in gitea-mq 40.
#[test]
fn a_failure_on_the_last_page_of_statuses_or_runs_is_read() {
    let mock = Mock::start();
    let mut statuses = vec![json!({ "context": "good", "state": "success" }); 120];
    statuses.push(json!({ "context": "bad", "state": "error" }));
    mock.state().statuses.insert(commit(1), statuses);
    assert_eq!(mock.forge.statuses(&commit(1)).unwrap()[120].state, Failure);

    mock.state().runs = vec![run(1, "completed", Some("success")); 120];
    let failed = run(2, "completed", Some("failure"));
    mock.state().runs.push(failed);
    assert_eq!(mock.forge.runs(&commit(1)).unwrap()[120].state, Failure);
}

#[test]
fn a_run_is_named_by_its_file_and_belongs_to_one_head() {
    let mock = Mock::start();
    mock.state().runs = vec![run(5, "queued", None), run(6, "queued", None)];
    mock.state().runs[0]["path"] = json!(".github/workflows/ci.yml@refs/heads/main");
    mock.state().runs[1]["head_sha"] = json!(commit(2));
    let expected = Run {
        id: 5,
        attempt: 2,
        workflow: "ci.yml".into(),
        event: "pull_request".into(),
        state: Pending,
        url: "https://github.test/runs/5".into(),
    };
    assert_eq!(mock.forge.runs(&commit(1)), Ok(vec![expected]));
}

#[test]
fn a_run_that_does_not_test_its_commit_is_left_out() {
    let mock = Mock::start();
    let file = ".github/workflows/ci.yml";
    let cases = [
        ("push", file, true),
        ("workflow_dispatch", file, true),
        ("a_new_event", file, true),
        ("dynamic", "dynamic/github-code-scanning/codeql", true),
        ("schedule", file, false),
        ("issue_comment", file, false),
        ("workflow_run", file, false),
        ("dynamic", "dynamic/dependabot/dependabot-updates", false),
        ("dynamic", "dynamic/copilot-swe-agent/copilot", false),
        ("dynamic", "dynamic/agents/reviewer", false),
    ];
    for (event, path, is_listed) in cases {
        let mut failed = run(1, "completed", Some("failure"));
        failed["event"] = json!(event);
        failed["path"] = json!(path);
        mock.state().runs = vec![failed];
        let runs = mock.forge.runs(&commit(1)).unwrap();
        assert_eq!(!runs.is_empty(), is_listed, "{event} {path}");
    }
}

#[test]
fn only_a_completed_successful_run_is_a_success() {
    let mock = Mock::start();
    let cases = [
        ("completed", Some("success"), Success),
        ("completed", Some("failure"), Failure),
        ("completed", Some("timed_out"), Failure),
        ("completed", Some("startup_failure"), Failure),
        ("completed", Some("cancelled"), Cancelled),
        ("completed", Some("stale"), Cancelled),
        ("completed", Some("skipped"), Skipped),
        ("completed", Some("neutral"), Skipped),
        ("completed", Some("action_required"), NeedsPerson),
        ("completed", Some("a_new_word"), Pending),
        ("completed", None, Pending),
        ("waiting", None, NeedsPerson),
        ("in_progress", Some("success"), Pending),
    ];
    for (status, conclusion, expected) in cases {
        mock.state().runs = vec![run(1, status, conclusion)];
        let state = mock.forge.runs(&commit(1)).unwrap()[0].state;
        assert_eq!(state, expected, "{status} {conclusion:?}");
    }
}

#[test]
fn a_list_of_runs_that_github_cuts_short_is_an_error() {
    let mock = Mock::start();
    let body = json!({ "total_count": 1001, "workflow_runs": [] });
    mock.reply_once("actions/list-workflow-runs-for-repo", Reply::new(200, body));
    assert_eq!(mock.forge.runs(&commit(1)), Err(Error::TooLarge));
}

#[test]
fn a_server_without_actions_has_no_runs_but_a_hidden_repository_is_an_error() {
    let mock = Mock::start();
    let hide = |operation| mock.reply_once(operation, Reply::failure(404, "Not Found"));
    hide("actions/list-workflow-runs-for-repo");
    assert_eq!(mock.forge.runs(&commit(1)), Ok(vec![]));
    hide("actions/list-workflow-runs-for-repo");
    hide("repos/get");
    assert_eq!(mock.forge.runs(&commit(1)), Err(Error::NotFound));
}

#[test]
fn the_log_is_the_end_of_the_first_failed_job() {
    let mock = Mock::start();
    let job = |id: u64, conclusion: &str| {
        json!({
            "id": id,
            "run_id": 5,
            "name": format!("job {id}"),
            "status": "completed",
            "conclusion": conclusion,
        })
    };
    let run = Run {
        id: 5,
        ..Run::default()
    };
    mock.state().jobs = vec![job(1, "success"), job(3, "failure")];
    let failed = &mock.forge.jobs(&run).unwrap()[1];
    assert_eq!(mock.forge.job_log(failed, 9), Ok(None), "the log is gone");

    let log = "compiling\n".repeat(999) + "it failed";
    mock.state().logs.insert("3".into(), log);
    assert_eq!(mock.forge.job_log(failed, 9).unwrap().unwrap(), "it failed");
}

#[test]
fn a_workflow_is_disabled_whatever_has_switched_it_off() {
    let mock = Mock::start();
    let workflows = [
        "active",
        "deleted",
        "disabled_inactivity",
        "disabled_manually",
    ]
    .map(|state| json!({ "path": format!(".github/workflows/{state}.yml"), "state": state }));
    let list = json!({ "total_count": 4, "workflows": workflows });
    mock.reply_once("actions/list-repo-workflows", Reply::new(200, list));
    assert_eq!(
        mock.forge.disabled_workflows().unwrap(),
        ["disabled_inactivity.yml", "disabled_manually.yml"]
    );
}
