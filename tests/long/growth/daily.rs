//! The work of daily commands, and what their lists leave out.

use std::collections::BTreeMap;

use testutils::past::{OldTeam, Shape};
use testutils::world::{Run, Seat};

use super::team_after;

/// The lines of the log that stand for work. Those of the gate reach a pusher too.
const WORK: [&str; 2] = ["object read", "snapshot read"];

/// Runs a command line with its log. It must succeed, and read only parts of the snapshot.
fn traced(seat: &Seat, line: &str) -> Run {
    let run = seat.with("GIT_QUORUM_LOG", "trace").sh(line);
    assert_eq!(run.code, 0, "{line}: {}", run.out);
    assert!(!run.err.contains("layer read whole"), "{line}");
    run
}

/// A clone compares each decision with its commits once, when it first shows a later change. That is no
/// daily work, but this clone was made without the program.
fn compare_the_past(seat: &Seat) {
    let status = seat.ok(&["status"]);
    for list in ["lost", "waiting_for_authors"] {
        for change in status[list]["shown"].as_array().unwrap() {
            seat.ok(&["show", change["id"].as_str().unwrap()]);
        }
    }
}

/// Counts the work of each daily command, and the refs that Git reads in each fetch.
fn work_of(team: &OldTeam) -> BTreeMap<String, usize> {
    let alice = &team.seats[0];
    alice.sync();
    compare_the_past(alice);
    let mut work = BTreeMap::new();
    team.land_a_change(&mut |name, seat, line| {
        let run = traced(seat, line);
        for kind in WORK {
            work.insert(format!("{name}: {kind}"), run.err.matches(kind).count());
        }
        run.out
    });
    work.insert(
        "refs".to_owned(),
        alice.git(&["for-each-ref"]).lines().count(),
    );
    work
}

/// Compares two ages at which changes have begun to become dormant. Returns the older team.
fn assert_flat(shape: Shape) -> OldTeam {
    let [young, old] = team_after(shape, [530, 1180]);
    let before = work_of(&young);
    let after = work_of(&old);
    println!("{before:#?} {after:#?}");
    for kind in WORK {
        assert!(before[&format!("status: {kind}")] > 0, "{before:#?}");
        assert!(
            before[&format!("a push through the gate: {kind}")] > 0,
            "{before:#?}"
        );
    }
    for (what, count) in &after {
        // A search in a longer table takes a few more steps.
        assert!(
            *count <= before[what] * 5 / 4 + 150,
            "{what}: {before:#?} {after:#?}"
        );
    }
    old
}

#[test]
fn twice_the_past_adds_no_daily_work_and_old_changes_stay_within_reach() {
    let team = assert_flat(Shape::Format3);
    let alice = &team.seats[0];
    let listed = |args: &[&str]| {
        let status = alice.ok(args);
        let count = |list: &str| status[list]["shown"].as_array().unwrap().len();
        (
            count("lost") + count("waiting_for_authors"),
            status["dormant"].as_u64(),
        )
    };
    assert_eq!(listed(&["status"]), (25, Some(93)));
    assert_eq!(listed(&["status", "--all"]), (118, None));
    let (recent, dormant) = listed(&["status", "--mine"]);
    let line = format!("not listed: {} old changes", dormant.unwrap());
    assert!(alice.works("git quorum next").contains(&line));
    let tasks = alice.ok(&["next", "--all"])["tasks"]["shown"].clone();
    assert_eq!(tasks.as_array().unwrap().len(), recent);

    let own = alice.ok(&["status", "--all"])["lost"]["shown"].clone();
    let [oldest, second] = [0, 1].map(|index| own[index]["id"].as_str().unwrap());
    let keepers = |id| {
        let shown = alice.ok(&["show", id]);
        let commit = shown["proposal"]["to"].as_str().unwrap();
        alice.git(&["for-each-ref", "--format=%(refname)", "--contains", commit])
    };
    assert_eq!(alice.state(oldest), "rejected");
    assert_eq!(keepers(oldest), team.refs.archive());
    alice.commit("again", "better");
    alice.ok(&["propose", "--replaces", oldest]);
    assert_eq!(keepers(oldest), "");
    assert_eq!(keepers(second), team.refs.archive());
    assert_eq!(listed(&["status"]), (25, Some(92)));
}

#[test]
fn a_panel_reads_only_parts_of_the_snapshot() {
    let [team] = team_after(Shape::Linear, [30]);
    team.land_under_a_panel(&mut |_, seat, line| traced(seat, line).out);
}

mod other_charters {
    use super::*;

    #[test]
    fn twice_the_past_adds_no_daily_work_in_format_2() {
        assert_flat(Shape::Format2);
    }

    #[test]
    fn twice_the_past_adds_no_daily_work_with_abandoned_stacks() {
        let [young, team] = team_after(Shape::AbandonedStacks, [530, 1180]);
        let before = work_of(&young);
        let after = work_of(&team);
        // The counts of single commands differ by up to a quarter between the ages, in both
        // directions. Work that grew with the past would more than double.
        for (what, count) in &after {
            let limit = before[what] * 3 / 2 + 150;
            assert!(*count <= limit, "{what}: {before:#?} {after:#?}");
        }
        let [sum_before, sum_after] = [&before, &after].map(|it| it.values().sum::<usize>());
        assert!(sum_after <= sum_before * 11 / 10, "{before:#?} {after:#?}");

        let status = team.seats[0].ok(&["status", "--all"]);
        let count = |list: &str| status[list]["shown"].as_array().unwrap().len();
        // Each ten decisions leave five changes. Only those that a renewal could reach still wait.
        let stacked = status["stacked"].as_array().unwrap().len();
        assert_eq!(stacked, 25 * 4);
        let lost = count("lost") + count("waiting_for_authors");
        assert_eq!(lost + stacked, 118 * 5);
    }

    #[test]
    fn twice_the_past_adds_no_daily_work_under_linear_history() {
        assert_flat(Shape::Linear);
    }
}
