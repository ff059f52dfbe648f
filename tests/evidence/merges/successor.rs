//! A new ledger takes over a branch that a forge merges.

use git_quorum::charter::Charter;
use git_quorum::id::Oid;
use git_quorum::ledger::{GenesisPayload, LastDecision, Succession};
use serde_json::json;

use super::scene::{Scene, column, failing};
use crate::forge_lab::{OWNER, files, git_objects, main_branch, team, veto};
use crate::lab::{Lab, NONCE, name};

/// Publishes a successor that one voter has made by hand. Returns its id.
fn offer(scene: &Scene, charter: Charter, item: Option<LastDecision>) -> String {
    let payload = GenesisPayload {
        charter,
        member: name("alice"),
        nonce: NONCE,
        succeeds: Some(Succession {
            decided: Vec::from_iter(item),
            ledger: scene.forge.lab.ledger,
            text: "The keys are lost.".to_owned(),
        }),
        v: 4,
    };
    let lab = Lab::with_genesis(scene.forge.objects.format, &payload);
    let genesis = &lab.made[0];
    git_objects::write_loose(&scene.server, genesis.oid, "commit", &genesis.raw);
    let id = lab.ledger.to_string();
    let waiting = format!("refs/quorum-successor/{}", &id[..16]);
    files::write_ref(&scene.server, &waiting, genesis.oid);
    id
}

fn item(scene: &Scene, value: Oid) -> Option<LastDecision> {
    Some(LastDecision {
        decision: scene.forge.lab.made.last().unwrap().id,
        name: main_branch(),
        value: Some(value),
    })
}

#[test]
#[ignore = "takes long"]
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

#[test]
fn a_successor_that_would_drop_a_gap_is_refused() {
    let mut scene = Scene::new();
    scene.push("pushed");
    let start = scene.forge.start;
    let main = scene.forge.main;
    let elsewhere = scene.forge.commit_on(start, &[("other", "1\n")]);
    let owner = scene.owner();
    let charter = |start| team(&["alice"], start);
    for (charter, item) in [
        (charter(Some(start)), None),
        (charter(Some(main)), item(&scene, main)),
        (charter(None), item(&scene, main)),
        (charter(Some(start)), item(&scene, elsewhere)),
    ] {
        let id = offer(&scene, charter, item);
        owner.no(6, "NOT_A_SUCCESSOR", &["switch-ledger", &id, "--accept"]);
    }
    let id = offer(&scene, charter(Some(start)), item(&scene, main));
    owner.ok(&["switch-ledger", &id, "--accept"]);
}

#[test]
fn a_gap_that_only_entries_outside_the_inheritance_show_is_named() {
    let mut scene = Scene::new();
    let start = scene.forge.start;
    let merged = scene.merge("first");
    let before_the_veto = item(&scene, merged.after);
    scene.forge.sign(&[OWNER], veto(merged.proposal, start));
    let auditor = scene.member("dave");
    let id = offer(&scene, team(&["alice"], Some(start)), before_the_veto);
    let (_, notes) = auditor.noted(&["switch-ledger", &id]);
    let warning = format!("to be gaps: {}", merged.after.short());
    assert!(notes.contains(&warning), "{notes}");
}
