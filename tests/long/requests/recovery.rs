//! The loss of the panel's machine in pull-request mode.

use git_quorum_forge::CheckState;
use testutils::fixtures::requests::hosted::Hosted;
use testutils::fixtures::requests::posts::EXPECT_CI;
use testutils::fixtures::solo::REVIEWER;
use testutils::fixtures::solo::colleagues::machine;

#[test]
fn a_new_clone_continues_from_the_forge_and_an_audit_covers_both_ledgers() {
    let mut hosted = Hosted::new(&[EXPECT_CI]);
    let (before, _) = hosted.cleared("before", "one");
    hosted.project.merge(&hosted.bob, before, "squash");
    let old = hosted.ledger();
    let url = hosted.project.clone_url(&hosted.ann);
    let first = hosted.solo.world.seat("first-auditor", &url);
    first.ok(&["verify", "--genesis", &old, "--wait=100"]);

    hosted.solo.lose_the_machine(&url, "second");
    // Nobody has merged the request that names the ledger.
    hosted.solo.app.ok(&["join", "--genesis", &old]);
    hosted.start(&["--again", EXPECT_CI]);
    hosted.hurry("");
    let (after, _) = hosted.cleared("after", "two");
    hosted.project.merge(&hosted.bob, after, "squash");

    let new = hosted.ledger();
    let auditor = hosted.solo.world.seat("second-auditor", &url);
    let verify = ["verify", "--genesis", &new];
    hosted.solo.wait(|| auditor.run(&verify).code == 0);
    let page = auditor.run(&["audit", "--genesis", &new, "--format=html"]);
    assert!(page.out.contains("Nothing needs attention."), "{page:?}");
    let earlier = auditor.ok(&["audit", "--genesis", &new, "--earlier", &old]);
    assert_eq!(earlier["clearances"][0]["request"]["number"], before);
    assert!(earlier["clearances"][0]["merged_as"].is_string());
}

#[test]
fn a_panel_that_was_taken_for_lost_names_its_rival_with_a_command_that_works() {
    let hosted = Hosted::new(&[]);
    let solo = &hosted.solo;
    hosted.cleared("before", "one");
    let other = machine(&solo.world, "other", &hosted.project.clone_url(&hosted.ann));
    other.ok(&["join", "--genesis", &hosted.ledger()]);
    other.ok(&hosted.start_args(&["--again"]));
    let rival = other.git(&["config", "quorum.ledger"]);
    let hint = ["switch-ledger", &rival[..12], "--remote", "origin"];
    solo.wait(|| solo.app.run(&["next"]).out.contains(&hint.join(" ")));
    other.ok(&["stop"]);
    assert_eq!(solo.app.ok(&hint)["ledger"], rival.as_str());
}

/// Makes a reviewer overlook every bug, and call each finding in its prompt fixed.
const CREDULOUS: &str = r#"
ids=$(printf '%s\n' "$prompt" | sed -n 's/.*(id \([0-9a-f]*\))$/{"id":"\1","holds":false}/p' | paste -sd, -)
printf '{"words":[%s],"judgements":[%s],"findings":[]}\n' "$words" "$ids"
exit
"#;

#[test]
fn rejections_outlast_the_loss_of_the_machine_and_of_the_owners_key() {
    let mut hosted = Hosted::new(&[]);
    let (vetoed, vetoed_head) = hosted.cleared("vetoed", "one");
    let (buggy, buggy_head) = hosted.request("buggy", "code", "bug\n");
    hosted.wait_for_status(&buggy_head, CheckState::Failure);
    let old = hosted.ledger();
    let url = hosted.project.clone_url(&hosted.ann);
    let laptop = machine(&hosted.solo.world, "laptop", &url);
    laptop.ok(&[
        "join",
        "--genesis",
        &old,
        "--as=owner",
        "--key",
        &hosted.solo.owner_key,
    ]);
    hosted.solo.wait(|| {
        laptop.sync();
        laptop
            .run(&["show", &format!("#{buggy}")])
            .out
            .contains("It is a bug.")
    });
    laptop.ok(&["reject", &format!("#{vetoed}"), "-m", "Never merge this."]);

    hosted.solo.lose_the_machine(&url, "second");
    let script = REVIEWER.replace("findings=\n", CREDULOUS);
    hosted.solo.world.script("review.sh", &script);
    hosted.solo.app.ok(&["join", "--genesis", &old]);
    let run = hosted.solo.app.run(&hosted.start_args(&["--again"]));
    for number in [vetoed, buggy] {
        assert!(
            run.code == 0 && run.err.contains(&format!("#{number} stays rejected")),
            "{run:?}"
        );
    }
    hosted.hurry("");
    hosted.wait_for_words(&vetoed_head, "rejected it in the earlier ledger");
    hosted.wait_for_summary(buggy, "from the earlier ledger");
    let fix = hosted
        .project
        .commit(&hosted.bob, "buggy", "code", "fine\n");
    hosted.ci(&fix, "success");
    hosted.wait_for_status(&fix, CheckState::Success);

    let new = hosted.ledger();
    let next = laptop.run(&["next"]);
    assert!(
        next.out.contains(&format!("rival ledger: {}", &new[..12])),
        "{next:?}"
    );
    let auditor = hosted.solo.world.seat("auditor", &url);
    for command in ["verify", "audit"] {
        let run = auditor.run(&[command, "--genesis", &new]);
        assert!(run.out.contains("NO earlier member did"), "{run:?}");
    }
}
