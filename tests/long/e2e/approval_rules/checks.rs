//! How one box tests what few have approved.

use testutils::fixtures::confinement::{by_default, with_landlock};
use testutils::fixtures::team::has_landed;

use super::people::People;

#[test]
fn one_approval_does_not_let_code_reach_the_key_of_the_box_unless_its_operator_insists() {
    let mut team = People::new();
    by_default(&team.tester.world);
    team.tester = with_landlock(&team.tester, "0");
    team.ann.approve(&team.coder.propose("one"));
    assert!(!team.lands("one"));
    for command in ["team watch --once", "next"] {
        let run = team.tester.sh(&format!("git quorum {command}"));
        assert!(
            run.err.contains("runs no tests, which could read its key"),
            "{run:?}"
        );
        assert!(!run.out.contains("git quorum check"), "{run:?}");
    }

    team.tester.git(&["config", "quorum.unconfined", "true"]);
    assert!(team.lands("one"));
}

#[test]
fn the_box_takes_a_failed_batch_apart_without_waiting_for_absent_authors() {
    let team = People::new();
    // A wait for anybody's turn would outlast the test.
    team.tester.git(&["config", "quorum.patience", "600"]);
    let changes = ["first", "broken", "one", "two"].map(|it| team.coder.propose(it));
    team.ann.approve(&changes[0]);
    assert!(team.lands("first"));
    for change in &changes[1..] {
        team.ann.approve(change);
    }
    for _ in 0..4 {
        team.work();
    }
    let landed = ["broken", "one", "two"].map(|it| has_landed(&team.tester, it));
    assert_eq!(
        landed,
        [false, true, true],
        "{}",
        team.tester.run(&["status"]).out
    );
}
