//! A failed run outlives the slot of its version, and a comment on it leads to another run.

use std::fs;

use testutils::fixtures::checks::pass_by_hand;
use testutils::fixtures::running::{FOUR, team, watch};
use testutils::fixtures::team::{Watcher, soon};
use testutils::world::{Seat, Team};

/// Fails on a change with the file `bad`. Every later run says that it has begun, and waits for `go`.
const CHECK: &str = r#"
if [ -e "$MARKS/failed" ]; then
    touch "$MARKS/confirming"
    until [ -e "$MARKS/go" ]; do sleep 0.1; done
fi
test ! -e bad || { touch "$MARKS/failed"; false; }
"#;

/// Returns a team of two, in which bob tests unapproved changes.
fn team_with_marks() -> Team {
    let team = team(2, "sh $MARKS/check");
    let marks = team.world.path("marks");
    fs::create_dir(&marks).unwrap();
    fs::write(marks.join("check"), CHECK).unwrap();
    let runner = format!("env MARKS={}", marks.display());
    team.seats[1].git(&["config", "quorum.runner", &runner]);
    team
}

fn wait_for_confirmation(team: &Team) {
    soon(|| team.world.path("marks/confirming").exists(), String::new);
}

fn let_runs_end(team: &Team) {
    fs::write(team.world.path("marks/go"), "").unwrap();
}

/// Lands a change for which no test runs.
fn land_by_hand(team: &Team, title: &str) {
    let bob = &team.seats[1];
    let other = team.seats[0].propose(title);
    pass_by_hand(bob, &other);
    bob.approve(&other);
    team.settle(&other);
    team.seats[0].ok(&["land"]);
}

fn assert_failure_is_shown(team: &Team, change: &str) {
    let alice = &team.seats[0];
    alice.sync();
    let tally = team.world.load(&team.server).tally;
    let results = tally.check_results(change.parse().unwrap());
    assert!(results.len() == 1 && !results[0].passed, "{results:?}");
    let status = alice.run(&["status", change]).out;
    assert!(
        status.contains("tests failed (reported by bob)"),
        "{status}"
    );
}

#[test]
fn a_watcher_confirms_and_reports_a_failure_although_another_change_lands() {
    let team = team_with_marks();
    let bad = team.seats[0].propose("bad");
    let watcher = Watcher::start(&team.seats[1], &[]);
    wait_for_confirmation(&team);
    land_by_hand(&team, "good");
    watcher.wait_for("landed: ");
    let_runs_end(&team);
    watcher.wait_for("tests FAILED");
    let log = watcher.output();
    let runs = log.matches(&format!("checking {}", &bad[..12])).count();
    assert_eq!(runs, 1, "{log}");
    assert_failure_is_shown(&team, &bad);
}

#[test]
fn check_reports_a_failure_although_another_change_lands() {
    let team = team_with_marks();
    let bad = team.seats[0].propose("bad");
    std::thread::scope(|scope| {
        scope.spawn(|| team.seats[1].no(6, "CHECK_FAILED", &["check", &bad, "tests"]));
        wait_for_confirmation(&team);
        land_by_hand(&team, "good");
        let_runs_end(&team);
    });
    assert_failure_is_shown(&team, &bad);
}

/// Lets an approved change arrive while bob confirms the failure of an unapproved one.
fn approve_during_confirmation(team: &Team) -> Watcher {
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let watcher = Watcher::start(bob, &[]);
    // After this change, bob knows how long the tests take.
    bob.approve(&alice.propose("first"));
    watcher.wait_for("tests passed");
    team.sync(2);
    watcher.wait_for_landing(alice, "first");
    alice.propose("bad");
    wait_for_confirmation(team);
    let good = alice.propose("good");
    bob.approve(&good);
    watcher.wait_for(&format!("approved by bob: {}", &good[..12]));
    watcher
}

