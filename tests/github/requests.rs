//! Reading, polling, opening and closing requests.

use git_quorum_forge::{Account, Answer, Cursor, Error, NewRequest, Request, RequestState};
use serde_json::{Value, json};

use crate::mock::{Mock, commit};

fn numbers(requests: &[Request]) -> Vec<u64> {
    requests.iter().map(|request| request.number).collect()
}

fn with_open_requests(count: usize) -> Mock {
    let mock = Mock::start();
    for number in 1..=count {
        mock.state().open(&format!("topic-{number}"));
    }
    mock.state().clock += 60;
    mock
}

#[test]
fn a_request_has_every_field() {
    let mock = with_open_requests(1);
    {
        let mut state = mock.state();
        let pull = state.edit(1);
        pull["body"] = json!("Why");
        pull["draft"] = json!(true);
        pull["labels"] = json!([{ "name": "quorum" }]);
        pull["mergeable_state"] = json!("behind");
    }
    let expected = Request {
        number: 1,
        url: format!("{}/acme/app/pull/1", mock.state().site),
        title: "A change".into(),
        body: "Why".into(),
        author: Account {
            id: "2".into(),
            login: "ann".into(),
        },
        state: RequestState::Open,
        is_draft: true,
        target: "main".into(),
        branch: "topic-1".into(),
        head: commit(1),
        is_fork: false,
        labels: vec!["quorum".into()],
        updated: "2026-09-01T00:01:02Z".into(),
        is_behind: Answer::Yes,
        has_conflict: Answer::No,
    };
    assert_eq!(mock.forge.request(1), Ok(expected.clone()));
    let listed = Request {
        is_behind: Answer::Unknown,
        has_conflict: Answer::Unknown,
        ..expected
    };
    assert_eq!(mock.forge.open_requests(), Ok(vec![listed]));
    assert_eq!(mock.forge.request(2), Err(Error::NotFound));
}

#[test]
fn the_trial_merge_of_a_closed_request_is_no_merge() {
    let mock = with_open_requests(2);
    mock.forge.close_request(1).unwrap();
    mock.state().merge(2);
    assert_eq!(mock.state().pulls[0]["merge_commit_sha"], commit(0x7e57));
    assert_eq!(mock.forge.request(1).unwrap().state, RequestState::Closed);
    let commit = commit(1002);
    let merged = RequestState::Merged { commit };
    assert_eq!(mock.forge.request(2).unwrap().state, merged);
}

#[test]
fn a_deleted_fork_is_a_fork_and_a_deleted_user_may_not_write() {
    let mock = with_open_requests(3);
    mock.state().edit(1)["head"]["repo"] = json!({ "id": 2 });
    mock.state().edit(2)["head"]["repo"] = Value::Null;
    mock.state().edit(2)["user"] = Value::Null;
    let requests = mock.forge.open_requests().unwrap();
    let forks: Vec<bool> = requests.iter().map(|request| request.is_fork).collect();
    assert_eq!(forks, [true, true, false]);
    assert_eq!(requests[1].author.login, "ghost");
    assert_eq!(mock.forge.may_write(&requests[1].author), Ok(Answer::No));
}

#[test]
fn a_poll_of_250_unchanged_requests_is_one_conditional_call() {
    let mock = with_open_requests(250);
    let cursor = mock.forge.changed_requests(&Cursor::default()).unwrap();
    assert_eq!(mock.forge.open_requests().unwrap().len(), 250);
    mock.take_calls();
    let before = mock.forge.calls();

    mock.state().clock += 30;
    let changes = mock.forge.changed_requests(&cursor.cursor).unwrap();
    assert_eq!(changes.requests, []);
    assert_eq!(mock.take_calls(), [("pulls/list", 304)]);
    assert_eq!(mock.forge.calls(), before + 1);

    mock.state().edit(7)["head"]["sha"] = json!(commit(777));
    let changes = mock.forge.changed_requests(&changes.cursor).unwrap();
    assert_eq!(numbers(&changes.requests), [7]);
    assert_eq!(changes.requests[0].head, commit(777));
    assert_eq!(mock.take_calls(), [("pulls/list", 200)]);
}

