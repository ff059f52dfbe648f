//! What members hear about the earlier versions of a change.

use serde_json::json;
use testutils::fixtures::inbox::{look, tasks};
use testutils::world::{Seat, Team, id};

use super::{FOUR, assert_in_order};

/// Bob lands a file in a team of two.
fn land(team: &Team, path: &str, text: &str) {
    let bob = &team.seats[1];
    bob.works("git fetch -q && git checkout -q --detach origin/main");
    bob.commit(path, text);
    let change = id(&bob.ok(&["propose", "-m", text.lines().next().unwrap()]));
    team.seats[0].approve(&change);
    for seat in &team.seats {
        seat.run(&["check", &change, "tests"]);
    }
    team.settle(&change);
    bob.ok(&["land", &change]);
    team.seats[0].git(&["fetch", "-q"]);
}

fn first_task(seat: &Seat) -> String {
    seat.works(tasks(&look(seat), "command")[0].as_str().unwrap())
}

#[test]
fn only_a_file_whose_lines_the_charter_merges_gets_a_shortened_patch_on_a_new_base() {
    let options = ["--check", "true", "--lines", "/code"];
    let team = Team::with_options(&FOUR[..2], &options);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    let text = |first: &str, last: &str| format!("{first}\n{}{last}\n", "pass\n".repeat(9));
    for path in ["code", "access"] {
        land(&team, path, &text(path, "last"));
    }
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    for path in ["code", "access"] {
        alice.commit(path, &text(path, &format!("her {path}")));
    }
    let old = id(&alice.ok(&["propose", "--no-approve", "-m", "Mine"]));
    bob.approve(&old);
    for path in ["code", "access"] {
        land(&team, path, &text(&format!("his {path}"), "last"));
    }
    alice.git(&["merge", "-q", "--no-edit", "origin/main"]);
    alice.ok(&["propose", "--no-approve", "--replaces", &old]);
    let view = first_task(bob);
    assert_in_order(
        &view,
        &["only what differs", "| +her access", "next: judge it"],
    );
    assert!(
        !view.contains("her code") && !view.contains("his "),
        "{view}"
    );
}

#[test]
fn a_revision_is_shortened_only_for_who_has_judged_and_names_what_a_rejecter_may_have_missed() {
    let team = Team::new(&FOUR);
    let [alice, bob, carol, dave] = &team.seats[..] else {
        panic!()
    };
    let old = alice.propose("data");
    bob.approve(&old);
    carol.ok(&["reject", &old]);
    dave.ok(&["review", &old, "--abstain"]);
    alice.commit("more", "more\n");
    alice.ok(&["propose", "--replaces", &old]);
    let found = [bob, carol, dave].map(|seat| {
        let view = first_task(seat);
        [
            "| +more",
            "an approval also lets in the earlier edits of data",
            "| +data",
        ]
        .map(|it| view.contains(it))
    });
    assert_eq!(
        found,
        [
            [true, false, false],
            [true, true, false],
            [true, false, true]
        ]
    );
}

#[test]
fn a_rejection_that_crosses_a_revision_is_a_task_of_the_author_until_its_member_judges_again() {
    let team = Team::with_seats(&FOUR, 2);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    let old = alice.propose("one");
    alice.commit("one", "better");
    let new = id(&alice.ok(&["propose", "--replaces", &old]));
    bob.ok(&["reject", &old, "-m", "It panics."]);
    assert_eq!(tasks(&look(alice), "kind"), json!(["comment"]));
    assert_in_order(&first_task(alice), &["bob rejected it", "| It panics."]);
    bob.approve(&new);
    assert_eq!(tasks(&look(alice), "kind"), json!([]));
}

#[test]
fn an_old_clone_goes_back_to_a_replaced_version_only_on_request() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    alice.git(&["switch", "-qc", "fix"]);
    let draft = alice.commit("a", "first draft");
    let old = id(&alice.ok(&["propose"]));
    let laptop = alice.elsewhere("laptop", &team.server, true);
    laptop.join("alice");
    laptop.commit("a", "second draft");
    let new = id(&laptop.ok(&["propose", "--replaces", &old]));
    for command in [&["propose"][..], &["propose", "--wait", "--timeout", "0"]] {
        let refusal = alice.no(4, "NOT_DESCENDANT", command);
        assert_in_order(
            refusal["hint"].as_str().unwrap(),
            &["--replaces", &new[..12]],
        );
    }
    assert_eq!(
        alice.ok(&["propose", "--replaces", &new])["proposal"]["to"],
        draft
    );
}

#[test]
fn why_counts_the_failures_before_a_renewal() {
    let team = Team::with_options(&FOUR[..2], &["--check", r#"test ! -e flaky -o -e other"#]);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    let change = alice.propose("flaky");
    bob.run(&["check", &change, "tests"]);
    land(&team, "other", "other");
    bob.approve(&change);
    alice.ok(&["propose", "--replaces", &change]);
    for seat in [bob, alice] {
        seat.run(&["check", &change, "tests"]);
    }
    team.settle(&change);
    alice.ok(&["land", &change]);
    assert_eq!(
        alice.ok(&["why", &change])["records"][0]["checks"][0]["failures"],
        1
    );
}

#[test]
fn a_landed_line_counts_as_removed_unless_the_revision_rewrites_it() {
    let team = Team::new(&FOUR[..2]);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    land(&team, "sum", "total = price\n");
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    alice.commit("sum", "total = price - discount\n");
    let mut change = id(&alice.ok(&["propose", "-m", "Discount"]));
    land(&team, "sum", "total = price + tax\n");
    alice.git(&["merge", "-q", "--no-edit", "-s", "ours", "origin/main"]);
    for (text, is_removed) in [
        ("total = price + tax - discount\n", false),
        ("total = price - discount\n", true),
        ("total = price\n", true),
    ] {
        alice.commit("sum", text);
        change = id(&alice.ok(&["propose", "--replaces", &change]));
        bob.sync();
        let removed = &bob.ok(&["show", &change])["removed_lines"]["shown"];
        assert_eq!(*removed != json!([]), is_removed, "{text}");
    }
}
