//! Posts, threads, pushes and accounts.

use git_quorum_forge::{Account, Error, LineComment, NewReview, PostKind, ReviewState};
use serde_json::{Value, json};

use crate::mock::{Mock, Reply, commit, user};

/// Returns a mock whose request has a comment, and a review with only comments at lines.
fn with_posts(lines: usize) -> Mock {
    let mock = Mock::start();
    mock.state().open("topic");
    mock.forge.post_comment(1, "Plain").unwrap();
    let comment = LineComment {
        path: "a.rs".into(),
        line: 1,
        body: "Here".into(),
    };
    let review = NewReview {
        commit: commit(1),
        body: String::new(),
        comments: vec![comment; lines],
    };
    mock.forge.post_review(1, &review).unwrap();
    mock
}

fn graphql_failure(kind: &str) -> Reply {
    let errors = json!([{ "type": kind, "message": "No" }]);
    Reply::new(200, json!({ "data": null, "errors": errors }))
}

#[test]
fn posts_have_their_kinds_and_a_draft_is_none() {
    let mock = with_posts(1);
    let kinds = |state: &str| {
        mock.state().reviews.get_mut(&1).unwrap()[0]["state"] = json!(state);
        Vec::from_iter(mock.forge.posts(1).unwrap().into_iter().map(|it| it.kind))
    };
    for (word, state) in [
        ("COMMENTED", ReviewState::Commented),
        ("APPROVED", ReviewState::Approved),
        ("CHANGES_REQUESTED", ReviewState::ChangesRequested),
        ("DISMISSED", ReviewState::Dismissed),
    ] {
        let review = PostKind::Review {
            state,
            commit: Some(commit(1)),
        };
        assert_eq!(kinds(word), [PostKind::Comment, review, PostKind::AtLine]);
    }
    let other = json!({ "id": 99, "state": "APPROVED" });
    mock.state().reviews.get_mut(&1).unwrap().push(other);
    assert_eq!(kinds("PENDING").len(), 2);
}

#[test]
fn a_thousand_comments_take_a_call_for_each_hundred() {
    let mock = with_posts(1);
    let comment = mock.state().comments[&1][0].clone();
    mock.state().comments.insert(1, vec![comment; 1000]);
    mock.take_calls();
    assert_eq!(mock.forge.posts(1).unwrap().len(), 1002);
    assert_eq!(mock.take_calls().len(), 12);
}

#[test]
fn graphql_knows_of_edits_and_the_times_are_the_fallback() {
    let mock = with_posts(1);
    let posts = mock.forge.posts(1).unwrap();
    for index in [0, 2] {
        assert_eq!(mock.forge.is_edited(1, &posts[index]), Ok(false));
        mock.forge.edit_post(&posts[index], "New").unwrap();
        assert_eq!(mock.forge.is_edited(1, &posts[index]), Ok(true));
        assert_eq!(mock.forge.posts(1).unwrap()[index].body, "New");
    }
    mock.reply_once("graphql", Reply::failure(404, "Not Found"));
    assert_eq!(mock.forge.is_edited(1, &posts[0]), Ok(false));
    let edited = mock.forge.posts(1).unwrap().remove(0);
    mock.reply_once("graphql", graphql_failure("FORBIDDEN"));
    assert_eq!(mock.forge.is_edited(1, &edited), Ok(true));
    for kind in ["NOT_FOUND", "RATE_LIMITED", ""] {
        mock.reply_once("graphql", graphql_failure(kind));
        assert!(mock.forge.is_edited(1, &posts[0]).is_err());
    }
}

