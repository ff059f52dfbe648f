//! The long stories that go with `tests/program/evidence/merges/verify.rs`.

use std::process::Stdio;
use std::time::{Duration, Instant};

use testutils::fixtures::evidence::merges::scene::{Scene, failing, passing};

#[test]
fn an_observer_who_joined_before_a_receipt_is_told_to_sync_or_fetches_it() {
    let mut scene = Scene::new();
    let ledger = scene.forge.lab.ledger.to_string();
    let request = scene.forge.cleared(&[("new", "1\n")]);
    let receipt = scene.forge.squash(&request);
    let auditor = scene.clone_as("auditor");
    auditor.ok(&["join", "--genesis", &ledger]);
    let fetched = auditor.run(&["verify", "--genesis", &ledger]);
    assert_eq!(fetched.code, 7);
    assert!(!fetched.err.contains("git quorum sync"), "{}", fetched.err);

    scene.forge.record(receipt);
    scene.publish();
    for command in ["verify", "audit"] {
        let stale = auditor.run(&[command]);
        let printed = format!("{}{}", stale.out, stale.err);
        assert!(printed.contains("first run `git quorum sync`"), "{printed}");
    }
    let branch = passing(&auditor, &["--genesis", &ledger]);
    assert_eq!(branch["counts"]["backed"], 1);
}

#[test]
fn a_leftover_promisor_file_is_named_with_its_cure() {
    let mut scene = Scene::new();
    scene.merge("first");
    let auditor = scene.auditor();
    let file = auditor.dir.join(".git/objects/pack/pack-1.promisor");
    std::fs::write(&file, "").unwrap();
    let refused = auditor.run(&["verify"]);
    assert_eq!(refused.code, 7);
    for part in ["pack-1.promisor", "git fsck --connectivity-only"] {
        assert!(refused.err.contains(part), "{}", refused.err);
    }
    std::fs::remove_file(file).unwrap();
    passing(&auditor, &[]);
}

#[test]
fn a_check_waits_for_the_receipt_of_a_fresh_merge() {
    let mut scene = Scene::new();
    let request = scene.forge.cleared(&[("new", "1\n")]);
    let auditor = scene.auditor();
    let receipt = scene.forge.squash(&request);
    scene.publish();
    passing(&auditor, &[]);

    let mut command = scene
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &auditor.dir);
    command.args(["verify", "--wait", "120"]);
    let waiting = command.stdout(Stdio::piped()).spawn().unwrap();
    let deadline = Instant::now() + Duration::from_secs(120);
    while auditor.git(&["rev-parse", "origin/main"]) != receipt.after.to_string() {
        assert!(Instant::now() < deadline, "the command never fetches");
        std::thread::sleep(Duration::from_millis(50));
    }
    scene.forge.record(receipt);
    scene.publish();
    let output = waiting.wait_with_output().unwrap();
    assert!(output.status.success(), "{output:?}");

    scene.push("gap");
    scene.publish();
    assert_eq!(failing(&auditor, &["--wait", "1"])["counts"]["gaps"], 1);
}
