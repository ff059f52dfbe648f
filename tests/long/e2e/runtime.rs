//! The long stories that go with `tests/program/e2e/runtime.rs`.

use std::time::{Duration, Instant};

use testutils::fixtures::runtime::{FOUR, tasks, text};
use testutils::world::{Seat, Team, id};

fn propose(seat: &Seat, file: &str, text: &str) -> String {
    seat.git(&["fetch", "-q", "origin"]);
    seat.git(&["checkout", "-q", "--detach", "origin/main"]);
    seat.commit(file, text);
    id(&seat.ok(&["propose", "-m", "Change"]))
}

#[test]
fn a_conflicting_change_stays_in_view_until_it_is_replaced() {
    let team = Team::new(&FOUR[..2]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let lost = propose(bob, "shared", "bob");
    team.decide("shared");
    team.sync(1);
    // The same title does not make other work a replacement.
    propose(bob, "unrelated", "x");
    assert_eq!(tasks(bob), ["propose-again"]);
    let approved = text(alice, &["approve", &lost, "-m", "Fine."]);
    assert!(!approved.contains("renewal"), "{approved}");
    for shown in [approved, text(alice, &["status"]), text(alice, &["queue"])] {
        assert!(
            shown.contains(&format!("{}  conflicts", &lost[..12])),
            "{shown}"
        );
        assert!(shown.contains("waits for its author"), "{shown}");
    }

    let commit = bob.ok(&["status", &lost])["proposal"]["to"].clone();
    let again = [
        "propose",
        commit.as_str().unwrap(),
        "--merge",
        "--replaces",
        &lost,
    ];
    let conflict = bob.no(4, "MERGE_CONFLICT", &again);
    assert!(
        conflict["hint"].to_string().contains("--replaces"),
        "{conflict}"
    );
    bob.git(&["checkout", "-q", "--detach", "origin/main"]);
    bob.commit("shared", "both");
    let new = id(&bob.ok(&["propose", "--replaces", &lost]));
    alice.sync();
    assert_eq!(alice.state(&lost), "withdrawn");
    let shown = text(alice, &["show", &lost]);
    assert!(
        shown.contains(&format!("replaced by {}", &new[..12])),
        "{shown}"
    );
    assert!(!text(alice, &["status"]).contains(&lost[..12]));
}

#[test]
fn the_suggested_revision_works_after_main_has_moved() {
    let team = Team::new(&FOUR[..2]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let rejected = bob.propose("mine");
    alice.ok(&["reject", &rejected, "-m", "No."]);
    team.decide("other");
    bob.sync();
    assert_eq!(bob.state(&rejected), "rejected");
    bob.commit("mine", "better");
    let command = bob.ok(&["next"])["tasks"]["shown"][0]["command"].clone();
    bob.ok(&Vec::from_iter(
        command.as_str().unwrap().split(' ').skip(2),
    ));
}

#[test]
fn a_sync_that_ends_after_its_fetch_shows_no_value_without_its_votes() {
    let team = Team::with_seats(&FOUR, 4);
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    dave.propose("mine");
    let other = alice.propose("other");
    for seat in [bob, carol] {
        seat.approve(&other);
    }
    for seat in [alice, bob, carol, alice] {
        seat.sync();
    }
    alice.ok(&["land"]);
    let lock = dave
        .dir
        .join(".git")
        .join(team.ledger_ref("remote/origin/alice.lock"));
    std::fs::write(&lock, "").unwrap();
    assert_ne!(dave.run(&["sync"]).code, 0);
    assert_eq!(tasks(dave), [""; 0]);
    std::fs::remove_file(lock).unwrap();
    dave.sync();
    assert_eq!(dave.state(&other), "landed");
}

#[test]
fn an_author_learns_once_that_main_is_red() {
    let team = Team::with_options(&FOUR[..2], &["--check", "false"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let proposal = alice.propose("a");
    bob.approve(&proposal);
    bob.run(&["watch", "--checks", "--once"]);
    alice.sync();
    assert!(tasks(alice).contains(&"comment".to_owned()));
    let status = text(alice, &["status", &proposal]);
    assert!(
        status.contains("bob could not check tests: it fails on main too"),
        "{status}"
    );
    let before = team.world.tip(&team.server, "bob");
    bob.no(6, "COMMAND_FAILED", &["check", &proposal, "tests"]);
    assert_eq!(team.world.tip(&team.server, "bob"), before);
}

#[test]
fn a_batch_is_shown_as_the_carrier_of_its_parts() {
    let team = Team::with_options(&FOUR[..2], &["--check", "true"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let [first, a, b] = ["first", "a", "b"].map(|title| alice.propose(title));
    for proposal in [&first, &a, &b] {
        bob.approve(proposal);
    }
    bob.ok(&["check", &first, "tests"]);
    team.sync(3);
    let queue = text(alice, &["queue"]);
    assert!(
        queue.contains("in the batch") && !queue.contains("CONFLICTS"),
        "{queue}"
    );
    for _ in 0..3 {
        for seat in &team.seats {
            seat.run(&["watch", "--once", "--checks", "--land"]);
        }
    }
    let part = text(alice, &["status", &a]);
    assert!(
        part.contains("landed") && part.contains("tests: satisfied"),
        "{part}"
    );
    assert!(text(alice, &["status"]).contains(": 3 changes landed"));
    assert!(text(alice, &["status", "--all"]).contains("2 of 2 decisions landed, with 3 changes"));
}

#[test]
fn a_timeout_holds_while_the_remote_is_silent() {
    let team = Team::with_seats(&FOUR, 1);
    let (alice, proposal) = (&team.seats[0], team.seats[0].propose("a"));
    alice.git(&["config", "remote.origin.uploadpack", "sleep 600 #"]);
    let started = Instant::now();
    assert!(alice.ok(&["next", "--wait", "--timeout", "1"])["outage"].is_object());
    let waited = alice.no(6, "TIMEOUT", &["wait", &proposal, "--timeout", "1"]);
    assert!(waited["data"]["outage"].is_object(), "{waited}");
    assert!(started.elapsed() < Duration::from_secs(100));
}

#[test]
fn a_refused_tag_holds_up_no_branch_in_any_command() {
    let commands: [&[&str]; 3] = [
        &["land"],
        &["watch", "--land", "--once"],
        &["next", "--wait", "--timeout", "0"],
    ];
    for command in commands {
        let team = Team::with_options(&FOUR[..1], &["--protect", "refs/tags/v1"]);
        let alice = &team.seats[0];
        let commit = alice.commit("a", "a");
        for name in ["main", "refs/tags/v1"] {
            alice.ok(&["propose", "-m", name, "--onto", name]);
        }
        team.world.script(
            team.server.join("hooks/pre-receive"),
            "! grep -q ' refs/tags/'",
        );
        alice.run(command);
        assert_eq!(
            team.world.git(&team.server, &["rev-parse", "main"]),
            commit,
            "{command:?}"
        );
    }
}
