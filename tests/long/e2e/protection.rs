//! No task, hint or later command runs proposed code with less protection than the clone's watcher.

use testutils::fixtures::confinement::{self, by_default, with_landlock};
use testutils::fixtures::running::{team, watch};
use testutils::fixtures::runtime::tasks;
use testutils::world::{Seat, Team, id};

/// Returns a team of two whose check passes only if it cannot read bob's key.
fn team_that_probes_a_key() -> Team {
    let team = team(2, r#"test ! -e probe || ! head -c1 "$(cat probe)""#);
    confinement::watch(&team.seats[1], &["--confine"]);
    team
}

fn propose_probe(team: &Team) -> String {
    let alice = &team.seats[0];
    alice.commit("probe", team.world.key("bob").to_str().unwrap());
    id(&alice.ok(&["propose"]))
}

fn command_to_check(seat: &Seat) -> Option<String> {
    seat.sync();
    let next = seat.ok(&["next", "--all"]);
    let mut tasks = next["tasks"]["shown"].as_array().unwrap().iter();
    let task = tasks.find(|it| it["kind"] == "check")?;
    Some(task["command"].as_str().unwrap().to_owned())
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_task_and_a_later_watcher_confine_as_the_first_watcher_did() {
    for by_watcher in [false, true] {
        let team = team_that_probes_a_key();
        let bob = &team.seats[1];
        bob.approve(&propose_probe(&team));
        // Caches may be deleted.
        bob.works("rm .git/quorum/tests-bob");
        let said = if by_watcher {
            watch(bob)
        } else {
            bob.works(&command_to_check(bob).unwrap())
        };
        assert!(said.contains("tests passed"), "{said}");
    }
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn only_the_setting_or_a_runner_ends_confinement() {
    for setting in [["quorum.confine", "false"], ["quorum.runner", "env"]] {
        let team = team_that_probes_a_key();
        let bob = &team.seats[1];
        let check = ["check", &propose_probe(&team), "tests"];
        with_landlock(bob, "0").no(1, "NO_COMMAND", &check);
        bob.git(&["config", setting[0], setting[1]]);
        bob.no(6, "CHECK_FAILED", &check);
    }
}

#[test]
fn a_confinement_that_does_not_work_is_not_remembered() {
    let team = team(1, "true");
    let alice = with_landlock(&team.seats[0], "0");
    alice.no(1, "NO_COMMAND", &["team", "watch", "--once", "--confine"]);
    alice.propose("a");
    assert!(watch(&alice).contains("tests passed"));
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn next_offers_an_unapproved_change_only_if_the_watcher_would_test_it() {
    let team = team(2, "true");
    let bob = &team.seats[1];
    let mut change = team.seats[0].propose("a");
    assert!(command_to_check(bob).is_some(), "it has had no watcher");
    let mut is_offered_after = |start: &dyn Fn()| {
        team.seats[0].ok(&["withdraw", &change]);
        start();
        change = team.seats[0].propose(&format!("after-{change}"));
        command_to_check(bob).is_some()
    };
    assert!(!is_offered_after(&|| drop(watch(bob))));
    by_default(&team.world);
    assert!(!is_offered_after(&|| {
        confinement::watch(&with_landlock(bob, "6"), &[]);
    }));
    assert!(!is_offered_after(&|| {
        confinement::watch(bob, &["--env", "TOKEN=1"]);
    }));
    assert_eq!(
        is_offered_after(&|| drop(confinement::watch(bob, &[]))),
        cfg!(has_landlock_sockets)
    );
    assert!(!is_offered_after(&|| {
        bob.git(&["config", "quorum.unconfined", "true"]);
    }));
    assert!(is_offered_after(&|| {
        bob.git(&["config", "quorum.runner", "env"]);
    }));
}

#[test]
fn next_says_why_it_offers_no_check_that_comes_before_the_reviews() {
    let team = team(2, "true");
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let order = alice.ok(&["charter", "set", "--review-after", "tests"]);
    let order = id(&order);
    bob.approve(&order);
    team.settle(&order);
    alice.propose("a");
    watch(bob);
    assert_eq!(tasks(bob), [""; 0]);
    for command in [&["next"][..], &["next", "--wait", "--timeout", "0"]] {
        let (_, notes) = bob.noted(command);
        assert!(
            notes.contains("needs a check before its reviews"),
            "{notes}"
        );
    }
}

#[test]
fn check_gets_the_variables_of_the_watcher_for_approved_code_and_nothing_prints_them() {
    let team = team(2, r#"test "$TOKEN" = "$(echo SESAME | tr A-Z a-z)""#);
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let mut said = bob.works(
        "git quorum watch --checks --once --env TOKEN=sesame &&
         git quorum team watch --background --env TOKEN=sesame &&
         git quorum team watch --background; git quorum stop",
    );
    assert!(said.contains("--env=TOKEN"), "{said}");
    let mode = bob.works("ls -l .git/quorum/tests-bob");
    assert!(mode.starts_with("-rw-------"), "{mode}");
    let change = alice.propose("a");
    bob.no(6, "COMMAND_FAILED", &["check", &change, "tests"]);
    bob.approve(&change);
    let check = ["check", &change, "tests", "--env", "TOKEN=own"];
    bob.no(6, "COMMAND_FAILED", &check);
    said += &bob.works("git quorum next --all; git quorum status");
    said += &bob.works(&command_to_check(bob).unwrap());
    assert!(said.contains("tests passed"), "{said}");
    assert!(!said.contains("sesame"), "{said}");
}