#[test]
fn a_poll_reports_closed_requests_beyond_the_first_page() {
    let mock = with_open_requests(50);
    let start = mock.forge.changed_requests(&Cursor::default()).unwrap();
    for number in 1..=40 {
        mock.state().merge(number);
    }
    let changes = mock.forge.changed_requests(&start.cursor).unwrap();
    assert_eq!(numbers(&changes.requests), Vec::from_iter((1..=40).rev()));
}

#[test]
fn a_merged_request_without_a_commit_does_not_stop_the_poll() {
    let mock = with_open_requests(2);
    mock.state().merge(1)["merge_commit_sha"] = Value::Null;
    let changes = mock.forge.changed_requests(&Cursor::default()).unwrap();
    assert_eq!(numbers(&changes.requests), [2]);
    let alone = mock.forge.request(1);
    assert!(matches!(alone, Err(Error::Malformed { .. })), "{alone:?}");
}

#[test]
fn a_request_that_closes_between_two_pages_hides_no_other() {
    let mock = with_open_requests(101);
    mock.after("pulls/list", |state| {
        state.merge(1);
    });
    assert!(numbers(&mock.forge.open_requests().unwrap()).contains(&101));
}

#[test]
fn an_opened_request_is_found_again_by_its_branch() {
    let mock = Mock::start();
    let branch = "quorum/a&b+é";
    mock.state().open(branch)["head"]["repo"] = json!({ "id": 2 });
    mock.forge.close_request(1).unwrap();
    assert_eq!(mock.forge.request_from(branch), Ok(None));

    let new = NewRequest {
        title: "Title".into(),
        body: "Body".into(),
        branch: branch.into(),
        target: "stable".into(),
    };
    let opened = mock.forge.open_request(&new).unwrap();
    let texts = [opened.title, opened.body, opened.branch, opened.target];
    assert_eq!(texts, ["Title", "Body", branch, "stable"]);
    let again = mock.forge.open_request(&new).unwrap_err().to_string();
    assert!(again.contains("already exists"), "{again}");

    mock.forge.close_request(2).unwrap();
    mock.forge.open_request(&new).unwrap();
    assert_eq!(mock.forge.request_from(branch).unwrap().unwrap().number, 2);
}

#[test]
fn a_request_is_found_by_its_branch_after_the_owner_was_renamed() {
    let mock = Mock::start();
    mock.state().repository["owner"]["login"] = json!("renamed");
    mock.state().open("topic")["head"]["label"] = json!("renamed:topic");
    let found = mock.forge.request_from("topic").unwrap();
    assert_eq!(found.map(|request| request.number), Some(1));
}

#[test]
fn merged_requests_are_ordered_by_their_merge() {
    let mock = with_open_requests(6);
    for number in [3, 1, 2, 4] {
        mock.state().merge(number);
    }
    mock.state().edit(4)["base"]["ref"] = json!("stable");
    mock.state().edit(3);
    mock.forge.close_request(5).unwrap();
    let merged = mock.forge.merged_requests("main", 2).unwrap();
    assert_eq!(numbers(&merged), [2, 1]);
    assert_eq!(mock.forge.merged_requests("main", 9).unwrap().len(), 3);
}

#[test]
fn old_requests_add_no_call_to_a_search_for_a_branch_or_for_merges() {
    let mock = with_open_requests(101);
    for number in 1..=101 {
        mock.state().merge(number);
    }
    let found = mock.forge.request_from("topic-101").unwrap();
    assert_eq!(found.unwrap().number, 101);
    assert_eq!(mock.forge.calls(), 2);
    assert_eq!(mock.forge.merged_requests("main", 30).unwrap().len(), 30);
    assert_eq!(mock.forge.calls(), 3);
}
