//! A new ledger takes over a branch that a forge merges.

use git_quorum_core::charter::Charter;
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::{GenesisPayload, LastDecision, Succession};
use testutils::fixtures::evidence::merges::scene::Scene;
use testutils::forge_lab::{OWNER, files, git_objects, main_branch, team, veto};
use testutils::lab::{Lab, NONCE, name};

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
