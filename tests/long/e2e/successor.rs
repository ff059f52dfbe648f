//! Tests how a team continues in a new ledger after it has lost too many keys, and attempts to
//! misuse this.

use serde_json::{Value, json};
use testutils::world::{Seat, Team, id};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// A team of four on a gated server that has decided one change.
fn team() -> (Team, String) {
    let team = Team::with_seats(&FOUR, 4);
    let alice = &team.seats[0];
    alice
        .at(team.server.clone())
        .ok(&["install", "--server", "--auto-land"]);
    let first = alice.propose("first");
    for seat in &team.seats[1..] {
        seat.approve(&first);
    }
    team.settle(&first);
    team.sync(1);
    (team, first)
}

/// The command with which the first of these members creates a successor.
fn found(team: &Team, members: &[&str]) -> Vec<String> {
    let key = |member: &str| team.world.key(member).display().to_string();
    let founder = members[0];
    let why = "The others lost their keys.";
    let mut args: Vec<String> = [
        "init",
        "--succeeds",
        why,
        "--protect",
        "main",
        "--as",
        founder,
    ]
    .map(str::to_owned)
    .into();
    args.extend(["--key".to_owned(), key(founder)]);
    for member in members {
        args.extend([
            "--member".to_owned(),
            format!("{member}={}.pub", key(member)),
        ]);
    }
    args
}

fn ok(seat: &Seat, args: &[String]) -> Value {
    let args: Vec<_> = args.iter().map(String::as_str).collect();
    seat.ok(&args)
}

#[test]
fn two_members_of_four_go_on_with_a_new_ledger() {
    let (team, first) = team();
    let [alice, bob, ..] = team.seats.as_slice() else {
        panic!()
    };
    let old = alice.git(&["config", "quorum.ledger"]);
    let ledger = ok(alice, &found(&team, &["alice", "bob"]))["ledger"]
        .as_str()
        .unwrap()
        .to_owned();
    // The same command again does not found a second successor.
    assert_eq!(
        ok(alice, &found(&team, &["alice", "bob"]))["ledger"],
        json!(ledger)
    );

    let seen = bob.ok(&["switch-ledger", &ledger]);
    assert_eq!(seen["accepted"], json!(false));
    assert_eq!(seen["staying"], json!(["alice", "bob"]));
    assert_eq!(seen["leaving"], json!(["carol", "dave"]));
    assert_eq!(seen["refs"][0]["decision"], json!(first));
    assert_eq!(
        bob.git(&["config", "quorum.ledger"]),
        old,
        "nothing was changed"
    );

    let server = alice.at(team.server.clone());
    for seat in [&server, alice, bob] {
        seat.ok(&["switch-ledger", &ledger, "--accept"]);
    }
    alice.sync();
    bob.sync();
    let next = alice.propose("next");
    assert_eq!(
        alice.ok(&["show", &next])["proposal"]["accepts"],
        json!(null)
    );
    bob.approve(&next);
    for _ in 0..5 {
        alice.sync();
        bob.sync();
    }
    let landed = team
        .world
        .git(&team.server, &["log", "-1", "--format=%s", "main"]);
    assert_eq!(landed, "next");
    alice.ok(&["verify"]);
    // The server accepts nothing more for the old ledger.
    let carol = &team.seats[2];
    carol.no(6, "REFUSED", &["ask", "storage", "-m", "Which one?"]);
    // The new ledger has decided something, so there is no way back.
    alice.no(6, "ALREADY_DECIDED", &["switch-ledger", &old, "--accept"]);
}

#[test]
fn a_succession_can_be_undone_until_the_new_ledger_has_a_decision() {
    let (team, _) = team();
    let alice = &team.seats[0];
    let old = alice.git(&["config", "quorum.ledger"]);
    let founded = ok(alice, &found(&team, &["alice"]));
    let ledger = founded["ledger"].as_str().unwrap();
    alice.ok(&["switch-ledger", ledger, "--accept"]);
    let back = alice.ok(&["switch-ledger", &old, "--accept"]);
    assert_eq!(back["goes_back"], json!(true));
    alice.sync();
    assert_eq!(alice.ok(&["status"])["ledger"], json!(old));
}

#[test]
fn no_successor_is_founded_while_a_quorum_remains() {
    let (team, _) = team();
    let alice = &team.seats[0];
    let args = found(&team, &["alice", "bob", "carol"]);
    let args: Vec<_> = args.iter().map(String::as_str).collect();
    alice.no(6, "QUORUM_REMAINS", &args);
}

#[test]
fn a_member_refuses_a_successor_that_lacks_a_known_decision() {
    let (team, _) = team();
    let [alice, bob, carol, dave] = team.seats.as_slice() else {
        panic!()
    };
    // Dave creates a successor. Then the others decide another proposal.
    let founded = ok(dave, &found(&team, &["dave"]));
    let ledger = founded["ledger"].as_str().unwrap().to_owned();
    let second = alice.propose("second");
    for seat in [bob, carol] {
        seat.approve(&second);
    }
    team.settle(&second);
    bob.no(
        6,
        "NOT_A_SUCCESSOR",
        &["switch-ledger", &ledger, "--accept"],
    );
    alice.at(team.server.clone()).no(
        6,
        "NOT_A_SUCCESSOR",
        &["switch-ledger", &ledger, "--accept"],
    );
    assert_eq!(id(&bob.ok(&["status", &second])), second);
}

#[test]
fn a_repository_follows_only_one_of_two_successors() {
    let (team, _) = team();
    let [alice, bob, ..] = team.seats.as_slice() else {
        panic!()
    };
    let ledgers = [(alice, "alice"), (bob, "bob")].map(|(seat, name)| {
        let founded = ok(seat, &found(&team, &[name]));
        founded["ledger"].as_str().unwrap().to_owned()
    });
    let carol = &team.seats[2];
    carol.ok(&["switch-ledger", &ledgers[0], "--accept"]);
    carol.no(
        6,
        "NOT_A_SUCCESSOR",
        &["switch-ledger", &ledgers[1], "--accept"],
    );
}
