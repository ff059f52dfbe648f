//! What a real Gitea does not do on demand: failures, finished runs, and very long lists.

use std::sync::{Arc, Mutex};

use serde_json::{Value, json};

use crate::mock::{Mock, reply};
use crate::*;

const HEAD: &str = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";
const MERGE: &str = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb";

fn adapter(mock: &Mock) -> Box<dyn Forge> {
    let address = Address::parse(&format!("{}/ann/app", mock.url()), Kind::Gitea).unwrap();
    connect(&address, Token::new("s3cret").unwrap()).unwrap()
}

fn pull(number: u64, second: u64) -> Value {
    json!({
        "number": number, "html_url": "", "title": "", "body": "", "user": null, "labels": null,
        "state": "open", "merged": false, "mergeable": true, "merge_base": MERGE,
        "base": {"label": "main", "sha": MERGE, "repo_id": 1},
        "head": {"label": "topic", "sha": HEAD, "repo_id": 1},
        "updated_at": format!("2026-01-01T01:00:{second:02}+01:00"),
    })
}

/// Answers every merge with status 500, and merges all the same if `does_merge`.
fn failing_merges(does_merge: bool) -> Mock {
    let mut request = pull(1, 0);
    Mock::start(move |call| {
        if call.method == "POST" {
            request["merged"] = json!(does_merge);
            request["merge_commit_sha"] = json!(MERGE);
            reply(500, &[], "")
        } else if call.path.ends_with("/pulls/1") {
            reply(200, &[], &request)
        } else {
            reply(404, &[], "")
        }
    })
}

fn posts(mock: &Mock) -> Vec<Value> {
    let calls = mock
        .calls()
        .into_iter()
        .filter(|call| call.method == "POST");
    calls
        .map(|call| serde_json::from_str(&call.body).unwrap())
        .collect()
}

#[test]
fn a_merge_that_happened_despite_status_500_is_not_repeated() {
    let mock = failing_merges(true);
    let forge = adapter(&mock);
    for _ in 0..2 {
        let commit = MERGE.to_owned();
        assert_eq!(
            forge.merge(1, HEAD, MergeMethod::Squash),
            Ok(MergeOutcome::Merged { commit })
        );
    }
    assert_eq!(
        posts(&mock),
        [json!({"Do": "squash", "head_commit_id": HEAD})]
    );
}

#[test]
fn a_merge_that_failed_with_status_500_is_an_error() {
    let mock = failing_merges(false);
    let result = adapter(&mock).merge(1, HEAD, MergeMethod::Squash);
    assert!(matches!(result, Err(Error::Server { status: 500, .. })));
    assert_eq!(posts(&mock).len(), 1);
}

#[test]
fn arguments_that_would_change_the_call_are_refused_before_it() {
    let mock = Mock::always(reply(200, &[], "[]"));
    let forge = adapter(&mock);
    assert!(matches!(
        forge.merge(1, "", MergeMethod::Merge),
        Err(Error::Invalid { .. })
    ));
    assert!(matches!(forge.statuses("main"), Err(Error::Invalid { .. })));
    assert!(matches!(
        forge.delete_branch("../hooks/1"),
        Err(Error::Invalid { .. })
    ));
    assert!(mock.calls().is_empty());
    forge.delete_branch("a/b#1?%2F").unwrap();
    assert!(mock.calls()[0].path.ends_with("/branches/a/b%231%3F%252F"));
}

#[test]
fn a_head_that_is_no_commit_id_is_refused() {
    let mut request = pull(1, 0);
    request["head"]["sha"] = json!("--upload-pack=x");
    let mock = Mock::always(reply(200, &[], request));
    assert!(matches!(
        adapter(&mock).request(1),
        Err(Error::Malformed { .. })
    ));
}

#[test]
fn a_request_without_commits_does_not_hide_the_others() {
    let mut broken = pull(1, 0);
    broken["head"]["sha"] = json!("");
    let list = json!([broken, null, pull(3, 0)]);
    let mock = Mock::always(reply(200, &["x-total-count: 3"], list));
    let open = adapter(&mock).open_requests().unwrap();
    assert_eq!((open.len(), open[0].number), (1, 3));
}

#[test]
fn an_unreadable_head_of_a_merged_request_hides_no_other_and_is_not_guessed() {
    let list = json!([2, 1].map(|number| {
        let mut merged = pull(number, 0);
        merged["merged"] = json!(true);
        merged["merge_commit_sha"] = json!(MERGE);
        merged
    }));
    let mock = Mock::start(move |call| match call.path.split_once("/git/") {
        Some((_, "refs/pull/2/head")) => reply(500, &[], ""),
        Some((_, name)) => reply(200, &[], json!([{"ref": name, "object": {"sha": MERGE}}])),
        None => reply(200, &["x-total-count: 2"], &list),
    });
    let forge = adapter(&mock);
    let mut unread = Vec::new();
    let changes = forge.readable_changes(&Cursor::default(), &mut unread);
    let merges = forge.readable_merges("main", 30, &mut unread);
    for requests in [changes.unwrap().requests, merges.unwrap()] {
        let found = Vec::from_iter(requests.iter().map(|it| (it.number, it.head.as_str())));
        assert_eq!(found, [(1, MERGE)]);
    }
    assert_eq!(unread, [2, 2]);
    assert!(forge.changed_requests(&Cursor::default()).is_err());
    assert!(forge.merged_requests("main", 30).is_err());
}

