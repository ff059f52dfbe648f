//! The long stories that go with `tests/program/answers/story.rs`.

use insta::assert_snapshot;
use testutils::fixtures::answers::stage::Stage;
use testutils::fixtures::answers::story::team;

#[test]
fn a_revision_is_proposed_compared_and_watched() {
    let mut stage = Stage::new();
    let seats = team(&stage);
    let [alice, bob, carol, dave] = seats.as_slice() else {
        panic!()
    };
    assert_snapshot!("next_nothing", stage.show(alice, &["next"]));
    stage.commit(alice, "main.rs", "fn main() { panic!(\"hello\"); }\n");
    let first = alice.ok(&["propose", "-m", "Say hello"]);
    let first = &first["id"].as_str().unwrap()[..12];
    bob.ok(&["review", first, "--reject", "-m", "It panics."]);
    carol.ok(&["review", first, "--reject"]);
    assert_snapshot!("watch_once", stage.show(dave, &["watch", "--once"]));
    alice.ok(&["sync"]);
    assert_snapshot!("next_revise", stage.show(alice, &["next"]));
    assert_snapshot!("status_mine", stage.show(alice, &["status", "--mine"]));

    stage.commit(alice, "main.rs", "fn main() { println!(\"hello\"); }\n");
    let revise = ["propose", "--replaces", first];
    assert_snapshot!("propose_replaces", stage.show(alice, &revise));
    let second = alice.ok(&revise)["id"].as_str().unwrap()[..12].to_owned();
    bob.ok(&["sync"]);
    assert_snapshot!("next_review", stage.show(bob, &["next"]));
    let since = ["show", &second, "--since", first];
    assert_snapshot!("show_since", stage.show(bob, &since));
}

#[test]
fn charters_are_shown_and_proposed() {
    let mut stage = Stage::new();
    let seats = team(&stage);
    let alice = &seats[0];
    assert_snapshot!("charter_show", stage.show(alice, &["charter", "show"]));
    assert_snapshot!("allowed_signers", stage.show(alice, &["allowed-signers"]));
    let toml = alice.run(&["charter", "show", "--toml"]);
    assert_snapshot!("charter_show_toml", stage.readable(&toml.out));
    let next = toml
        .out
        .replace("own_approval_counts = true", "own_approval_counts = false");
    std::fs::write(alice.dir.join("next.toml"), next).unwrap();
    let propose = [
        "charter",
        "propose",
        "--file",
        "next.toml",
        "-m",
        "Ask others",
    ];
    assert_snapshot!("charter_propose", stage.show(alice, &propose));
    let id = alice.ok(&propose)["id"].as_str().unwrap().to_owned();
    assert_snapshot!("withdraw", stage.show(alice, &["withdraw", &id[..12]]));
}

#[test]
fn answers_that_depend_on_the_machine_follow_their_schema() {
    let stage = Stage::new();
    let seats = team(&stage);
    let alice = &seats[0];
    stage.answer(alice, &["keygen", "erin"]);
    stage.answer(alice, &["install"]);
    stage.answer(alice, &["doctor"]);
    stage.answer(alice, &["uninstall"]);
    let server = alice.at(stage.server.clone());
    stage.answer(&server, &["install", "--server"]);
    stage.answer(&server, &["doctor"]);
    stage.answer(&server, &["uninstall", "--server", "--yes"]);
    stage.answer(alice, &["schema", "status"]);
}
