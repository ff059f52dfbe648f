//! The long stories that go with `tests/program/e2e/last_word.rs`.

use serde_json::{Value, json};
use testutils::world::{Seat, Team};

use super::conditions::{condition, guarded, propose};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

#[test]
fn the_second_taking_back_is_final_and_a_later_approval_says_so() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = team.seats.as_slice() else {
        panic!()
    };
    let proposal = alice.propose("one");
    bob.approve(&proposal);
    let (_, first) = bob.noted(&["reject", &proposal, "-m", "It panics."]);
    assert!(!first.contains("final"), "{first}");
    bob.approve(&proposal);
    let (_, second) = bob.noted(&["reject", &proposal, "-m", "It still panics."]);
    assert!(second.contains("that is final"), "{second}");
    let revise = format!("git quorum propose --replaces {}", &proposal[..12]);
    assert!(second.contains(&revise), "{second}");

    let lane = bob.ok(&["log", "--member", "bob"]);
    let refused = bob.no(6, "TAKEN_BACK", &["approve", &proposal, "-m", "fine"]);
    let wait = format!("git quorum wait {}", &proposal[..12]);
    let hint = refused["hint"].as_str().unwrap();
    assert!(hint.ends_with(&wait), "{refused}");
    assert_eq!(lane, bob.ok(&["log", "--member", "bob"]), "nothing signed");

    // Four judgements of one second are in the order of the lane.
    let shown = bob.ok(&["show", &proposal]);
    let judgements = shown["judgements"]["shown"].as_array().unwrap();
    let of_bob = judgements.iter().filter(|said| said["member"] == "bob");
    let said: Vec<_> = of_bob
        .map(|said| json!([said["statement"]["verdict"], said["taken_back"]]))
        .collect();
    let (approved, rejected) = (json!(["approve", true]), json!(["reject", false]));
    let in_order = [&approved, &rejected, &approved, &rejected];
    assert_eq!(said, in_order.map(Clone::clone));
    let text = bob.run(&["show", &proposal]).out;
    assert!(text.contains("retracted: bob approves"), "{text}");
}

#[test]
fn a_check_that_failed_twice_after_it_had_passed_cannot_pass_any_more() {
    let team = guarded();
    let (alice, robot) = (&team.seats[0], &team.seats[4]);
    let proposal = propose(alice, "src/lib");
    let report = |result| ["check", &proposal, "--name", "unit", result, "-m", "3 of 9"];
    for result in ["--pass", "--fail", "--pass"] {
        robot.ok(&report(result));
    }
    let (failed, notes) = robot.noted(&report("--fail"));
    assert!(notes.contains("that is final"), "{notes}");
    let unit = condition(&failed, "unit");
    assert_eq!(
        (&unit["by"], &unit["missing"], &unit["taken_back"]),
        (&json!([]), &json!([]), &json!(["robot"]))
    );
    robot.no(6, "TAKEN_BACK", &report("--pass"));
}

#[test]
fn a_rejection_after_a_quorum_of_prevotes_is_told_that_it_comes_too_late() {
    let team = Team::with_seats(&FOUR, 4);
    let proposal = team.seats[0].propose("one");
    team.nearly_decide(&proposal);
    let (_, notes) = team.seats[3].noted(&["reject", &proposal, "-m", "It panics."]);
    assert!(notes.contains("too late to stop"), "{notes}");
}

/// Returns the line of text and the data that `git quorum next` gives the author.
fn told(seat: &Seat) -> (String, Value) {
    seat.sync();
    let tasks = seat.ok(&["next"])["tasks"]["shown"].clone();
    (seat.run(&["next"]).out, tasks)
}

#[test]
fn the_author_learns_that_a_check_failed_and_then_that_only_a_revision_helps() {
    let team = guarded();
    let (alice, bob, robot) = (&team.seats[0], &team.seats[1], &team.seats[4]);
    let proposal = propose(alice, "src/lib");
    let short = &proposal[..12];
    let report = |result| ["check", &proposal, "--name", "unit", result, "-m", "3 of 9"];
    let revise = format!("git quorum propose --replaces {short}");
    for (results, reason) in [
        (&["--fail"][..], "robot: unit failed: 3 of 9"),
        (
            &["--pass", "--fail", "--pass", "--fail"],
            "robot: unit failed again after it had passed: 3 of 9",
        ),
    ] {
        for result in results {
            let text = robot.run(&report(result)).out;
            let next = text.lines().find(|line| line.starts_with("next: "));
            let wait = format!("next: git quorum wait {short}");
            assert!(next.is_none_or(|next| next == wait), "{text}");
        }
        let (text, tasks) = told(alice);
        assert_eq!(tasks[0]["kind"], "revise", "{tasks}");
        assert_eq!(tasks[0]["reason"], reason);
        assert_eq!(tasks[0]["command"], revise);
        let last = format!("commit the revision, then: {revise}\n");
        assert!(text.ends_with(&last), "{text}");
        for command in ["status", "show"] {
            let text = alice.run(&[command, &proposal]).out;
            assert!(text.contains("unit failed (reported by robot)"), "{text}");
        }
    }
    assert_eq!(alice.state(&proposal), "rejected");
    assert!(!told(alice).0.contains("moved on"));
    bob.no(6, "NOT_DECIDED", &["wait", &proposal, "--timeout", "1"]);
}
