//! Many requests at once, crashes, and a forge that is away.

use std::collections::BTreeSet;
use std::time::Duration;

use git_quorum_forge::CheckState;
use testutils::fixtures::requests::host::Host;
use testutils::fixtures::requests::hosted::Hosted;
use testutils::fixtures::requests::posts::{EXPECT_CI, SUMMARY};
use testutils::rng::cases;

const AUTO_MERGE: &str = "--auto-merge=bot/*";

/// Opens a request. Of each six, one has a bug and one fails CI. Returns its number, its head, and
/// whether it should be merged.
fn open_one(hosted: &Hosted, index: u64) -> (u64, String, bool) {
    let text = if index % 6 == 1 { "bug\n" } else { "fine\n" };
    let (number, head) = hosted.request(&format!("bot/{index}"), &format!("file-{index}"), text);
    hosted.ci(&head, if index % 6 == 4 { "failure" } else { "success" });
    (number, head, index % 3 != 1)
}

/// Waits until each request is merged or red, and asserts that nothing was posted or merged twice.
fn assert_settled(hosted: &Hosted, requests: &[(u64, String, bool)]) {
    for (number, head, is_good) in requests {
        if *is_good {
            hosted.wait_for_merge(*number);
        } else {
            hosted.wait_for_status(head, CheckState::Failure);
        }
    }
    let auditor = hosted.wait_until_verified();
    let good = requests.iter().filter(|(.., is_good)| *is_good).count();
    assert_eq!(auditor.second_results(), vec!["backed"; good]);
    for (number, head, is_good) in requests {
        assert_eq!(hosted.is_open(*number), !is_good, "#{number}");
        for marker in [SUMMARY, "<!-- git-quorum thread"] {
            let posts = hosted.posts_with(*number, marker);
            assert!(posts.len() <= 1, "#{number}: {posts:?}");
        }
        let statuses = hosted.posted_statuses(head);
        let different = BTreeSet::from_iter(&statuses).len();
        assert_eq!(different, statuses.len(), "#{number}: {statuses:?}");
    }
    assert_eq!(auditor.run(&["faults"]).code, 0);
}

/// `GIT_QUORUM_REQUESTS` sets the number of requests.
#[test]
#[cfg_attr(
    not(all(has_gitea, has_second_verifier)),
    ignore = "needs gitea and Python with PyNaCl"
)]
fn of_many_requests_at_once_exactly_the_good_ones_are_merged() {
    let hosted = Hosted::on(Host::SharedGitea, &[EXPECT_CI, AUTO_MERGE]);
    hosted.solo.app.ok(&["stop"]);
    let count = cases("GIT_QUORUM_REQUESTS", 6);
    let requests = Vec::from_iter((0..count).map(|index| open_one(&hosted, index)));
    hosted.solo.start(&[]);
    assert_settled(&hosted, &requests);
}

/// `GIT_QUORUM_KILLS` sets the number of kills.
#[test]
#[cfg_attr(
    not(all(has_gitea, has_second_verifier)),
    ignore = "needs gitea and Python with PyNaCl"
)]
fn after_many_kills_no_request_is_lost_and_nothing_happens_twice() {
    let hosted = Hosted::on(Host::SharedGitea, &[EXPECT_CI, AUTO_MERGE]);
    let mut requests = Vec::new();
    for kill in 0..cases("GIT_QUORUM_KILLS", 6) {
        if kill % 3 == 0 {
            requests.push(open_one(&hosted, kill / 3));
        }
        // Spreads the kills over the seconds in which a request is proposed, cleared and merged.
        std::thread::sleep(Duration::from_millis((kill + 1) * 1397 % 4000));
        hosted.solo.kill();
        hosted.solo.app.ok(&["start"]);
    }
    assert_settled(&hosted, &requests);
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_branch_that_must_be_up_to_date_is_updated_before_each_merge() {
    let hosted = Hosted::on(Host::SharedGitea, &[AUTO_MERGE]);
    hosted.project.require_up_to_date("main");
    let requests = ["one", "two"].map(|it| hosted.request(&format!("bot/{it}"), it, "fine\n").0);
    hosted
        .solo
        .wait(|| requests.iter().all(|it| hosted.is_merged(*it)));
    hosted.wait_until_verified();
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn what_happens_while_the_panel_is_off_or_its_token_is_dead_is_recorded_afterwards() {
    let mut hosted = Hosted::on(Host::own_gitea(), &[EXPECT_CI]);
    let (first, _) = hosted.cleared("first", "one");
    let (second, _) = hosted.cleared("second", "two");
    let (third, _) = hosted.cleared("third", "three");
    hosted.solo.app.ok(&["stop"]);
    hosted.project.merge(&hosted.bob, first, "rebase");
    hosted.project.merge(&hosted.bob, second, "merge");
    hosted.solo.start(&[]);
    let auditor = hosted.wait_until_verified();

    hosted.host.gitea_mut().stop();
    hosted.wait_for_event("cannot reach the forge");
    hosted.host.gitea_mut().restart();

    let dead = std::fs::read_to_string(hosted.solo.world.path("token")).unwrap();
    hosted.host.gitea().revoke("ann", dead.trim());
    hosted.wait_for_event("git quorum start --token-file");
    hosted.project.merge(&hosted.bob, third, "squash");
    let new = hosted.write_token(&["write:repository", "write:issue", "read:user"]);
    hosted.solo.start(&["--token-file=../token"]);
    auditor.wait_for(|run| run.out.contains("all 3 changes"));

    for token in [dead.trim(), &new] {
        let search = format!("grep -rlF --exclude=git-quorum --exclude='*token' {token} ../home");
        assert_eq!(hosted.solo.sh(&search).out, "");
    }
}