#[test]
fn an_approved_change_waits_for_one_confirmation() {
    let team = team_with_marks();
    let watcher = approve_during_confirmation(&team);
    let_runs_end(&team);
    watcher.wait_for(r#""good": tests passed"#);
    let log = watcher.output();
    let (before, _) = log.split_once(r#""good": tests"#).unwrap();
    assert!(before.contains(r#""bad": tests FAILED"#), "{log}");
}

#[test]
fn a_tester_without_a_usual_time_takes_a_confirmation_up_again_after_an_approved_run() {
    let team = team_with_marks();
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let bad = alice.propose("bad");
    let watcher = Watcher::start(bob, &[]);
    wait_for_confirmation(&team);
    bob.approve(&alice.propose("good"));
    watcher.wait_for(r#""good": tests, with its output"#);
    let_runs_end(&team);
    // Alice does not sync, so nobody renews her change.
    watcher.wait_for(r#""bad": tests FAILED"#);
    assert_failure_is_shown(&team, &bad);
}

#[test]
fn a_confirmation_that_hangs_gives_way() {
    let team = team_with_marks();
    team.patience("100ms");
    let watcher = approve_during_confirmation(&team);
    watcher.wait_for("gives way to other changes");
    watcher.wait_for(r#""good": tests, with its output"#);
}

/// Returns the commands of a member's checks whose reasons begin with `reason`.
fn checks(seat: &Seat, reason: &str) -> Vec<String> {
    seat.sync();
    let next = seat.ok(&["next", "--all"]);
    let mut commands = Vec::new();
    for task in next["tasks"]["shown"].as_array().unwrap() {
        if task["kind"] == "check" && task["reason"].as_str().unwrap().starts_with(reason) {
            commands.push(task["command"].as_str().unwrap().to_owned());
        }
    }
    commands
}

#[test]
fn a_comment_on_a_failure_asks_its_testers_for_a_run_that_lets_the_change_go_on() {
    for has_lost_slot in [false, true] {
        let team = team(
            FOUR.len(),
            r#"test ! -e new || test -e "$XDG_CACHE_HOME/../up""#,
        );
        let [alice, bob, carol, _] = &team.seats[..] else {
            unreachable!()
        };
        let change = alice.propose("new");
        for seat in [bob, carol] {
            seat.approve(&change);
        }
        alice.ok(&["comment", &change, "-m", "This is about no failure."]);
        for seat in [bob, carol] {
            seat.no(6, "CHECK_FAILED", &["check", &change, "tests"]);
        }
        if has_lost_slot {
            let other = alice.propose("other");
            for seat in [bob, carol] {
                seat.approve(&other);
                seat.ok(&["check", &other, "tests"]);
            }
            team.settle(&other);
        }
        assert_eq!(checks(bob, "alice: "), [""; 0]);

        let command = format!("git quorum check {} --name tests", &change[..12]);
        alice.ok(&["comment", &change, "-m", "The registry is back."]);
        assert!(!watch(bob).contains("checking"));
        assert_eq!(checks(bob, "alice: "), [command.as_str()]);
        // A tester who fails again, or who replies, has done her part.
        assert_eq!(bob.sh(&command).code, 6);
        carol.ok(&["comment", &change, "-m", "It is still down."]);
        for seat in [bob, carol] {
            assert_eq!(checks(seat, "alice: "), [""; 0]);
        }

        alice.works("for cache in ~/.cache/git-quorum/*/; do touch $cache/up; done");
        alice.ok(&["comment", &change, "-m", "Now it is."]);
        assert_eq!(checks(carol, "alice: "), [command.as_str()]);
        bob.works(&command);
        let tally = team.world.load(&team.server).tally;
        assert_eq!(
            tally.version_that_cannot_pass(change.parse().unwrap()),
            None
        );
        alice.sync();
        for seat in [carol, bob] {
            for command in checks(seat, "") {
                seat.works(&command);
            }
        }
        team.settle(&change);
    }
}
