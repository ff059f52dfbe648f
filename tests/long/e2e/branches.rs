//! The long stories that go with `tests/program/e2e/branches.rs`.

use serde_json::Value;
use testutils::world::{Seat, Team, id};

/// A member that decides alone. `release/1` starts at the first commit, and `main` has gone on.
fn with_release() -> Team {
    let team = Team::with_options(&["alice"], &["--protect", "release/*"]);
    let alice = &team.seats[0];
    alice.git(&["push", "-q", "origin", "HEAD:refs/heads/release/1"]);
    team.decide("a");
    team
}

/// Proposes and lands, and returns the proposal.
fn land(seat: &Seat, args: &[&str]) -> Value {
    let proposed = seat.ok(&[&["propose"], args].concat());
    seat.ok(&["land", &id(&proposed)]);
    seat.git(&["fetch", "-q"]);
    proposed["proposal"].clone()
}

#[test]
fn commands_mean_the_protected_branch_that_the_user_works_on() {
    let team = with_release();
    let alice = &team.seats[0];
    // Both branches have this commit's parent, so only the user knows which one is meant.
    alice.git(&["switch", "-q", "--detach", "origin/release/1"]);
    let fix = alice.commit("fix", "fix\n");
    let unclear = alice.no(4, "NOT_DESCENDANT", &["propose", "-m", "Fix"]);
    assert!(unclear["hint"].to_string().contains("--onto"), "{unclear}");

    alice.git(&["switch", "-q", "-c", "hot", "origin/release/1"]);
    alice.git(&["merge", "-q", "--ff-only", &fix]);
    let release = "refs/heads/release/1";
    assert_eq!(land(alice, &["-m", "Fix"])["subject"], release);
    assert_eq!(alice.ok(&["why", "fix:1"])["ref"], release);
    alice.no(2, "WHICH_REF", &["propose", "--delete", "-m", "Drop"]);

    // Without a branch, the history tells.
    alice.git(&["switch", "-q", "--detach"]);
    alice.commit("more", "more\n");
    assert_eq!(land(alice, &["-m", "More"])["subject"], release);
    alice.git(&["switch", "-q", "release/1"]);
    assert_eq!(alice.ok(&["why", "more:1"])["ref"], release);

    alice.git(&["switch", "-q", "--detach", "origin/main"]);
    let elsewhere = alice.no(6, "NO_DECISION", &["why", &fix]);
    let hint = elsewhere["hint"].as_str().unwrap();
    assert!(hint.ends_with(&format!("--ref {release}")), "{hint}");
    alice.commit("fix", "another\n");
    let merge = ["propose", "--onto", "release/1", "--merge", "-m", "Port"];
    let conflict = alice.no(4, "MERGE_CONFLICT", &merge);
    let hint = conflict["hint"].as_str().unwrap();
    assert!(hint.ends_with(&format!("--onto {release}")), "{hint}");
    assert_eq!(land(alice, &["-m", "b"])["subject"], "refs/heads/main");
}

#[test]
fn a_named_commit_goes_to_its_own_branch_unless_that_has_it() {
    let team = with_release();
    let alice = &team.seats[0];
    alice.git(&["switch", "-q", "-c", "hot", "origin/release/1"]);
    alice.commit("fix", "fix\n");
    alice.git(&["switch", "-q", "--detach", "origin/main"]);
    let fix = land(alice, &["hot", "-m", "Fix"]);
    assert_eq!(fix["subject"], "refs/heads/release/1");
    let port = land(alice, &["origin/release/1", "--merge", "-m", "Port"]);
    assert_eq!(port["subject"], "refs/heads/main");

    alice.git(&["switch", "-q", "-c", "release/2", "origin/main"]);
    assert_eq!(alice.ok(&["why", "a:1"])["ref"], "refs/heads/main");
    assert_eq!(
        land(alice, &["-m", "Cut"])["subject"],
        "refs/heads/release/2"
    );
}

#[test]
fn a_change_on_top_of_a_merged_topic_is_known_to_contain_it() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    let start = alice.git(&["rev-parse", "HEAD"]);
    team.decide("a");
    alice.git(&["switch", "-q", "--detach", &start]);
    alice.commit("b", "b");
    alice.git(&["merge", "-q", "--no-edit", "origin/main"]);
    let lower = id(&alice.ok(&["propose", "-m", "Lower"]));
    alice.commit("b", "more");
    let upper = id(&alice.ok(&["propose", "-m", "Upper", "--keep-commits"]));
    let shown = alice.run(&["show", &upper]).out;
    assert!(
        shown.contains(&format!("contains {}", &lower[..12])),
        "{shown}"
    );
    assert!(!shown.contains("rival"), "{shown}");
}

#[test]
fn the_old_value_stays_on_the_first_parent_line_under_a_merge_with_a_title() {
    let team = Team::new(&["alice"]);
    let alice = &team.seats[0];
    let start = alice.git(&["rev-parse", "HEAD"]);
    team.decide("a");
    alice.git(&["switch", "-q", "--detach", &start]);
    alice.commit("b", "b");
    alice.git(&["fetch", "-q"]);
    alice.git(&["merge", "-q", "--no-edit", "origin/main"]);
    alice.commit("c", "c");
    let propose = ["propose", "-m", "Add b", "--no-approve"];
    let first = id(&alice.ok(&propose));
    assert_eq!(
        id(&alice.with("GIT_QUORUM_TIME", "4000000000").ok(&propose)),
        first
    );
    land(alice, &["-m", "Add b"]);
    assert_eq!(alice.git(&["diff", "HEAD", "origin/main"]), "");

    alice.git(&["switch", "-q", "--detach", &start]);
    alice.commit("d", "d");
    land(alice, &["--merge", "-m", "Add d"]);
    // A merge with the branch as its first parent needs no second one.
    alice.git(&["switch", "-q", "--detach", &start]);
    let side = alice.commit("e", "e");
    alice.git(&["switch", "-q", "--detach", "origin/main"]);
    alice.git(&["merge", "-q", "-m", "By hand", &side]);
    land(alice, &["-m", "Add e"]);
    let line = alice.git(&["log", "--first-parent", "--format=%s", "origin/main"]);
    assert_eq!(line, "By hand\nMerge: Add d\nMerge: Add b\na\nreadme");
}
