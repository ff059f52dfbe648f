//! Reviews that would be wasted, because their change conflicts with an approved one.

use std::time::{Duration, Instant};

use serde_json::Value;
use testutils::fixtures::inbox::look;
use testutils::world::{Seat, Team, id};

use super::{FOUR, last_line};

/// Proposes another text for the file `shared`.
fn rival(seat: &Seat, title: &str) -> String {
    seat.git(&["checkout", "-q", "--detach", "origin/main"]);
    seat.commit("shared", title);
    id(&seat.ok(&["propose", "-m", title]))
}

/// Returns the titles of the changes that an answer asks to review.
fn reviews(answer: &Value) -> Vec<&str> {
    let tasks = answer["tasks"]["shown"].as_array().unwrap().iter();
    let reviews = tasks.filter(|it| it["kind"] == "review");
    reviews.map(|it| it["title"].as_str().unwrap()).collect()
}

#[test]
fn a_review_behind_an_approved_change_comes_last_and_waits_for_ten_round_timeouts() {
    // Nobody runs the check, so the approved change never lands.
    let team = Team::with_options(&FOUR, &["--check", "true"]);
    let [alice, bob, carol, dave] = &team.seats[..] else {
        panic!()
    };
    let ahead = rival(alice, "ahead");
    let behind = rival(bob, "behind");
    bob.propose("other");
    dave.git(&["config", "quorum.patience", "600"]);
    assert_eq!(reviews(&look(dave)).len(), 3);

    bob.approve(&ahead);
    carol.approve(&ahead);
    assert_eq!(reviews(&look(dave)), ["other"]);
    let listed = dave.ok(&["next", "--all"]);
    let last = listed["tasks"]["shown"].as_array().unwrap().last().unwrap();
    assert_eq!(last["proposal"], behind);
    assert!(
        last["reason"].as_str().unwrap().contains(&ahead[..12]),
        "{last}"
    );

    // The time counts from the first wait, and not from each one.
    dave.git(&["config", "quorum.patience", "1ms"]);
    assert_eq!(reviews(&look(dave)), ["other", "behind"]);

    // A wait ends when the time is over, although nothing happens in the ledger.
    alice.git(&["config", "quorum.patience", "300ms"]);
    let start = Instant::now();
    let mut answer = look(alice);
    while !reviews(&answer).contains(&"behind") {
        let seen = answer["seen"].as_str().unwrap();
        answer = alice.ok(&["next", "--wait", "--timeout=300", "--since", seen]);
    }
    let waited = start.elapsed();
    assert!((Duration::from_secs(3)..Duration::from_secs(300)).contains(&waited));
}

#[test]
fn a_verdict_does_not_lead_to_a_review_that_is_held_back() {
    let team = Team::with_seats(&FOUR, 3);
    let [alice, bob, carol] = &team.seats[..] else {
        panic!()
    };
    let ahead = rival(alice, "ahead");
    rival(bob, "behind");
    bob.approve(&ahead);
    let approved = carol.run(&["approve", &ahead]).out;
    assert_eq!(last_line(&approved), "next: git quorum next --wait");
}

#[test]
fn a_queued_change_names_the_change_ahead_that_it_conflicts_with() {
    let team = Team::with_options(&FOUR, &["--check", "true"]);
    team.patience("600");
    let [alice, bob, carol, dave] = &team.seats[..] else {
        panic!()
    };
    // Dave then stays away, or he would renew his change at once.
    let behind = rival(dave, "behind");
    let first = alice.propose("first");
    for seat in [bob, carol] {
        seat.approve(&first);
        seat.ok(&["check", &first, "--name", "tests"]);
    }
    for seat in [alice, bob, carol, alice, bob, carol] {
        seat.sync();
    }
    alice.ok(&["land"]);
    alice.git(&["fetch", "-q", "origin"]);
    let ahead = rival(alice, "ahead");
    for change in [&ahead, &behind] {
        bob.approve(change);
        carol.approve(change);
    }
    let status = carol.run(&["status"]).out;
    let conflict = format!("conflicts with {}", &ahead[..12]);
    for words in [conflict.as_str(), "the watcher of bob, carol or dave"] {
        assert!(status.contains(words), "{status}");
    }
}
