//! A pass means that the command of the charter ran, or reviewers hear first that it did not.

use testutils::fixtures::box_team::BoxTeam;
use testutils::fixtures::checks::{pass_by_hand, reports};
use testutils::fixtures::running::{team, watch};
use testutils::world::Seat;

fn warnings(seat: &Seat, change: &str) -> String {
    seat.sync();
    let view = seat.run(&["show", change]).out;
    let lines = view.lines().filter(|it| it.contains("warning:"));
    Vec::from_iter(lines).join("\n")
}

#[test]
#[cfg_attr(not(has_script), ignore = "script is not installed")]
fn a_pass_by_hand_needs_a_terminal_and_a_reason_which_the_reviewer_reads() {
    let team = team(2, "false");
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let change = alice.propose("a");
    for way in [&["--pass"][..], &["--", "true"]] {
        let with_reason = [&["check", &change, "tests", "-m", "Fine."], way].concat();
        bob.no(2, "NOT_CONFIRMED", &with_reason);
        let run = bob.at_terminal(&[&["check", &change, "tests"], way].concat());
        assert!(
            run.code == 2 && run.out.contains("needs a reason"),
            "{run:?}"
        );
    }
    assert_eq!(reports(&team, &change), 0);

    pass_by_hand(bob, &change);
    let words =
        r#"bob has passed tests BY HAND, without the charter's command. The reason: "Fine.""#;
    assert!(warnings(bob, &change).contains(words));
    assert!(bob.run(&["approve", &change]).err.contains(words));
}

#[test]
fn the_view_says_when_the_runner_has_changed_or_variables_were_typed() {
    let team = team(2, "true");
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let land = |title: &str, options: &[&str]| {
        let change = alice.propose(title);
        bob.ok(&[&["check", &change, "tests"], options].concat());
        let said = warnings(bob, &change);
        bob.approve(&change);
        team.settle(&change);
        alice.ok(&["land"]);
        said
    };
    assert_eq!(land("plain", &[]), "");
    bob.git(&["config", "quorum.runner", "env TOKEN=sesame"]);
    let said = land("new-runner", &[]);
    assert!(
        said.contains(r#"has changed. It has passed tests through "env ("#),
        "{said}"
    );
    assert_eq!(land("same-runner", &[]), "");
    let said = land("variable", &["--env", "SKIP=sesame"]);
    assert!(said.ends_with(r#"typed for this run: "SKIP""#), "{said}");
    assert!(
        !team
            .world
            .git(&team.server, &["log", "--all"])
            .contains("sesame")
    );
}

#[test]
#[cfg_attr(not(has_script), ignore = "script is not installed")]
fn a_person_lands_a_hotfix_while_the_tests_are_down() {
    let team = BoxTeam::new("linear");
    team.tester
        .git(&["config", "quorum.runner", "no-such-engine"]);
    let hotfix = team.approved("hotfix").to_string();
    team.work();
    assert!(!team.has_landed("hotfix"));

    pass_by_hand(&team.tester, &hotfix);
    team.work();
    assert!(team.has_landed("hotfix"));
    team.ann.sync();
    assert!(
        team.ann
            .run(&["why", &hotfix, "--all"])
            .out
            .contains("BY HAND")
    );
}

#[test]
#[cfg_attr(not(has_script), ignore = "script is not installed")]
fn only_a_person_overturns_a_failure_with_another_runner_or_other_variables() {
    let team = team(2, r#"test ! -e a || test -n "$SKIP""#);
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let change = alice.propose("a");
    bob.approve(&change);
    let check = ["check", &change, "tests"];
    bob.no(6, "CHECK_FAILED", &check);
    bob.no(
        2,
        "NOT_CONFIRMED",
        &[&check[..], &["--env", "SKIP=1"]].concat(),
    );

    bob.git(&["config", "quorum.runner", "env SKIP=1"]);
    bob.no(2, "NOT_CONFIRMED", &check);
    alice.run(&["propose", "--wait", "--retry", "--timeout", "0"]);
    let said = watch(bob);
    assert!(said.contains("only a person at a terminal"), "{said}");
    assert_eq!(bob.at_terminal(&check).code, 0);
}
