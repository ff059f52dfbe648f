//! Which files a confined command finds of earlier ones.

use testutils::fixtures::confinement::team;
use testutils::world::{Seat, id};

/// Prints the downloads that it finds, and then adds one for each file of the commit.
const DOWNLOAD: &str = "mkdir -p $CARGO_HOME/registry; echo found: $(ls $CARGO_HOME/registry).; \
                        for file in *.dep; do touch $CARGO_HOME/registry/$file; done";

fn propose(seat: &Seat, file: &str) -> String {
    seat.works("git fetch -q && git switch -q --detach origin/main");
    seat.commit(file, "x");
    id(&seat.ok(&["propose", "--no-approve"]))
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_check_starts_only_with_the_downloads_of_a_change_that_has_landed() {
    let team = team(&["alice"], DOWNLOAD);
    let alice = &team.seats[0];
    let check = |change: &str| alice.works(&format!("git quorum check {change} tests"));
    alice.commit("readme", "x");
    alice.git(&["push", "-q", "origin", "HEAD:main"]);

    let refused = propose(alice, "refused.dep");
    assert!(check(&refused).contains("found: ."));
    alice.ok(&["withdraw", &refused]);
    let landed = propose(alice, "landed.dep");
    assert!(check(&landed).contains("found: ."));
    alice.approve(&landed);
    alice.ok(&["land"]);

    for file in ["second.dep", "third.dep"] {
        let said = check(&propose(alice, file));
        assert!(said.contains("found: landed.dep."), "{said}");
    }
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_confined_trial_leaves_its_ignored_files_only_for_the_next_confined_trial() {
    let team = team(&["alice"], "test ! -e built");
    let alice = &team.seats[0];
    alice.commit(".gitignore", "built");
    let change = id(&alice.ok(&["propose", "--no-approve"]));
    let tried = |options: &[&str], line: &str| {
        let args = [&["try", &change], options, &["--", "sh", "-c", line]].concat();
        alice.ok(&args)["reused"].take()
    };
    assert_eq!(tried(&[], "touch built"), false);
    assert_eq!(tried(&[], "test -e built && git log -1"), true);
    assert_eq!(tried(&["--unconfined"], "test ! -e built"), false);
    alice.ok(&["check", &change, "tests"]);
    assert_eq!(tried(&["--clean"], "test ! -e built"), false);
}
