//! Reviews, comments and labels.

use git_quorum_forge::{Account, Answer, Error, Labelling, LineComment, NewReview};
use serde_json::{Value, json};

use crate::mock::{Mock, Reply, commit, user};

fn with_request() -> Mock {
    let mock = Mock::start();
    mock.state().open("topic");
    mock
}

fn review(lines: &[u64], text: &str) -> NewReview {
    let comment = |line: &u64| LineComment {
        path: "a.rs".into(),
        line: *line,
        body: text.into(),
    };
    NewReview {
        commit: commit(1),
        body: "Summary".into(),
        comments: lines.iter().map(comment).collect(),
    }
}

#[test]
fn a_review_is_submitted_with_its_comments_at_their_lines() {
    let mock = with_request();
    mock.forge.post_review(1, &review(&[3], "Wrong")).unwrap();
    let reviews = mock.forge.reviews(1).unwrap();
    assert_eq!(reviews.len(), 1);
    assert_eq!(reviews[0].author, mock.forge.account().unwrap());
    assert_eq!(reviews[0].commit, Some(commit(1)));
    assert_eq!(reviews[0].body, "Summary");
    let expected = json!({ "path": "a.rs", "line": 3, "side": "RIGHT", "body": "Wrong" });
    for (field, value) in expected.as_object().unwrap() {
        assert_eq!(mock.state().line_comments[0][field], *value);
    }
}

#[test]
fn one_line_outside_the_diff_moves_all_comments_to_the_body() {
    let mock = with_request();
    mock.forge.post_review(1, &review(&[3, 99], "No")).unwrap();
    let reviews = mock.forge.reviews(1).unwrap();
    assert_eq!(reviews.len(), 1);
    let expected = "Summary\n\n`a.rs`, line 3:\n\nNo\n\n`a.rs`, line 99:\n\nNo";
    assert_eq!(reviews[0].body, expected);
}

#[test]
fn comments_that_do_not_fit_into_the_body_are_counted() {
    let mock = with_request();
    let long = review(&[99; 5], &"x".repeat(20_000));
    mock.forge.post_review(1, &long).unwrap();
    let body = &mock.forge.reviews(1).unwrap()[0].body;
    assert_eq!(body.matches("line 99").count(), 3);
    assert!(body.ends_with("did not fit here: 2."));
}

#[test]
fn a_review_that_may_have_arrived_is_not_sent_again() {
    let mock = with_request();
    mock.reply_once("pulls/create-review", Reply::failure(502, "Bad Gateway"));
    let result = mock.forge.post_review(1, &review(&[3], "Wrong"));
    assert!(matches!(result, Err(Error::Server { .. })), "{result:?}");
    assert_eq!(mock.take_calls(), [("pulls/create-review", 502)]);
}

#[test]
fn a_draft_review_is_skipped_and_one_that_lost_its_user_and_commit_is_not() {
    let mock = with_request();
    let reviews = vec![
        json!({ "id": 1, "state": "PENDING" }),
        json!({ "id": 2, "state": "APPROVED", "user": null, "commit_id": null }),
    ];
    mock.state().reviews.insert(1, reviews);
    let reviews = mock.forge.reviews(1).unwrap();
    assert_eq!(reviews.len(), 1);
    assert_eq!(reviews[0].id, 2);
    assert_eq!(reviews[0].commit, None);
}

#[test]
fn comments_are_read_in_order_and_an_edit_shows() {
    let mock = with_request();
    mock.forge.post_comment(1, "First").unwrap();
    mock.forge.post_comment(1, "Second").unwrap();
    let later = json!("2026-09-02T00:00:00Z");
    mock.state().comments.get_mut(&1).unwrap()[1]["updated_at"] = later;
    let comments = mock.forge.comments(1).unwrap();
    assert_eq!(comments[0].author.login, "owner");
    let seen: Vec<_> = comments.iter().map(|c| (&*c.body, c.is_edited)).collect();
    assert_eq!(seen, [("First", false), ("Second", true)]);
}

#[test]
fn the_labelling_is_the_last_one_and_notices_a_later_force_push() {
    let mock = with_request();
    let record = |id: u64, kind: &str, label: Option<&str>| {
        let mut event = json!({
            "id": id,
            "event": kind,
            "actor": user(id, "bob"),
            "created_at": "2026-09-01T10:00:00Z",
        });
        if let Some(name) = label {
            event["label"] = json!({ "name": name });
        }
        mock.state().events.entry(1).or_default().push(event);
        mock.forge.labelling(1, "quorum").unwrap()
    };
    assert_eq!(record(1, "labeled", Some("bug")), None);
    assert!(record(2, "labeled", Some("quorum")).is_some());
    let pushed = record(3, "head_ref_force_pushed", None).unwrap();
    assert_eq!(pushed.is_pushed_since, Answer::Yes);
    assert_eq!(record(4, "unlabeled", Some("quorum")), None);
    record(5, "labeled", Some("Quorum"));
    let expected = Labelling {
        id: 5,
        account: Account {
            id: "5".into(),
            login: "bob".into(),
        },
        at: "2026-09-01T10:00:00Z".into(),
        is_pushed_since: Answer::Unknown,
    };
    assert_eq!(record(6, "unlabeled", Some("bug")), Some(expected));
}

#[test]
fn removing_a_label_succeeds_only_if_it_is_gone() {
    let mock = with_request();
    let labels: Value = json!([{ "name": "to do/now" }, { "name": "bug" }]);
    mock.state().edit(1)["labels"] = labels;
    mock.reply_once("issues/remove-label", Reply::failure(404, "Not Found"));
    let remove = || mock.forge.remove_label(1, "to do/now");
    assert_eq!(remove(), Err(Error::NotFound));
    assert_eq!(remove(), Ok(()));
    assert_eq!(remove(), Ok(()));
    assert_eq!(mock.forge.request(1).unwrap().labels, ["bug"]);
}

/// As in github-mirror 57.
#[test]
fn a_comment_after_a_full_page_is_read() {
    let mock = with_request();
    mock.forge.post_comment(1, "Text").unwrap();
    let page = vec![mock.state().comments[&1][0].clone(); 100];
    mock.state().comments.insert(1, page);
    assert_eq!(mock.forge.comments(1).unwrap().len(), 100);
    mock.forge.post_comment(1, "One more").unwrap();
    assert_eq!(mock.forge.comments(1).unwrap().len(), 101);

    mock.take_calls();
    assert_eq!(mock.forge.comments(1).unwrap().len(), 101);
    assert_eq!(mock.take_calls(), [("issues/list-comments", 304); 2]);
}

#[test]
fn a_label_is_removed_in_a_repository_that_has_moved() {
    let mock = with_request();
    mock.state().edit(1)["labels"] = json!([{ "name": "quorum" }]);
    // The mock has only one name for its repository.
    let location = "/api/v3/repos/acme/app/issues/1/labels/quorum";
    let moved = Reply::failure(301, "Moved Permanently").header("location", location);
    mock.reply_once("issues/remove-label", moved);
    assert_eq!(mock.forge.remove_label(1, "quorum"), Ok(()));
    assert!(mock.forge.request(1).unwrap().labels.is_empty());
}
