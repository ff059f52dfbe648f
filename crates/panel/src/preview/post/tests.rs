use git_quorum_forge::{Kind, RequestState};
use git_quorum_team::changes::discussion::findings::Finding;
use serde_json::json;

use super::*;
use crate::preview::view::{Opinion, PreviewedChange, PreviewedFinding, PreviewedReview};

const HEAD: &str = "bb3f278000000000000000000000000000000000";

/// Returns a job on GitHub, with some other values of its variables.
fn job_with(others: &[(&str, &str)]) -> Result<Job> {
    let file = tempfile::NamedTempFile::new().unwrap();
    let branch = json!({"ref": "main", "sha": HEAD});
    let event = json!({"pull_request": {"number": 7, "head": branch, "base": branch}});
    std::fs::write(&file, event.to_string()).unwrap();
    let host = Host::with_variables(&[
        ("GITHUB_EVENT_NAME", "pull_request"),
        ("GITHUB_EVENT_PATH", file.path().to_str().unwrap()),
        ("GITHUB_API_URL", "https://forge.test/api/v3"),
        ("GITHUB_REPOSITORY", "ann/app"),
        ("GITHUB_TOKEN", "sesame"),
    ]);
    Job::of(&host.with(others.iter().copied()))
}

#[test]
fn a_job_names_its_forge_or_the_variable_that_is_wrong() {
    assert_eq!(job_with(&[]).unwrap().address.kind, Kind::GitHub);
    let on_gitea = job_with(&[("GITHUB_API_URL", "https://forge.test/git/api/v1/")]);
    assert_eq!(on_gitea.unwrap().address.kind, Kind::Gitea);
    for (name, value, why) in [
        ("GITHUB_EVENT_NAME", "pull_request_target", "the event"),
        ("GITHUB_EVENT_PATH", "/dev/null", "describes none"),
        ("GITHUB_REPOSITORY", "app", "OWNER/NAME"),
        ("GITHUB_TOKEN", "", "GITHUB_TOKEN is not set"),
    ] {
        let message = job_with(&[(name, value)]).err().unwrap().message;
        assert!(message.contains(why), "{message}");
    }
}

#[test]
fn a_job_is_out_of_date_after_a_push_a_new_target_or_the_end_of_its_request() {
    let event = job_with(&[]).unwrap().request;
    let is_current = |head: &str, target: &str, state| {
        let now = Request {
            head: head.to_owned(),
            target: target.to_owned(),
            state,
            ..Request::default()
        };
        event.require_current(&now).is_ok()
    };
    assert!(is_current(HEAD, "main", RequestState::Open));
    assert!(!is_current(&"c".repeat(40), "main", RequestState::Open));
    assert!(!is_current(HEAD, "next", RequestState::Open));
    assert!(!is_current(HEAD, "main", RequestState::Closed));
}

#[test]
fn a_job_edits_only_its_own_comment() {
    let ours = marker(&["a".to_owned(), "b=claude:large".to_owned()]);
    assert_eq!(ours, marker(&["b".to_owned(), "a".to_owned()]));
    let post = |login: &str, last_line: &str| {
        let mut post = Post::default();
        post.author.id = login.to_owned();
        post.author.login = login.to_owned();
        post.body = format!("Text\r\n{last_line}\r\n");
        post
    };
    let own = post("job[bot]", &ours);
    for account in [Some(&own.author), None] {
        assert!(is_own(&own, account, &ours));
        for other in [
            post("eve", &ours),
            post("job[bot]", &format!("> {ours}")),
            post("job[bot]", &marker(&["a".to_owned()])),
        ] {
            assert!(!is_own(&other, account, &ours), "{other:?}");
        }
    }
}

fn review(name: &str, verdict: Opinion, findings: &[&str]) -> PreviewedReview {
    let findings = findings
        .iter()
        .zip(1..)
        .map(|(what, line)| PreviewedFinding {
            finding: Finding::blocking("a.py", line, what),
            changed_in: None,
        });
    PreviewedReview {
        reviewer: name.parse().unwrap(),
        verdict,
        text: "it failed\nits output".to_owned(),
        findings: findings.collect(),
        not_read: vec!["logo.png".to_owned()],
        model: None,
        lacks_login: false,
    }
}

fn comment_on(reviews: Vec<PreviewedReview>) -> String {
    let change = PreviewedChange {
        base: None,
        commit: None,
        title: String::new(),
        outcome: Fate::of(&Vec::from_iter(reviews.iter().map(|it| it.verdict))),
        reviews,
    };
    comment::reviewed(&change, HEAD.parse().unwrap(), |it| it.file.clone())
}

#[test]
fn findings_at_one_line_are_one_problem_and_mention_nobody() {
    let text = comment_on(vec![
        review("a", Opinion::Reject, &["It rounds."]),
        review("b", Opinion::Reject, &["It truncates.", "Ask @ann."]),
    ]);
    let start = "**The review found 2 problems.** Reviewed at `bb3f278` by a and b.\n\n\
                 1. a.py: It rounds. *Found by both.*\n     - b: It truncates.\n2. a.py: Ask";
    assert!(text.starts_with(start) && !text.contains("@ann"), "{text}");
    assert_eq!(text.matches("Not read: logo").count(), 1, "{text}");
}

#[test]
fn a_missing_result_is_no_approval_and_its_output_is_not_posted() {
    let text = comment_on(vec![
        review("a", Opinion::Approve, &[]),
        review("b", Opinion::NoResult, &[]),
    ]);
    assert!(text.contains("no approval.** Reviewed at `bb3f278` by a."));
    assert!(text.contains("No result from b:** it failed.\n"), "{text}");
}