/// The second in which each request changed, and the forge's clock.
struct Times {
    changed: Vec<u64>,
    now: u64,
}

/// Lists requests in pages of 20, with the newest change first.
fn listing(times: &Arc<Mutex<Times>>) -> Mock {
    let times = Arc::clone(times);
    Mock::start(move |call| {
        let times = times.lock().unwrap();
        let mut order: Vec<(u64, u64)> = times.changed.iter().copied().zip(1..).collect();
        order.sort_by(|a, b| b.cmp(a));
        let page: usize = call.path.rsplit('=').next().unwrap().parse().unwrap();
        let on_page = order.iter().skip((page - 1) * 20).take(20);
        let items: Value = on_page
            .map(|(second, number)| pull(*number, *second))
            .collect();
        let date = format!("date: Thu, 01 Jan 2026 00:00:{:02} GMT", times.now);
        reply(
            200,
            &[&date, &format!("x-total-count: {}", order.len())],
            items,
        )
    })
}

#[test]
fn a_poll_of_250_requests_misses_no_change_of_the_same_second_and_then_takes_one_call() {
    let changed = vec![10; 250];
    let times = Arc::new(Mutex::new(Times { changed, now: 10 }));
    let mock = listing(&times);
    let forge = adapter(&mock);
    let mut cursor = Cursor::default();
    let mut poll = || {
        let before = forge.calls();
        let changes = forge.changed_requests(&cursor).unwrap();
        cursor = changes.cursor;
        (changes.requests.len(), forge.calls() - before)
    };
    assert_eq!(poll(), (20, 1));
    // Any request may have changed again in second 10, and would then have kept its position.
    times.lock().unwrap().now = 20;
    assert_eq!(poll(), (250, 13));
    assert_eq!(poll(), (0, 1));

    times.lock().unwrap().changed[..25].fill(20);
    times.lock().unwrap().now = 30;
    assert_eq!(poll(), (25, 2));
    assert_eq!(poll(), (0, 1));
}

#[test]
fn finished_runs_and_the_log_of_the_failed_job_are_read_from_all_pages() {
    let run = |id: u64, head: &str, conclusion: &str| {
        json!({
            "id": id, "path": "ci.yml@refs/heads/a/b", "head_sha": head, "event": "push",
            "status": "completed", "conclusion": conclusion, "html_url": "",
        })
    };
    let job = |id: u64, name: &str, conclusion: &str| json!({"total_count": 2, "jobs": [{"id": id, "name": name, "conclusion": conclusion}]});
    let mock = Mock::start(move |call| {
        let is_first = call.path.ends_with("page=1");
        let body = match call.path.split('?').next().unwrap().rsplit_once("/actions") {
            Some((_, "/runs")) if is_first => {
                let runs = [run(3, HEAD, "skipped"), run(2, MERGE, "success")];
                json!({"total_count": 3, "workflow_runs": runs})
            }
            Some((_, "/runs")) => {
                json!({"total_count": 3, "workflow_runs": [run(1, HEAD, "failure")]})
            }
            Some((_, "/runs/1/jobs")) if is_first => job(7, "lint", "success"),
            Some((_, "/runs/1/jobs")) => job(8, "test", "failure"),
            Some((_, "/jobs/8/logs")) => return reply(200, &[], "much output\n1 failed"),
            _ => return reply(404, &[], ""),
        };
        reply(200, &[], body)
    });
    let forge = adapter(&mock);
    let runs = forge.runs(HEAD).unwrap();
    let states: Vec<_> = runs.iter().map(|run| (run.id, run.state)).collect();
    assert_eq!(states, [(3, CheckState::Skipped), (1, CheckState::Failure)]);
    assert_eq!(runs[0].workflow, "ci.yml");
    let jobs = forge.jobs(&runs[1]).unwrap();
    assert_eq!(forge.job_log(&jobs[0], 8), Ok(None));
    assert_eq!(forge.job_log(&jobs[1], 8).unwrap().unwrap(), "1 failed");
}

/// Returns request `number` of a long history. Only request 3 is open, and requests 2, 3 and 19,999
/// target the branch `v/1`.
fn old_pull(number: u64) -> Value {
    let mut old = pull(number, 0);
    old["head"]["label"] = json!(format!("topic/{number}"));
    if number != 3 {
        old["state"] = json!("closed");
    }
    if matches!(number, 2 | 3 | 19_999) {
        old["base"]["label"] = json!("v/1");
    }
    old
}

