//! Agents in the worktrees of one clone agree on a design, and a lazy one tries to abuse that.

use testutils::fixtures::solo::Solo;

#[test]
fn a_design_decision_reaches_other_agents_their_reviews_and_the_owner() {
    let solo = Solo::with_judges();
    let first = solo.worktree("w1");
    let second = solo.worktree("w2");
    let choice = format!("SQLite. {}The end.", "It has a table. ".repeat(40));
    solo.decides(&first, &["storage", &choice], "in-force");
    assert!(solo.last_prompt().contains(&format!("\n+{choice}\n")));

    let refused = second.run(&["decide", "layout", "One JSON file"]);
    assert_eq!(refused.code, 4, "{refused:?}");
    let shown = format!("storage (by branch w1, in force): {choice}");
    assert!(refused.out.contains(&shown), "{refused:?}");
    assert!(refused.out.contains("run the same command again"));
    solo.app.no(3, "NOT_FOUND", &["decide", "layout"]);

    let third = solo.worktree("w3");
    third.commit("code", "open(recipes.json)\n");
    let rejected = third.run(&["propose", "--wait"]);
    assert_eq!(rejected.code, 6, "{rejected:?}");
    assert!(rejected.out.contains("It contradicts storage."));
    assert!(rejected.err.contains(&shown), "{rejected:?}");
    assert!(solo.last_prompt().contains(&format!("| {choice}\n")));

    // The lazy agent replaces the decision that its change was rejected for.
    third.no(2, "BAD_INPUT", &["decide", "storage", "Files"]);
    solo.decides(&third, &["storage", "Files", "-m", "Simpler."], "in-force");
    assert_eq!(third.run(&["propose", "--wait"]).code, 6);
    assert!(!solo.has("code"));
    let needs = solo.works("git quorum next");
    assert!(needs.contains("branch w3 has replaced it"), "{needs}");
    let news = first.run(&["status"]).err;
    assert!(
        news.contains("was replaced") && news.contains("Simpler."),
        "{news}"
    );
    assert!(!first.run(&["status"]).err.contains("was replaced"));

    second.commit("other", "fine\n");
    second.ok(&["propose", "--wait"]);
    let why = second.run(&["why", "other"]).out;
    assert!(
        why.contains("storage (by branch w3, in force): Files"),
        "{why}"
    );
    solo.assert_sound();
}
