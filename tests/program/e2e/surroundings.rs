//! Tests several kinds of repositories and keys, and refs that were moved without a decision.

use serde_json::json;
use testutils::world::{Team, World};

#[test]
fn a_ledger_founded_while_the_remote_is_away_is_pushed_later() {
    let world = World::new();
    let server = world.server("server.git");
    let [one, two] = ["one", "two"].map(|name| world.seat(name, server.to_str().unwrap()));
    let key = world.key("alice");
    let member = format!("alice={}.pub", key.display());
    let args = [
        "init",
        "--as",
        "alice",
        "--key",
        key.to_str().unwrap(),
        "--member",
        &member,
        "--protect",
        "main",
    ];
    one.git(&["remote", "set-url", "origin", "/nowhere"]);
    let away = one.no(4, "UNREACHABLE", &args);
    let ledger = one.git(&["config", "quorum.ledger"]);
    assert!(
        away["message"].as_str().unwrap().contains(&ledger),
        "{away}"
    );
    one.git(&["remote", "set-url", "origin", server.to_str().unwrap()]);
    one.sync();
    assert_eq!(
        two.ok(&["join", "--genesis", &ledger])["ledger"],
        json!(ledger)
    );

    // Somebody else creates a ledger at the same time. The two must not be confused.
    let three = world.seat("three", server.to_str().unwrap());
    let exists = three.no(
        4,
        "LEDGER_EXISTS",
        &[&args[..], &["--protect", "other"]].concat(),
    );
    assert!(
        exists["hint"].as_str().unwrap().contains("join"),
        "{exists}"
    );
    // Nothing was created there, so nothing can be pushed later.
    three.no(3, "NO_LEDGER", &["status"]);
    // A genesis ref without a genesis entry must not disturb anybody.
    let blob = world.store(&server, "blob", b"\x1b[31m");
    world.git(
        &server,
        &["update-ref", "refs/quorum/0123456789abcdef/genesis", &blob],
    );
    let four = world.seat("four", server.to_str().unwrap());
    assert_eq!(four.ok(&["join"])["ledger"], json!(ledger));
    four.no(3, "NOT_FOUND", &["join", "--genesis", "ffff"]);
    two.no(3, "NOT_FOUND", &["join", "--genesis", &"0".repeat(64)]);
}

#[test]
fn a_repository_without_a_remote_reports_that_nothing_is_exchanged() {
    let team = Team::new(&["alice"]);
    let alice = &team.seats[0];
    let says = "This repository has no remote, so nothing was synced";
    assert!(!alice.noted(&["sync"]).1.contains(says));
    alice.git(&["remote", "remove", "origin"]);
    alice.no(3, "NO_REMOTE", &["sync"]);
    assert!(!alice.noted(&["sync", "--local"]).1.contains(says));
    // From now on only this repository has the ledger.
    assert!(alice.noted(&["sync"]).1.contains(says));
}

#[test]
fn keygen_puts_no_private_key_where_git_add_would_take_it() {
    let world = World::new();
    let server = world.server("server.git");
    let seat = world.seat("one", server.to_str().unwrap());
    seat.commit(".gitignore", "/ignored/\n");
    seat.works("ln -s one ../link");
    for directory in [".", "keys", "../link/new/keys", "../absent/../one"] {
        seat.no(2, "BAD_PATH", &["keygen", "alice", "--dir", directory]);
    }
    for directory in ["../keys", "ignored", ".git/keys"] {
        seat.ok(&["keygen", "alice", "--dir", directory]);
    }
    let made = seat.ok(&["keygen", "alice"]);
    assert_eq!(
        made["private"],
        seat.state.join("keys/alice").to_str().unwrap()
    );
    assert_eq!(seat.git(&["status", "--porcelain"]), "");
}
