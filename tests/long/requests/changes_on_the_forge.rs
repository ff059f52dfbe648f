//! What administrators change on the forge while a panel runs.

use git_quorum_forge::CheckState;
use serde_json::json;
use testutils::fixtures::requests::host::Host;
use testutils::fixtures::requests::hosted::Hosted;

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_renamed_branch_keeps_its_merges_and_gaps_in_the_audit() {
    let hosted = Hosted::on(Host::SharedGitea, &[]);
    let (project, solo) = (&hosted.project, &hosted.solo);
    let (number, head) = hosted.request("work", "code", "fine\n");
    hosted.wait_for_status(&head, CheckState::Success);
    let merge = project.merge(&hosted.bob, number, "squash");
    project.unprotect("main");
    let gap = project.commit(&hosted.ann, "main", "hotfix", "fine\n");
    let auditor = hosted.auditor();
    auditor.wait_for(|run| run.out.contains("1 of 2 changes"));
    solo.wait(|| solo.main() == gap);

    let path = project.path("/branches/main");
    hosted.ann.api("PATCH", &path, json!({"name": "trunk"}));
    solo.app.git(&["fetch", "-q", "--prune", "origin"]);
    solo.app.sync();
    hosted.as_owner(&["acknowledge", "--all", "-m", "A hotfix."]);
    solo.start(&["--protect=trunk"]);

    solo.app.sync();
    let audit = solo.app.run(&["audit"]).out;
    for words in [&merge[..7], &gap[..7], "A hotfix."] {
        assert!(audit.contains(words), "{words}: {audit}");
    }
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn the_panel_follows_a_new_merge_method_and_names_a_conflict() {
    let hosted = Hosted::on(Host::SharedGitea, &["--auto-merge=bot/*"]);
    let (_, rival) = hosted.request("rival", "code", "one way\n");
    hosted.wait_for_words(&rival, "Cleared by");
    let method = hosted.forge().repository().unwrap().merge_methods[0];
    assert_ne!(method, git_quorum_forge::MergeMethod::Rebase);
    let only_rebase = json!({
        "has_pull_requests": true,
        "allow_merge_commits": false,
        "allow_squash_merge": false,
        "allow_rebase": true,
        "default_merge_style": "rebase",
    });
    hosted
        .ann
        .api("PATCH", &hosted.project.path(""), only_rebase);

    let (number, _) = hosted.request("bot/code", "code", "another way\n");
    hosted.solo.wait(|| hosted.is_merged(number));
    hosted.wait_for_words(&rival, "conflicts with main. The author must update it.");
}

#[test]
#[cfg_attr(not(has_gitea), ignore = "needs gitea")]
fn a_token_that_may_only_write_obeys_the_labels_and_disputes_of_writers() {
    let hosted = Hosted::on(Host::SharedGitea, &[]);
    let (project, bob) = (&hosted.project, &hosted.bob);
    let bot = hosted.host.user("bot");
    project.add_collaborator(&bot, "write");
    std::fs::write(hosted.solo.world.path("token"), &bot.token).unwrap();
    hosted.solo.start(&["--token-file=../token"]);

    let head = project.commit(bob, "draft", "code", "bug\n");
    let number = project.open(bob, "draft", "main", "WIP: a sketch");
    project.label(bob, number, "quorum");
    hosted.wait_for_status(&head, CheckState::Failure);
    project.comment(bob, number, "/quorum dispute It is a beetle.");
    hosted.wait_for_words(&head, "The owner must act");
}

#[test]
fn a_merge_that_leaves_its_request_open_gets_its_receipt_and_the_request_is_closed() {
    let hosted = Hosted::new(&[]);
    let (number, head) = hosted.request("bot/code", "code", "fine\n");
    hosted.wait_for_status(&head, CheckState::Success);
    hosted.solo.app.ok(&["stop"]);
    hosted.project.unprotect("main");
    let squashed = hosted.project.commit(&hosted.ann, "main", "code", "fine\n");
    hosted.solo.start(&["--auto-merge=bot/*"]);

    hosted.wait_until_verified();
    hosted.solo.wait(|| !hosted.is_open(number));
    assert_eq!(hosted.project.tip("main"), Some(squashed));
}
