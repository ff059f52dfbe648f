//! `verify` on a forge branch.

use std::process::Stdio;
use std::time::{Duration, Instant};

use git_quorum_core::ledger::LedgerRefs;
use serde_json::json;
use testutils::fixtures::evidence::merges::scene::{
    Scene, add_four_gaps, column, failing, passing, report,
};
use testutils::forge_lab::git_objects::loose_path;
use testutils::forge_lab::{HONEST, LIAR, revocation};

#[test]
fn each_way_around_the_quorum_is_a_gap_in_verify_and_audit() {
    let mut scene = Scene::new();
    scene.merge("first");
    let gaps = add_four_gaps(&mut scene.forge).map(|it| it.to_string());
    scene.merge("last");
    let auditor = scene.auditor();

    let audited = auditor.ok(&["audit"]);
    assert_eq!(audited["violations"][0]["kind"], "not-backed");
    for branch in [&failing(&auditor, &[]), &audited["forge_branches"][0]] {
        let open = &branch["open_gaps"];
        assert_eq!(column(open, "commit"), gaps);
        let causes = ["no-receipt", "objection", "before-clearance", "bad-receipt"];
        assert_eq!(column(open, "cause"), causes);
        assert_eq!(open["shown"][1]["request"]["number"], 2);
        // Only the liar names a request for the last gap.
        assert_eq!(open["shown"][3].get("request"), None);
        assert_eq!(column(&branch["merges"], "result"), ["backed"; 2]);
    }
    for format in ["text", "md", "html", "csv"] {
        let report = report(&auditor, format);
        assert!(gaps.iter().all(|it| report.contains(&it[..12])), "{report}");
        assert!(report.contains("was merged over an objection"), "{report}");
        assert!(!report.contains("not landed"), "{report}");
    }
}

#[test]
fn one_member_cannot_give_a_direct_push_another_cause() {
    let mut scene = Scene::new();
    let request = scene.forge.cleared(&[("new", "1\n")]);
    let start = scene.forge.start;
    scene.forge.sign(&HONEST, revocation(request.id, start));
    let claim = scene.forge.merge_as(&request, &[("other", "1\n")]);
    scene.forge.sign(&[LIAR, "erin", "frank"], claim);
    let branch = failing(&scene.auditor(), &[]);
    assert_eq!(column(&branch["open_gaps"], "cause"), ["bad-receipt"]);
    assert_eq!(column(&branch["open_gaps"], "receipt"), ["REVOKED"]);
}

#[test]
fn a_local_branch_that_is_behind_the_forge_is_not_rewritten() {
    let mut scene = Scene::new();
    let old = scene.merge("first").after;
    let auditor = scene.auditor();
    let stale = scene.forge.cleared(&[("stale", "1\n")]);
    scene.merge("second");
    let receipt = scene.forge.squash(&stale);
    scene.forge.record(receipt);
    scene.fetch(&auditor);

    for args in [&[][..], &["main", "--backed"], &["origin/main"]] {
        let branch = passing(&auditor, &[args, &["--offline"]].concat());
        assert_eq!(branch["value"], json!(scene.forge.main));
        assert_eq!(branch["place"], "refs/remotes/origin/main");
        assert_eq!(branch["local"], json!(old));
        assert_eq!(branch["counts"]["backed"], 3);
        assert_eq!(branch["on_checked_tree"], 2);
    }
    assert!(!auditor.dir.join(".git/quorum/walks").exists());
}

#[test]
fn an_earlier_commit_passes_unless_it_is_intermediate_or_follows_a_gap() {
    let mut scene = Scene::new();
    let start = scene.forge.start;
    let request = scene
        .forge
        .open_from(start, &[&[("a", "1\n")], &[("b", "1\n")]]);
    scene.forge.clear(&request);
    let rebased = scene.forge.rebase(&request);
    scene.forge.record(rebased);
    scene.push("gap");
    scene.merge("last");
    let auditor = scene.auditor();

    let branch = passing(&auditor, &["main", "--at", "HEAD~2"]);
    assert_eq!(branch["counts"]["gaps"], 0);
    for (commit, why) in [
        ("HEAD~3", "inside a rebased request"),
        ("HEAD", "1 commit that no clearance backs"),
        ("HEAD~5", "among its first parents"),
    ] {
        let args = ["verify", "main", "--at", commit];
        let message = auditor.no(7, "VERIFICATION_FAILED", &args)["message"].to_string();
        assert!(message.contains(why), "{message}");
    }
}

#[test]
fn missing_objects_are_reported_as_missing() {
    let mut scene = Scene::new();
    let receipt = scene.merge("first");
    let auditor = scene.clone_as("auditor");
    let prefix = LedgerRefs::of(scene.forge.lab.ledger).prefix().to_owned();
    let refspecs = ["genesis", "lane/*"].map(|it| format!("{prefix}{it}:{prefix}{it}"));
    auditor.git(&["fetch", "-q", "origin", &refspecs[0], &refspecs[1]]);
    let ledger = scene.forge.lab.ledger.to_string();
    let branch = failing(&auditor, &["--genesis", &ledger, "--offline"]);
    assert_eq!(column(&branch["open_gaps"], "cause"), ["missing-objects"]);

    scene.merge("second");
    scene.publish();
    let lost = loose_path(&scene.server, receipt.after);
    std::fs::remove_file(lost).unwrap();
    let server = auditor.at(scene.server.clone());
    let refused = server.no(7, "INCOMPLETE_CLONE", &["verify", "--genesis", &ledger]);
    let message = refused["message"].to_string();
    assert!(message.contains(&receipt.after.to_string()), "{message}");
}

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
        let stale = auditor.run(&[command, "--offline"]);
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
    passing(&auditor, &["--offline"]);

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

#[test]
fn commits_beside_a_cleared_request_are_not_approved_by_its_merge() {
    let mut scene = Scene::new();
    let forge = &mut scene.forge;
    let request = forge.cleared(&[("new", "1\n")]);
    let evil = forge.commit_on(forge.main, &[("backdoor", "1\n")]);
    let files = forge.objects.files(request.head.commit);
    let disguise = forge.commit(&[evil, request.head.commit], &files, None);
    let merge = forge.commit(&[forge.main, disguise], &files, None);
    let receipt = forge.move_for(&request, merge);
    forge.record(receipt);

    let auditor = scene.auditor();
    let audit = auditor.ok(&["audit", "--commits"]);
    assert_eq!(audit["verdict"], "with-exceptions");
    for (commit, status) in [(evil, "bypass"), (request.head.commit, "approved")] {
        let mut rows = audit["commits"].as_array().unwrap().iter();
        let row = rows.find(|it| it["commit"] == json!(commit)).unwrap();
        assert_eq!(row["status"], status);
        let why = auditor.run(&["why", &commit.to_string()]);
        assert_eq!(why.code == 0, status == "approved", "{why:?}");
    }
}
