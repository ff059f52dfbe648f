//! The loop of a reviewer: each output leads to the next task, and a wait tells what has landed.

use std::time::{Duration, Instant};

use serde_json::json;
use testutils::fixtures::inbox::{look, tasks};
use testutils::world::{Seat, Team, id};

use super::{FOUR, assert_in_order, last_line};

/// Runs the command that an output ends with.
fn follow(seat: &Seat, output: &str) -> String {
    seat.works(last_line(output).strip_prefix("next: ").unwrap())
}

#[test]
fn a_verdict_ends_with_the_next_task_and_then_with_a_wait_that_repeats_nothing() {
    let team = Team::with_seats(&FOUR, 3);
    let [alice, bob, carol] = &team.seats[..] else {
        panic!()
    };
    let own = bob.propose("own");
    carol.ok(&["comment", &own, "-m", "Nice."]);
    let one = alice.propose("one");
    let two = carol.propose("two");
    assert_eq!(
        tasks(&look(bob), "kind"),
        json!(["review", "review", "comment"])
    );

    let approved = bob.run(&["approve", &one, "-m", "Fine."]).out;
    assert_in_order(&approved, &["your next task: review \"two\" by carol"]);
    assert_in_order(&follow(bob, &approved), &["| +two", "next: judge it"]);
    let rejected = bob.run(&["reject", &two, "-m", "No."]).out;
    assert_in_order(
        last_line(&rejected),
        &["next: git quorum next --wait --since "],
    );
    let waited = follow(bob, &format!("{} --timeout 0", rejected.trim_end()));
    assert!(waited.starts_with("nothing new"), "{waited}");

    // The command alone would propose the rejected commit again, so the words come with it.
    let fix = carol.run(&["approve", &own]).out;
    assert!(!last_line(&fix).contains("quorum wait"), "{fix}");
    let fix = carol.run(&["reject", &one, "-m", "No."]).out;
    assert_in_order(
        &fix,
        &[
            "your next task: \"two\" has a rejection",
            "next: alice and dave can still approve it",
        ],
    );
}

#[test]
fn a_question_to_the_author_stays_in_the_loop_and_the_reply_brings_the_review_back() {
    let team = Team::with_seats(&FOUR, 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let one = alice.propose("one");
    let asked = bob.run(&["comment", &one, "-m", "Why?"]).out;
    let wait = format!("{} --timeout 0", asked.trim_end());
    assert!(follow(bob, &wait).starts_with("nothing new"));

    let replied = alice.run(&["comment", &one, "-m", "Because."]).out;
    assert_eq!(last_line(&replied), "next: git quorum next --wait");
    assert_in_order(&follow(bob, &wait), &["read a comment", "Because."]);
    let two = alice.propose("two");
    let approved = bob.run(&["approve", &two]).out;
    assert_in_order(&approved, &["your next task: review \"one\""]);
    assert_eq!(
        last_line(&bob.run(&["show", &two]).out),
        last_line(&approved)
    );
}

#[test]
fn a_wait_ends_with_the_last_change_of_its_member_and_names_each_landing_once() {
    let team = Team::new(&["alice", "bob"]);
    team.patience("50ms");
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let one = alice.propose("one");
    let woken = std::thread::scope(|scope| {
        let waiting = scope.spawn(|| alice.run(&["next", "--wait", "--timeout", "300"]));
        bob.approve(&one);
        while !waiting.is_finished() {
            look(bob);
        }
        waiting.join().unwrap()
    });
    let landed = format!("your change {} \"one\" has landed", &one[..12]);
    assert_in_order(&woken.out, &[&landed, "none of your changes is open"]);
    assert!(!woken.out.contains("idle"), "{woken:?}");

    let start = Instant::now();
    let idle = alice.run(&["next", "--wait", "--timeout", "1"]).out;
    assert!(start.elapsed() >= Duration::from_secs(1));
    assert_eq!(idle, "nothing due; the team was idle\n");

    let two = team.decide("two");
    assert_eq!(
        look(alice)["landed"],
        json!([{"change_id": two, "title": "two"}])
    );
    assert_eq!(look(alice)["landed"], json!([]));

    // The branch then contains the replaced version too.
    let old = alice.propose("three");
    alice.commit("more", "more");
    let new = id(&alice.ok(&["propose", "--replaces", &old]));
    bob.approve(&new);
    team.settle(&new);
    alice.ok(&["land"]);
    let landed = look(alice)["landed"].take();
    assert_eq!(landed, json!([{"change_id": new, "title": "three"}]));
}

#[test]
fn prime_promises_only_what_the_charter_gives() {
    let guide = |team: Team| team.seats[0].run(&["prime"]).out;
    let two = ["alice", "bob"];
    let plain = guide(Team::new(&two));
    assert_in_order(
        &plain,
        &["the team was idle", "unless they change the same file"],
    );
    assert!(!plain.contains("quorum check ID"), "{plain}");
    let lines = guide(Team::with_options(
        &two,
        &["--check", "true", "--lines", "**"],
    ));
    assert_in_order(&lines, &["adjacent lines", "quorum check ID"]);
    assert!(lines.len() < 2500, "{lines}");
    assert!(!guide(Team::without_carry_over(&two)).contains("keeps its ID"));
    assert!(!guide(Team::of_version_1(&two)).contains("quorum comment"));
}

#[test]
fn a_wait_between_the_decision_on_a_batch_and_its_landing_loses_no_news() {
    let team = Team::with_seats(&["alice", "bob"], 2);
    team.patience("50ms");
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    alice.git(&["config", "quorum.landingAccount", "true"]);
    let changes = ["one", "two", "three"].map(|it| alice.propose(it));
    let wait = ["next", "--wait", "--timeout=0"];
    alice.ok(&wait);
    for change in &changes {
        bob.approve(change);
    }
    for change in &changes {
        team.settle(change);
    }
    let batch_of = |change: &String| alice.ok(&["status", change])["proposal"]["batch"].take();
    assert!(changes.iter().any(|it| batch_of(it).is_string()));
    let early = alice.run(&wait).out;
    assert!(early.contains("3 changes of yours still open"), "{early}");

    let events = bob.run(&["watch", "--once", "--land"]).out;
    let names_parts = |line: &str| {
        ["one", "two", "three"]
            .iter()
            .filter(|it| line.contains(*it))
            .count()
            > 1
    };
    assert!(events.lines().any(names_parts), "{events}");
    let late = alice.run(&wait).out;
    assert_eq!(late.matches("has landed").count(), 3, "{late}");
}
