//! Missing permissions, rate limits and bad arguments.

use git_quorum_forge::{Answer, Error, LineComment, MergeMethod, NewReview};
use serde_json::json;

use crate::mock::{Mock, Reply, commit, user};

const SECONDARY: &str = "You have exceeded a secondary rate limit. Please wait a few minutes.";

/// As in bors-ng 806.
#[test]
fn a_missing_permission_is_named_and_stops_only_that_call() {
    let mock = Mock::start();
    mock.state().open("topic");
    let reply = Reply::failure(403, "Resource not accessible by personal access token")
        .header(
            "x-accepted-github-permissions",
            "contents=write,workflows=write",
        )
        .header("x-ratelimit-remaining", 4999);
    mock.reply_once("pulls/merge", reply);
    let result = mock.forge.merge(1, &commit(1), MergeMethod::Squash);
    let Err(Error::Forbidden { permission }) = result else {
        panic!("{result:?}");
    };
    assert!(permission.contains("contents=write,workflows=write"));
    assert!(mock.forge.request(1).is_ok());
}

#[test]
fn a_refusal_for_an_unknown_reason_is_quoted_and_blames_no_permission() {
    let mock = Mock::start();
    mock.state().open("topic");
    let reply = Reply::failure(403, "Use another endpoint.")
        .header("x-accepted-github-permissions", "contents=write");
    mock.reply_once("pulls/merge", reply);
    let result = mock.forge.merge(1, &commit(1), MergeMethod::Squash);
    assert_eq!(
        result.unwrap_err().to_string(),
        "the forge forbids the call: Use another endpoint."
    );
}

#[test]
fn a_token_that_only_reads_statuses_is_found_without_a_post() {
    let mock = Mock::start();
    let denied = Reply::failure(403, "Resource not accessible by personal access token");
    mock.reply_once("repos/create-commit-status", denied);
    mock.reply_once("pulls/update", Reply::failure(404, "Not Found"));
    assert_eq!(mock.forge.missing_write_permissions(), ["Commit statuses"]);
}

#[test]
fn an_expired_token_is_reported() {
    let mock = Mock::start();
    let reply = Reply::failure(401, "Bad credentials");
    mock.reply_once("users/get-authenticated", reply);
    assert_eq!(mock.forge.account(), Err(Error::Unauthorized));
}

#[test]
fn a_policy_of_the_organization_is_no_missing_permission_and_keeps_its_link() {
    let mock = Mock::start();
    let page = "https://forge.invalid/orgs/acme/sso?authorization_request=1";
    let sign_on =
        Reply::failure(403, "Protected").header("x-github-sso", format!("required; url={page}"));
    let approval = Reply::failure(403, "`acme` has enabled OAuth App access restrictions");
    for (reply, expected) in [(sign_on, Some(page)), (approval, None)] {
        mock.reply_once("repos/get", reply);
        let result = mock.forge.repository();
        let Err(Error::NotAdmitted { link, .. }) = result else {
            panic!("{result:?}");
        };
        assert_eq!(link.as_deref(), expected);
    }
}

#[test]
fn the_scopes_of_a_classic_token_show_whether_it_may_change_workflows() {
    for (scopes, expected) in [
        ("repo, workflow", Answer::Yes),
        ("gist, repo", Answer::No),
        ("", Answer::Unknown),
    ] {
        let mock = Mock::start();
        let reply = Reply::new(200, user(1, "owner")).header("x-oauth-scopes", scopes);
        mock.reply_once("users/get-authenticated", reply);
        assert_eq!(mock.forge.may_change_workflows(), Ok(expected));
    }
}

#[test]
fn one_404_does_not_prove_that_a_request_is_gone() {
    let mock = Mock::start();
    mock.state().open("open");
    mock.state().open("merged");
    mock.state().merge(2);
    for number in [1, 2] {
        mock.reply_once("pulls/get", Reply::failure(404, "Not Found"));
        assert_eq!(
            mock.forge.find_request(number).unwrap().unwrap().number,
            number
        );
    }
    assert_eq!(mock.forge.find_request(3), Ok(None));
    mock.reply_once("pulls/list", Reply::failure(404, "Not Found"));
    assert_eq!(mock.forge.find_request(3), Err(Error::NotFound));
}

#[test]
fn beside_a_pending_review_of_the_same_account_findings_become_a_comment() {
    let mock = Mock::start();
    mock.state().open("topic");
    let draft = json!({ "id": 1, "user": user(1, "owner"), "state": "PENDING" });
    mock.state().reviews.insert(1, vec![draft.clone()]);
    let review = NewReview {
        commit: commit(1),
        body: String::new(),
        comments: vec![LineComment {
            path: "a.rs".to_owned(),
            line: 3,
            body: "Wrong".to_owned(),
        }],
    };
    mock.forge.post_review(1, &review).unwrap();
    assert_eq!(
        mock.forge.comments(1).unwrap()[0].body,
        "`a.rs`, line 3:\n\nWrong"
    );
    assert_eq!(mock.state().reviews[&1], [draft]);
}

/// Checks that a reply pauses all calls for about `expected` seconds.
fn assert_pause(mock: &Mock, reply: Reply, expected: u64) {
    // This call tolerates other refusals, so it must not mistake a limit for one.
    mock.reply_once("repos/get-branch-rules", reply);
    let first = mock.forge.rules("main").unwrap_err();
    let second = mock.forge.post_comment(1, "Text").unwrap_err();
    for error in [first, second] {
        let Error::RateLimited { seconds } = error else {
            panic!("{error:?}");
        };
        assert!((expected - 30..=expected).contains(&seconds), "{seconds}");
    }
    assert_eq!(mock.take_calls().len(), 1);
}

#[test]
fn the_primary_limit_pauses_calls_until_its_reset() {
    for status in [403, 429] {
        let mock = Mock::start();
        let reply = Reply::failure(status, "API rate limit exceeded for user ID 1.")
            .header("x-ratelimit-remaining", 0)
            .header("x-ratelimit-reset", mock.state().seconds() + 900);
        assert_pause(&mock, reply, 900);
    }
}

#[test]
fn a_secondary_limit_pauses_calls_for_the_named_time_or_a_minute() {
    let reply = || Reply::failure(403, SECONDARY).header("x-ratelimit-remaining", 4000);
    assert_pause(&Mock::start(), reply().header("retry-after", 300), 300);
    assert_pause(&Mock::start(), reply(), 60);
}

#[test]
fn an_argument_that_would_address_something_else_is_not_sent() {
    let mock = Mock::start();
    let forge = &mock.forge;
    let errors = [
        forge.runs("").unwrap_err(),
        forge.statuses("main").unwrap_err(),
        forge.remove_label(1, "").unwrap_err(),
        forge.rules("..").unwrap_err(),
        forge.delete_branch("../tags/v1").unwrap_err(),
        forge.merge(1, "", MergeMethod::Squash).unwrap_err(),
        (forge.merge(1, &commit(1), MergeMethod::FastForward)).unwrap_err(),
    ];
    for error in errors {
        assert!(matches!(error, Error::Invalid { .. }), "{error:?}");
    }
    assert_eq!(forge.calls(), 0);
}
