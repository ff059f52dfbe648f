//! A member's own changes, for which a panel opens the pull request.

use git_quorum_core::id::EntryId;
use serde_json::{Value, json};
use testutils::forge_desk::{ForgeDesk, VOTER};

use super::view;

const WAIT: [&str; 3] = ["propose", "--wait", "--timeout=0"];

/// Runs `propose --wait`, and returns the change, which must be pending.
fn pending(desk: &ForgeDesk) -> EntryId {
    let answer = desk.author.no(8, "PENDING", &WAIT);
    answer["data"]["id"].as_str().unwrap().parse().unwrap()
}

/// Runs `propose --wait`, which must end with this status. Returns all that it prints.
fn said(desk: &ForgeDesk, status: i32) -> String {
    let run = desk.author.run(&WAIT);
    assert_eq!(run.code, status, "{run:?}");
    run.out + &run.err
}

/// Proposes the branch, and takes its change to a clearance.
fn cleared(desk: &ForgeDesk) -> (EntryId, git_quorum_core::id::Oid) {
    let id = pending(desk);
    desk.approve(id);
    let head = desk.open_for(id, 17);
    desk.clear(id, head);
    (id, head)
}

fn readme(line: &str, with: &str) -> String {
    "one\ntwo\nthree\nfour\nfive\nsix\nseven\n".replace(line, with)
}

#[test]
fn the_wait_follows_a_change_to_its_merge_and_then_moves_the_branch() {
    let desk = ForgeDesk::new();
    desk.author.commit("greeting", "hello\n");
    desk.author.commit("farewell", "bye\n");
    let id = pending(&desk);
    desk.approve(id);
    assert!(said(&desk, 8).contains("waits for the panel to open its pull request"));
    let head = desk.open_for(id, 17);
    let waits = said(&desk, 8);
    assert!(waits.contains("it waits for ci to pass"), "{waits}");
    assert!(
        waits.contains("https://example.org/team/app/pulls/17"),
        "{waits}"
    );
    desk.clear(id, head);
    assert!(said(&desk, 8).contains("waits for the forge to merge it"));
    assert_eq!(pending(&desk), id);

    desk.confirm(desk.merge(id, head));
    let landed = desk.author.ok(&WAIT);
    assert_eq!(landed["commit"], desk.main().to_string());
    assert_eq!(
        desk.author.git(&["rev-parse", "HEAD"]),
        desk.main().to_string()
    );
    assert_eq!(
        desk.author.ok(&["status"])["forge_branches"][0]["counts"]["backed"],
        1
    );
}

#[test]
fn a_change_starts_at_its_merge_base_and_keeps_a_single_commit() {
    let desk = ForgeDesk::new();
    let base = desk.main();
    let commit = desk.author.commit("readme", &readme("one", "first"));
    desk.push("main", "readme", &readme("seven", "last"));
    desk.sign_tip(None);

    let id = pending(&desk);
    let tally = desk.world.load(&desk.server).tally;
    let change = tally.ref_change(id).unwrap();
    assert_eq!(change.base, tally.dag().ledger());
    assert_eq!(json!([change.from, change.to]), json!([base, commit]));
}

#[test]
fn a_revision_replaces_a_change_after_findings_and_after_failed_ci() {
    let desk = ForgeDesk::new();
    desk.author.commit("greeting", "go away\n");
    let first = pending(&desk);
    desk.reject(VOTER, first, "blocking: greeting:1: It is rude.");
    assert!(said(&desk, 6).contains("greeting:1 It is rude."));

    desk.author.commit("greeting", "helo\n");
    let second = pending(&desk);
    assert_eq!(view(&desk.author, first)["replaced_by"], json!(second));
    desk.approve(second);
    let head = desk.open_for(second, 17);
    desk.report(
        second,
        head,
        Some("The job spell failed.\nunknown word: helo"),
    );
    let failed = said(&desk, 6);
    assert!(failed.contains("unknown word: helo"), "{failed}");

    desk.author.commit("greeting", "hello\n");
    let third = pending(&desk);
    assert_eq!(view(&desk.author, second)["replaced_by"], json!(third));
}

