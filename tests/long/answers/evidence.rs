//! The long stories that go with `tests/program/answers/evidence.rs`.

use git_quorum_audit::dsse::Envelope;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use insta::assert_snapshot;
use serde_json::Value;
use testutils::fixtures::answers::stage::Stage;
use testutils::fixtures::answers::story::team;
use testutils::lab::{approve, review};

#[test]
fn two_copies_are_compared_lane_by_lane() {
    let mut stage = Stage::new();
    let seats = team(&stage);
    let alice = &seats[0];
    assert_snapshot!("compare_same", stage.show(alice, &["compare", "origin"]));

    stage.commit(alice, "main.rs", "fn main() { hello() }\n");
    let proposed = alice.ok(&["propose", "-m", "Say hello"]);
    let proposal: EntryId = proposed["id"].as_str().unwrap().parse().unwrap();
    let world = stage.world.clone();
    let copy = ["clone", "-q", "--mirror", "server.git", "copy.git"];
    world.git(&world.path(""), &copy);
    let genesis = world.load(&stage.server).tally.dag().ledger();
    let lane = format!("refs/quorum/{}/lane/dave", &genesis.to_string()[..16]);
    let said = [approve(proposal), review(proposal, Verdict::Reject)];
    let servers = [stage.server.clone(), world.path("copy.git")];
    for (server, said) in servers.iter().zip(said) {
        let (_, commit) = world.forge(server, "dave", &[genesis, proposal], vec![said]);
        world.git(server, &["update-ref", &lane, &commit.to_string()]);
    }
    alice.ok(&["sync"]);
    let compare = ["compare", "../copy.git"];
    assert_snapshot!("compare_forked", stage.show(alice, &compare));
}

#[test]
fn a_checkpoint_is_written_and_compared() {
    let mut stage = Stage::new();
    let seats = team(&stage);
    let alice = &seats[0];
    stage.commit(alice, "main.rs", "fn main() { hello() }\n");
    alice.ok(&["propose", "-m", "Say hello"]);
    let run = alice.run(&["checkpoint", "-o", "../seen.json"]);
    assert_eq!(run.code, 0, "{run:?}");
    assert_snapshot!("checkpoint", stage.readable(&run.out));
    stage.answer(alice, &["checkpoint", "-o", "../again.json"]);
    let compare = ["compare", "../seen.json"];
    assert_snapshot!("compare_checkpoint", stage.show(alice, &compare));
}

/// SLSA v1.2 names these fields ("Source Verification Summary Attestation").
#[test]
fn an_attestation_has_the_form_that_slsa_defines() {
    let mut stage = Stage::new();
    let seats = team(&stage);
    let alice = &seats[0];
    stage.commit(alice, "main.rs", "fn main() { hello() }\n");
    let proposed = alice.ok(&["propose", "-m", "Say hello"]);
    let proposal = proposed["id"].as_str().unwrap();
    for seat in &seats[1..] {
        seat.ok(&["review", proposal, "--approve"]);
    }
    for seat in seats.iter().chain(&seats) {
        seat.ok(&["sync"]);
    }
    alice.ok(&["land"]);
    alice.ok(&["sync"]);
    let key = stage.key("auditor");
    let attest = |file| {
        let named = ["--resource-uri", "git+https://example.org/x.git"];
        let verifier = ["--verifier", "https://example.org/audit"];
        let args = ["attest", "main", "--key", &key, "-o", file, "--level", "3"];
        [&args[..], &named, &verifier].concat()
    };
    let run = alice.run(&attest("../main.json"));
    assert_eq!(run.code, 0, "{run:?}");
    assert_snapshot!("attest", stage.readable(&run.out));
    stage.answer(alice, &attest("../again.json"));

    let text = std::fs::read(stage.world.path("main.json")).unwrap();
    let envelope: Envelope = serde_json::from_slice(&text).unwrap();
    assert_eq!(envelope.payload_type, "application/vnd.in-toto+json");
    let statement: Value = serde_json::from_str(&envelope.text().unwrap()).unwrap();
    let version = format!("\"{}\"", env!("CARGO_PKG_VERSION"));
    let pretty = serde_json::to_string_pretty(&statement).unwrap();
    let golden = stage.readable(&pretty.replace(&version, "\"VERSION\""));
    assert_snapshot!("attestation", golden);
}
