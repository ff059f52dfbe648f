//! The long stories that go with `tests/program/evidence/merges/successor.rs`.

use serde_json::json;
use testutils::fixtures::evidence::merges::scene::{Scene, column, failing};
use testutils::forge_lab::OWNER;

#[test]
fn a_successor_inherits_the_merges_and_the_gaps() {
    let mut scene = Scene::new();
    scene.merge("first");
    let owner = scene.owner();
    let gap = scene.push("pushed");
    scene.publish();
    let key = scene.world.key(OWNER).display().to_string();
    let member = format!("{OWNER}={key}.pub");
    let mut args = vec![
        "init",
        "--succeeds",
        "The keys are lost.",
        "--protect",
        "main",
    ];
    args.extend(["--as", OWNER, "--key", &key, "--member", &member]);
    let founded = owner.ok(&args);
    let new = founded["ledger"].as_str().unwrap();
    assert_eq!(owner.ok(&args)["ledger"], new);

    let (_, notes) = owner.noted(&["switch-ledger", new, "--accept"]);
    assert!(notes.contains("inherits 1 open gap"), "{notes}");
    owner.ok(&["sync"]);
    let branch = failing(&owner, &[]);
    assert_eq!(column(&branch["open_gaps"], "commit"), [&gap]);
    assert_eq!(column(&branch["open_gaps"], "cause"), ["inherited"]);
    let old = json!(scene.forge.lab.ledger);
    assert_eq!(branch["merges"]["shown"][0]["earlier_ledger"], old);
    owner.ok(&["why", "first:1"]);

    owner.ok(&["acknowledge", "--all", "-m", "Hotfix."]);
    assert_eq!(owner.ok(&["verify"])["unexplained"]["shown"], json!([]));
}
