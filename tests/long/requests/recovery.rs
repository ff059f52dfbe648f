//! The loss of the panel's machine in pull-request mode.

use crate::fixtures::requests::hosted::Hosted;
use crate::fixtures::requests::posts::EXPECT_CI;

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