/// Serves 20,000 requests, which is more than an adapter reads of any list.
fn long_history(request: fn(u64) -> Value) -> Mock {
    Mock::start(move |call| {
        let path = call.path.strip_prefix("/api/v1/repos/ann/app").unwrap();
        let last_number = || {
            path.rsplit(['/', '='])
                .next()
                .unwrap()
                .parse::<u64>()
                .unwrap()
        };
        match path {
            "" => reply(200, &[], json!({"html_url": "", "default_branch": "main"})),
            "/pulls/main/topic/1" | "/pulls/v%2F1/topic/2" => {
                reply(200, &[], request(last_number()))
            }
            "/pulls/main/topic/4" => reply(500, &[], ""),
            _ if path.contains("/topic/") => reply(404, &[], ""),
            _ if path.contains("state=open") => {
                reply(200, &["x-total-count: 1"], json!([request(3)]))
            }
            _ if path.contains("page=") => {
                let newest = 20_000 - (last_number() - 1) * 50;
                let page = Value::from_iter((0..50).map(|index| request(newest - index)));
                let date = "date: Thu, 01 Jan 2026 00:01:00 GMT";
                reply(200, &[date, "x-total-count: 20000"], page)
            }
            _ => reply(200, &[], request(last_number())),
        }
    })
}

#[test]
fn a_new_adapter_finds_a_branch_among_20_000_requests_in_eight_calls() {
    let mock = long_history(old_pull);
    for (branch, number) in [
        ("topic/new", None),
        ("topic/1", Some(1)),
        ("topic/3", Some(3)),
        ("topic/19999", Some(19_999)),
    ] {
        let forge = adapter(&mock);
        let search = || forge.request_from(branch).unwrap().map(|it| it.number);
        assert_eq!(search(), number);
        assert!(forge.calls() <= 8, "{}", forge.calls());
        assert_eq!(search(), number);
    }
}

#[test]
fn an_old_closed_request_is_found_by_its_target() {
    let mock = long_history(old_pull);
    let new = NewRequest {
        title: String::new(),
        body: String::new(),
        branch: "topic/2".to_owned(),
        target: "v/1".to_owned(),
    };
    let found = adapter(&mock).existing_request(&new).unwrap();
    assert_eq!(found.unwrap().number, 2);
}

#[test]
fn a_failed_search_does_not_report_that_a_branch_has_no_request() {
    let mock = long_history(old_pull);
    assert!(adapter(&mock).request_from("topic/4").is_err());
}

#[test]
fn old_requests_without_commits_lengthen_neither_a_poll_nor_the_search_for_merges() {
    let mock = long_history(|number| {
        let mut migrated = old_pull(number);
        migrated["head"]["sha"] = json!("");
        migrated
    });
    let forge = adapter(&mock);
    let cursor = forge.changed_requests(&Cursor::default()).unwrap().cursor;
    assert_eq!(forge.changed_requests(&cursor).unwrap().requests, []);
    assert_eq!(forge.calls(), 2);
    assert_eq!(forge.merged_requests("main", 30).unwrap(), []);
    assert_eq!(forge.calls(), 6);
}

/// Serves comment 7 at the age of some seconds. Its entry is missing from the first `misses` reads
/// of the feed.
fn late_feed(age: u64, mut misses: usize) -> Mock {
    let created = "2026-01-01T01:00:00+01:00";
    Mock::start(move |call| {
        let date = format!("date: Thu, 01 Jan 2026 00:00:{age:02} GMT");
        let body = if call.path.ends_with("/issues/comments/7") {
            json!({
                "id": 7, "user": null, "body": "Text", "html_url": "",
                "created_at": created, "updated_at": created,
            })
        } else if misses > 0 {
            misses -= 1;
            json!([])
        } else {
            json!([{
                "id": 1, "op_type": "comment_pull", "act_user": null, "ref_name": "",
                "comment_id": 7, "content": "1|Text", "created": created,
            }])
        };
        reply(200, &[&date], body)
    })
}

#[test]
fn a_comment_counts_as_edited_only_if_its_entry_in_the_feed_is_overdue() {
    let post = Post {
        id: 7,
        kind: PostKind::Comment,
        body: "Text".to_owned(),
        ..Post::default()
    };
    for (age, misses, is_edited) in [(0, 1, false), (9, usize::MAX, true), (30, 1, true)] {
        let mock = late_feed(age, misses);
        assert_eq!(adapter(&mock).is_edited(1, &post), Ok(is_edited), "{age}");
    }
}

#[test]
fn a_skipped_job_that_is_posted_as_a_success_counts_as_skipped() {
    let status = json!({
        "id": 1, "context": "ci / a (push)", "status": "success",
        "description": "Has been skipped", "target_url": "",
    });
    let mock = Mock::always(reply(200, &["x-total-count: 1"], json!([status])));
    let statuses = adapter(&mock).statuses(HEAD).unwrap();
    assert_eq!(statuses[0].state, CheckState::Skipped);
}
