//! One status and one tick under every command: no change is lost from view, and all loops treat
//! outages and landings alike.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;
use std::time::{Duration, Instant};

use serde_json::Value;
use testutils::fixtures::daily::Watching;
use testutils::fixtures::runtime::{FOUR, tasks, text};
use testutils::world::{Seat, Team, id};

fn start(seat: &Seat, args: &[&str]) -> (Watching, impl Iterator<Item = String> + use<>) {
    let mut command = seat
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &seat.dir);
    command.env("GIT_QUORUM_STATE", &seat.state).args(args);
    let mut running = Watching(command.stdout(Stdio::piped()).spawn().unwrap());
    let lines = BufReader::new(running.0.stdout.take().unwrap()).lines();
    (running, lines.map(Result::unwrap))
}

#[test]
fn an_author_is_asked_for_her_own_approval_last() {
    let team = Team::with_seats(&FOUR, 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    alice.commit("a", "a");
    let proposal = id(&alice.ok(&["propose", "-m", "a", "--no-approve"]));
    assert_eq!(tasks(alice), [""; 0]);
    bob.approve(&proposal);
    alice.sync();
    assert_eq!(tasks(alice), ["review"]);
}

#[test]
fn an_author_revises_only_when_the_check_cannot_pass() {
    let team = Team::with_options(&FOUR, &["--check", "true"]);
    let (alice, proposal) = (&team.seats[0], team.seats[0].propose("a"));
    let mut told = Vec::new();
    for tester in &team.seats[1..3] {
        tester.ok(&["check", &proposal, "tests", "--fail"]);
        alice.sync();
        told.push(tasks(alice) == ["revise"]);
    }
    assert_eq!(told, [false, true]);
}

#[test]
fn the_only_tester_runs_a_failing_command_once_more() {
    let once = "test ! -e a || test -e \"$MARK\" || { touch \"$MARK\"; false; }";
    let team = Team::with_options(&FOUR[..1], &["--check", once]);
    let (alice, proposal) = (&team.seats[0], team.seats[0].propose("a"));
    let mark = format!("MARK={}", team.world.path("mark").display());
    alice.ok(&["check", &proposal, "tests", "--env", &mark]);
    assert!(text(alice, &["show", &proposal]).contains("The second run succeeded"));
}

#[test]
fn every_loop_outlasts_a_server_that_is_away() {
    let team = Team::with_seats(&FOUR, 1);
    let (alice, proposal) = (&team.seats[0], team.seats[0].propose("a"));
    let away = team.world.path("away");
    std::fs::rename(&team.server, &away).unwrap();
    alice.no(6, "TIMEOUT", &["wait", &proposal, "--timeout", "0"]);
    assert!(alice.ok(&["next", "--wait", "--timeout", "0"])["outage"].is_object());
    let (_watch, mut lines) = start(alice, &["watch"]);
    assert!(lines.next().unwrap().contains("Z failed"));
    std::fs::rename(&away, &team.server).unwrap();
    assert!(lines.any(|line| line.ends_with("Z works again")));
}

#[test]
fn next_suggests_no_check_that_a_watch_runs() {
    let team = Team::with_options(&FOUR[..1], &["--check", "sleep 600"]);
    let (alice, proposal) = (&team.seats[0], team.seats[0].propose("a"));
    let command: Value = alice.ok(&["next"])["tasks"]["shown"][0]["command"].clone();
    assert_eq!(
        command,
        format!("git quorum check {} --name tests", &proposal[..12])
    );
    let (mut watch, mut lines) = start(alice, &["watch", "--checks"]);
    assert!(lines.any(|line| line.contains("Z checking")));
    let due = tasks(alice);
    // SIGTERM also ends the command.
    let mut kill = team.world.command("sh", &alice.dir);
    kill.args(["-c", &format!("kill {}", watch.0.id())])
        .status()
        .unwrap();
    watch.0.wait().unwrap();
    assert_eq!(due, [""; 0]);
}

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
