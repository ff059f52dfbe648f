//! Certificates, attestations, checkpoints and exports of a forge branch.

use std::path::Path;

use git_quorum_audit::certificate::{Certificate, check};
use git_quorum_audit::dsse::Envelope;
use serde_json::{Value, json};
use testutils::fixtures::evidence::merges::scene::{Scene, column, failing};
use testutils::forge_lab::{OWNER, acknowledge};
use testutils::needs::present;

fn statement(file: &Path) -> Value {
    let envelope: Envelope = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
    serde_json::from_str(&envelope.text().unwrap()).unwrap()
}

#[test]
fn the_certificate_of_a_clearance_never_passes_for_a_move_of_the_branch() {
    let mut scene = Scene::new();
    let id = scene.merge("first").proposal.to_string();
    let auditor = scene.auditor();
    let (written, notes) = auditor.noted(&["certificate", &id, "-o", "cert"]);
    assert!(notes.contains("does not prove"), "{notes}");

    let digest = written["charter"].as_str().unwrap();
    let args = ["check-certificate", "cert", "--charter", digest];
    let checked = auditor.ok(&args);
    assert_eq!(checked["clearance"]["proposal"], id);
    assert_eq!(checked.get("to"), None);
    let text = auditor.run(&args).out;
    assert!(text.starts_with("cleared: ") && text.contains("does not prove"));

    let bytes = std::fs::read(auditor.dir.join("cert")).unwrap();
    let certificate: Certificate = serde_json::from_slice(&bytes).unwrap();
    assert!(check(&certificate).is_err());
}

#[test]
fn only_a_branch_that_passes_is_attested_and_its_gaps_are_counted() {
    let mut scene = Scene::new();
    let before = scene.merge("first").after;
    scene.push("pushed");
    let auditor = scene.auditor();
    let key = scene.world.key("auditor");
    let args = [
        "attest",
        "main",
        "--key",
        key.to_str().unwrap(),
        "-o",
        "out",
    ];
    auditor.no(7, "VERIFICATION_FAILED", &args);

    let main = scene.forge.main;
    scene
        .forge
        .sign(&[OWNER], acknowledge(Some(before), Some(main), &[]));
    scene.fetch(&auditor);
    auditor.no(6, "LEVEL_NOT_MET", &[&args[..], &["--level", "2"]].concat());
    auditor.ok(&args);
    let signed = statement(&auditor.dir.join("out"));
    assert_eq!(signed["predicateType"], "urn:git-quorum:merges:v1");
    assert_eq!(signed["subject"][0]["digest"], json!({"gitCommit": main}));
    let ledger = scene.forge.lab.ledger;
    let expected = json!({
        "backed": 1, "charter": ledger, "gaps": 1, "intermediate": 0, "ledger": ledger,
        "mergedDifferently": 0, "ref": "refs/heads/main", "start": scene.forge.start,
    });
    assert_eq!(signed["predicate"], expected);
}

#[test]
fn a_checkpoint_names_no_decision_for_a_forge_branch() {
    let mut scene = Scene::new();
    let main = scene.merge("first").after;
    let auditor = scene.auditor();
    auditor.ok(&["checkpoint", "-o", "seen"]);
    let refs = &statement(&auditor.dir.join("seen"))["predicate"]["refs"];
    let expected = json!([{"decision": null, "ref": "refs/heads/main", "value": main}]);
    assert_eq!(*refs, expected);
    scene.merge("second");
    scene.fetch(&auditor);
    assert_eq!(auditor.ok(&["compare", "seen"])["relation"], "ahead");
}

#[test]
#[cfg_attr(not(has_openssl), ignore = "the script needs OpenSSL 3 and Python 3")]
fn an_export_has_all_that_a_walk_needs_and_its_script_only_repeats_the_report_on_the_branch() {
    let mut scene = Scene::new();
    scene.merge("inherited");
    scene.publish();
    scene.forge.succeed();
    scene.merge("first");
    let gap = scene.push("pushed");
    let auditor = scene.auditor();
    assert_eq!(auditor.ok(&["export", "../evidence"])["violations"], 1);

    let ledger = scene.forge.lab.ledger.to_string();
    let mut script = scene.world.command("sh", &scene.world.path("evidence"));
    let output = present(script.args(["verify.sh", &ledger]).output().ok(), "sh");
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(text.contains("NOT CHECKED, because a forge"), "{text}");
    assert!(
        text.contains("\nFAILED: according to the report, OPEN GAP"),
        "{text}"
    );

    let imported = auditor.at(scene.world.server("imported.git"));
    imported.git(&["fetch", "-q", "../evidence/ledger.bundle", "refs/*:refs/*"]);
    let branch = failing(&imported, &["--genesis", &ledger]);
    assert_eq!(column(&branch["open_gaps"], "commit"), [&gap]);
    assert_eq!(branch["counts"]["backed"], 2);
}