#[test]
fn a_clearance_can_be_revised_and_withdrawn_until_it_is_merged() {
    let desk = ForgeDesk::new();
    desk.author.commit("greeting", "hello\n");
    let (first, _) = cleared(&desk);
    desk.author.commit("greeting", "good day\n");
    let (second, _) = cleared(&desk);
    assert_eq!(view(&desk.author, first)["replaced_by"], json!(second));

    let run = desk.author.run(&["withdraw", &second.to_string()]);
    assert_eq!((run.code, run.err.as_str()), (0, ""), "it is not too late");
    assert_eq!(view(&desk.author, second)["state"], "withdrawn");
}

#[test]
fn a_conflict_with_main_ends_the_wait_and_a_merge_resolves_it() {
    let desk = ForgeDesk::new();
    desk.author.commit("readme", &readme("four", "mine"));
    let (id, _) = cleared(&desk);
    let main = desk.push("main", "readme", &readme("four", "theirs"));
    desk.sign_tip(None);

    let waited = desk
        .author
        .no(6, "NOT_DECIDED", &["wait", &id.to_string(), "--timeout=0"]);
    assert_eq!(waited["data"]["lost"]["conflicts"], json!(["readme"]));
    assert_eq!(
        desk.author.ok(&["next"])["tasks"]["shown"][0]["kind"],
        "propose-again"
    );
    let refused = desk.author.no(4, "MERGE_CONFLICT", &WAIT);
    assert_eq!(refused["next"], format!("git merge --no-ff {main}"));

    desk.author.git(&[
        "merge",
        "-q",
        "-X",
        "ours",
        "-m",
        "Merge",
        &main.to_string(),
    ]);
    let new = pending(&desk);
    assert_eq!(view(&desk.author, id)["replaced_by"], json!(new));
    assert_eq!(view(&desk.author, new)["from"], json!(main));
}

#[test]
fn a_revoked_change_waits_for_its_author_who_can_propose_it_again() {
    let desk = ForgeDesk::new();
    desk.author.commit("greeting", "hello\n");
    let (id, _) = cleared(&desk);
    desk.say(VOTER, vec![desk.revocation(id, "The request was closed.")]);
    desk.author.sync();
    let lost = &desk.author.ok(&["status"])["lost"]["shown"][0];
    assert_eq!(lost["reason"], "codex revoked it: The request was closed.");
    assert_eq!(lost["winner"], Value::Null);

    assert_ne!(pending(&desk), id);
    assert_eq!(desk.author.ok(&["status"])["lost"]["shown"], json!([]));
}

#[test]
fn work_after_a_merge_on_the_same_branch_leaves_the_merged_commits_out() {
    let desk = ForgeDesk::new();
    desk.author.commit("greeting", "hello\n");
    let (id, head) = cleared(&desk);
    desk.confirm(desk.merge(id, head));
    desk.author.commit("farewell", "bye\n");

    let next = desk.author.ok(&["propose", "-m", "Say goodbye"]);
    assert_eq!(next["files"]["shown"], json!(["farewell"]));
    assert_eq!(next["proposal"]["from"], json!(desk.main()));
}

#[test]
fn what_only_direct_mode_can_do_is_refused_and_signs_nothing() {
    let desk = ForgeDesk::new();
    desk.author.commit("greeting", "hello\n");
    let (lower, _) = cleared(&desk);
    desk.author.git(&["switch", "-q", "-c", "upper"]);
    desk.author.commit("farewell", "bye\n");
    let entries = || desk.world.load(&desk.server).tally.dag().entries().len();
    let before = entries();

    for (flag, words) in [
        ("--rewrite", "no proposal can rewrite its history"),
        ("--delete", "no proposal can delete it"),
        ("--ratify", "there is nothing to ratify"),
        ("--keep-commits", "a change for it is always one commit"),
        (
            "--onto=main",
            &format!("built on the open change {}", lower.short()),
        ),
    ] {
        let refused = desk
            .author
            .no(2, "BAD_INPUT", &["propose", "-m", "Title", flag]);
        assert!(
            refused["message"].as_str().unwrap().contains(words),
            "{refused}"
        );
    }
    assert_eq!(entries(), before);
}

#[test]
fn a_branch_from_before_the_start_must_be_updated() {
    let desk = ForgeDesk::new();
    desk.author
        .git(&["switch", "-q", "-c", "old", "origin/main~"]);
    desk.author.commit("greeting", "hello\n");
    let refused = desk.author.no(4, "NOT_DESCENDANT", &WAIT);
    assert_eq!(
        refused["next"],
        format!("git merge --no-ff {}", desk.main())
    );
    desk.author
        .git(&["merge", "-q", "-m", "Merge", "origin/main"]);
    pending(&desk);
}
