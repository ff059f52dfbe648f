//! No command lets proposed code read a key, unless the user says so.

use testutils::fixtures::checks::reports;
use testutils::fixtures::confinement::{by_default, team, watch, with_landlock};
use testutils::fixtures::team::{app, has_landed};
use testutils::world::id;

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn every_command_that_starts_proposed_code_hides_the_key() {
    let team = team(&["alice", "bob"], "sh script");
    let [alice, bob] = &team.seats[..] else {
        unreachable!()
    };
    let key = team.world.key("bob");
    alice.commit(
        "script",
        &format!("! head -c1 {key:?} && echo It is hidden."),
    );
    let change = id(&alice.ok(&["propose"]));
    let unconfined = ["try", &change, "--unconfined", "--", "sh", "script"];
    bob.sync();
    bob.no(6, "COMMAND_FAILED", &unconfined);

    for command in [
        &["try", &change, "--", "sh", "script"][..],
        &["check", &change, "tests", "--", "sh", "script"],
        &["check", &change, "tests"],
        &["review", &change, "--run", "sh script"],
    ] {
        let run = bob.run(command);
        assert!(
            run.code == 0 && run.err.contains("It is hidden."),
            "{run:?}"
        );
    }
    team.settle(&change);
    alice.ok(&["land"]);
    bob.approve(&alice.propose("later"));
    let said = watch(bob, &[]);
    assert!(said.contains("tests passed"), "{said}");
}

#[test]
fn without_landlock_only_code_that_a_quorum_has_approved_runs() {
    let team = team(&["alice", "bob"], "true");
    let bob = &with_landlock(&team.seats[1], "0");
    let change = team.seats[0].propose("a");
    bob.sync();
    for command in [
        &["try", &change, "--", "true"][..],
        &["check", &change, "tests"],
        &["review", &change, "--run", "true"],
    ] {
        let refused = bob.no(2, "NOT_CONFIRMED", command);
        assert!(refused["hint"].to_string().contains("--unconfined"));
    }
    watch(bob, &[]);
    assert_eq!(reports(&team, &change), 0);
    bob.ok(&["try", &change, "--unconfined", "--", "true"]);

    bob.approve(&change);
    assert!(watch(bob, &[]).contains("tests passed"));
}

#[test]
fn without_landlock_no_team_is_made_whose_tests_cannot_run() {
    let app = with_landlock(&app(), "0");
    by_default(&app.world);
    let line =
        "team new box --approver ann --author coder --approvals 1 --check true --no-passphrase";
    let mut new = Vec::from_iter(line.split(' '));
    let refused = app.no(2, "NOT_CONFIRMED", &new);
    assert!(refused["hint"].to_string().contains("--unconfined"));
    assert_eq!(app.git(&["for-each-ref", "refs/quorum/"]), "");

    new.push("--unconfined");
    app.ok(&new);
    let change = app.at(app.world.path("app-coder")).propose("a");
    assert!(
        !app.works("git quorum team watch --once")
            .contains("tests passed")
    );
    app.at(app.world.path("app-ann")).approve(&change);
    app.works("git quorum team watch --once");
    assert!(has_landed(&app, "a"));
}
