//! Secrets go only to a change that lacks nothing but its checks, and a closed change gets no run.

use testutils::fixtures::checks::reports;
use testutils::fixtures::confinement::{by_default, watch};
use testutils::world::{Seat, Team, id};

fn watch_with_secret(seat: &Seat) {
    seat.works("git quorum watch --checks --once --env TOKEN=sesame");
}

fn team() -> Team {
    let options = ["--check", "true", "--objections"];
    let team = Team::with_options(&["alice", "bob", "carol"], &options);
    team.patience("600");
    team
}

#[test]
fn a_change_gets_no_secret_while_a_requirement_is_open() {
    let team = team();
    let [alice, bob, carol] = &team.seats[..] else {
        unreachable!()
    };
    let rule = id(&alice.ok(&["charter", "require", "owner", "--member", "carol"]));
    bob.approve(&rule);
    team.settle(&rule);
    let change = alice.propose("a");
    bob.approve(&change);
    team.seats.iter().for_each(watch_with_secret);
    assert_eq!(reports(&team, &change), 0);

    carol.approve(&change);
    team.seats.iter().for_each(watch_with_secret);
    assert_ne!(reports(&team, &change), 0);
}

#[test]
fn a_change_gets_no_secret_while_an_objection_stands() {
    let team = team();
    let [alice, bob, carol] = &team.seats[..] else {
        unreachable!()
    };
    let change = alice.propose("a");
    bob.approve(&change);
    carol.ok(&["reject", &change, "-m", "It prints our secrets."]);
    team.seats.iter().for_each(watch_with_secret);
    assert_eq!(reports(&team, &change), 0);

    carol.approve(&change);
    team.seats.iter().for_each(watch_with_secret);
    assert_ne!(reports(&team, &change), 0);
}

#[test]
#[cfg_attr(not(has_landlock_sockets), ignore = "needs Landlock of Linux 7.1")]
fn a_watcher_tests_no_closed_change() {
    let team = team();
    by_default(&team.world);
    let [alice, bob, carol] = &team.seats[..] else {
        unreachable!()
    };
    let closed = alice.propose("a");
    carol.ok(&["reject", &closed, "--close", "-m", "We do not want it."]);
    let open = bob.propose("b");
    for seat in [bob, carol, alice, bob, carol] {
        watch(seat, &[]);
    }
    assert_eq!(reports(&team, &closed), 0);
    assert_ne!(reports(&team, &open), 0);
}
