//! What gets past the quorum, and how both verifiers report it.

use git_quorum_core::ledger::Receipt;
use git_quorum_forge::CheckState;
use serde_json::json;
use testutils::fixtures::requests::hosted::{Hosted, STATUS};
use testutils::fixtures::requests::posts::EXPECT_CI;

/// Lets the owner's key claim that a range of `main` is the merge of the proposal of a request.
fn sign_false_receipt(hosted: &Hosted, number: u64, before: &str, after: &str) {
    let world = &hosted.solo.world;
    let gated = hosted.solo.panel().join("repo.git");
    let loaded = world.load(&gated);
    let (tally, dag) = (&loaded.tally, loaded.tally.dag());
    let receipt = Receipt {
        after: after.parse().unwrap(),
        before: before.parse().unwrap(),
        proposal: tally.proposals_of_request(&tally.periods()[0], number)[0],
    };
    let owner = "owner".parse().unwrap();
    let mut parents = dag.tips(&owner);
    parents.extend(dag.tips(&"a".parse().unwrap()));
    let parents = Vec::from_iter(parents.iter().map(|it| dag.entry(*it).id));
    let (_, commit) = world.forge(&gated, "owner", &parents, vec![receipt.into()]);
    let lane = loaded.refs.lane(&owner);
    world.git(&gated, &["update-ref", &lane, &commit.to_string()]);
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn every_way_around_the_quorum_is_a_gap_in_both_verifiers_and_work_goes_on() {
    let hosted = Hosted::new(&[EXPECT_CI]);
    let (project, ann, bob) = (&hosted.project, &hosted.ann, &hosted.bob);
    let (objected, objected_head) = hosted.cleared("objected", "one");
    let (claimed, _) = hosted.cleared("claimed", "two");
    let (forged, forged_head) = hosted.request("forged", "code", "bug\n");
    hosted.wait_for_status(&forged_head, CheckState::Failure);
    hosted.as_owner(&["reject", &format!("#{objected}"), "-m", "Not now."]);
    // The status is red, or pending if the panel has already proposed the head again.
    assert_ne!(
        hosted.status(&objected_head).unwrap().state,
        CheckState::Success
    );

    // The panel would put its own status back.
    hosted.solo.app.ok(&["stop"]);
    project.post_status(bob, &forged_head, STATUS, "success");
    let by_forged_status = project.merge(bob, forged, "squash");
    project.unprotect("main");
    let over_objection = project.merge(ann, objected, "squash");
    let pushed = project.commit(ann, "main", "hotfix", "fine\n");
    let with_false_receipt = project.commit(ann, "main", "backdoor", "fine\n");
    project.protect("main", &[STATUS]);
    sign_false_receipt(&hosted, claimed, &pushed, &with_false_receipt);
    hosted.solo.start(&[]);

    let (honest, _) = hosted.cleared("honest", "three");
    project.merge(bob, honest, "squash");
    let auditor = hosted.auditor();
    auditor.wait_for(|run| run.out.contains("1 of 5 changes"));
    assert_eq!(auditor.run(&["verify"]).code, 7);
    let gaps = [by_forged_status, over_objection, pushed, with_false_receipt];
    let walk = auditor.second_walk();
    assert_eq!(walk["open_gaps"], json!(gaps));
    let codes = walk["receipts"].to_string();
    assert!(
        codes.contains("REVOKED") && codes.contains("TREE_DIFFERS"),
        "{codes}"
    );

    hosted.solo.app.sync();
    hosted.as_owner(&["acknowledge", "--all", "-m", "We know."]);
    auditor.wait_for(|run| run.code == 0);
    assert_eq!(auditor.second_walk()["passes"], true);
    let audit = auditor.run(&["audit"]).out;
    for gap in &gaps {
        assert!(audit.contains(&gap[..7]), "{gap}: {audit}");
    }
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn a_merge_of_another_head_is_reviewed_afterwards_and_listed_as_different() {
    let hosted = Hosted::new(&[]);
    let project = &hosted.project;
    let (number, head) = hosted.request("work", "code", "fine\n");
    hosted.wait_for_status(&head, CheckState::Success);

    hosted.solo.app.ok(&["stop"]);
    project.commit(&hosted.bob, "work", "more", "fine\n");
    project.unprotect("main");
    project.merge(&hosted.ann, number, "squash");
    hosted.solo.start(&[]);

    let auditor = hosted.wait_until_verified();
    assert_eq!(auditor.second_results(), ["merged-differently"]);
    let audit = auditor.run(&["audit"]).out;
    assert!(audit.contains("Merged differently"), "{audit}");
}

#[test]
fn the_owners_clone_fetches_before_it_verifies_and_names_what_is_stale() {
    let hosted = Hosted::new(&[]);
    let project = &hosted.project;
    let app = &hosted.solo.app;
    let (number, head) = hosted.request("work", "code", "fine\n");
    hosted.wait_for_status(&head, CheckState::Success);
    let merge = project.merge(&hosted.bob, number, "squash");
    hosted.wait_for_words(&head, "Cleared and merged");
    let (verified, notes) = app.noted(&["verify"]);
    assert_eq!(verified["forge_branches"][0]["value"], merge);
    assert!(!notes.contains("out of date"), "{notes}");

    app.ok(&["stop"]);
    for args in [&["verify"][..], &["audit"], &["export", "../evidence"]] {
        let message = app.no(1, "EXCHANGE_INCOMPLETE", args)["message"].to_string();
        assert!(message.contains("does not answer"), "{message}");
    }
    project.unprotect("main");
    project.commit(&hosted.ann, "main", "pushed", "gap\n");
    let stale = app.no(1, "EXCHANGE_INCOMPLETE", &["verify"]);
    assert_eq!(
        stale["data"]["violations"]["shown"][0]["kind"],
        "not-backed"
    );
}