#[test]
fn a_thread_on_the_second_page_is_resolved_and_opened_again() {
    let mock = with_posts(101);
    let last = || mock.forge.threads(1).unwrap().unwrap().remove(100);
    assert_eq!(last().first_post, mock.forge.posts(1).unwrap()[102].id);
    let id = last().id;
    for is_resolved in [true, false] {
        mock.forge.resolve_thread(&id, is_resolved).unwrap();
        assert_eq!(last().is_resolved, is_resolved);
    }
    mock.reply_once("graphql", graphql_failure("FORBIDDEN"));
    let refusal = mock.forge.resolve_thread(&id, true);
    assert!(matches!(refusal, Err(Error::Forbidden { .. })));
    mock.reply_once("graphql", Reply::failure(404, "Not Found"));
    assert_eq!(mock.forge.threads(1), Ok(None));
}

#[test]
fn pushes_begin_at_the_last_creation_and_show_each_hole() {
    let mock = with_posts(1);
    let mut request = mock.forge.request(1).unwrap();
    let record = |kind: &str, before, after, actor: Value| {
        mock.state().activities.push(json!({
            "ref": "refs/heads/topic",
            "activity_type": kind,
            "before": commit(before),
            "after": commit(after),
            "actor": actor,
            "timestamp": "2026-09-01T00:00:00Z",
        }));
        let pushes = mock.forge.pushes(&request).unwrap().into_iter();
        Vec::from_iter(pushes.map(|it| it.by.map_or("?".into(), |by| by.login))).join(" ")
    };
    assert_eq!(record("push", 1, 2, user(3, "bob")), "? bob");
    assert_eq!(record("branch_deletion", 2, 0, user(2, "ann")), "? bob");
    assert_eq!(record("branch_creation", 0, 3, user(2, "ann")), "ann");
    assert_eq!(record("force_push", 3, 4, Value::Null), "ann ?");
    assert_eq!(record("pr_merge", 5, 6, user(3, "bob")), "ann ? ? bob");

    mock.reply_once("repos/list-activities", Reply::failure(403, "No"));
    assert_eq!(mock.forge.pushes(&request), Ok(Vec::new()));
    request.is_fork = true;
    assert_eq!(mock.forge.pushes(&request), Ok(Vec::new()));
}

#[test]
fn people_are_told_from_bots_organizations_and_the_ghost() {
    let mock = with_posts(1);
    mock.state().accounts = vec![
        json!({ "id": 2, "login": "Ann", "type": "User" }),
        json!({ "id": 3, "login": "agent[bot]", "type": "Bot" }),
        json!({ "id": 9, "login": "acme", "type": "Organization" }),
        json!({ "id": 10137, "login": "ghost", "type": "User" }),
    ];
    let ann = mock.forge.account_named("aNN").unwrap();
    assert_eq!(mock.forge.is_bot(&ann), Ok(false));
    for login in ["acme", "Ghost", "nobody"] {
        assert_eq!(mock.forge.account_named(login), Err(Error::NotFound));
    }
    for (id, login) in [("3", "Agent"), ("4", "Copilot"), ("5", "renovate[bot]")] {
        let account = Account {
            id: id.into(),
            login: login.into(),
        };
        assert_eq!(mock.forge.is_bot(&account), Ok(true));
    }
    assert_eq!(mock.forge.merge_event(1).unwrap().by, None);
    mock.state().merge(1)["merged_by"] = user(2, "Ann");
    assert_eq!(mock.forge.merge_event(1).unwrap().by, Some(ann));
}

#[test]
fn a_spent_budget_of_graphql_pauses_no_other_call() {
    let mock = with_posts(1);
    let spent = graphql_failure("RATE_LIMIT").header("x-ratelimit-remaining", 0);
    mock.reply_once("graphql", spent);
    for _ in 0..2 {
        assert!(!mock.forge.threads(1).unwrap_err().stops_all_calls());
        assert!(mock.forge.posts(1).is_ok());
    }
}

#[test]
fn the_present_login_follows_the_id() {
    let mock = Mock::start();
    mock.state().accounts = vec![user(5, "trixie"), user(6, "bea")];
    for (id, login) in [("5", Some("trixie")), ("7", None)] {
        let stored = Account {
            id: id.into(),
            login: "bea".into(),
        };
        assert_eq!(mock.forge.present_login(&stored).unwrap().as_deref(), login);
    }
}
