//! Loops of revisions end, and what no program can decide goes to the person.

use testutils::fixtures::panel::{Panel, read};

#[test]
fn one_objection_holds_all_approvals_and_the_revision_gets_its_findings() {
    let panel = Panel::new("");
    let _serving = panel.serve();
    let first = panel.propose("code", "bug for rev-b");
    panel
        .ann
        .no(6, "NOT_DECIDED", &["wait", &first, "--timeout", "120"]);
    panel.wait(|| panel.events("reviewed").len() == 3);
    let next = panel.ann.run(&["next"]).out;
    assert!(
        next.contains("rev-b, blocking: code:1: It is a bug. When: Always."),
        "{next}"
    );
    let task = &panel.ann.ok(&["next"])["tasks"]["shown"][0];
    assert_eq!(task["findings"][0]["line"], 1, "{task}");

    // The same change is not reviewed again, whatever its title says.
    let same = panel.propose_with(
        &[("code", "bug for rev-b")],
        &["--replaces", &first, "-m", "New"],
    );
    let rejected = panel.is_rejected(&same);
    assert!(rejected["approvals"][0].is_null(), "{rejected}");
    assert_eq!(panel.runs(), [1, 1, 1]);

    panel.before("rev-a", r#"printf %s "$prompt" >~/prompt"#);
    let fixed = panel.propose_with(&[("code", "fine")], &["--replaces", &same]);
    panel.lands(&fixed);
    let prompt = read(panel.home("rev-a").join("prompt"));
    assert!(
        prompt.contains("| rev-b: blocking: code:1: It is a bug."),
        "{prompt}"
    );
    assert!(panel.until(&first, |_| true)["approvals"][0].is_null());
}

#[test]
fn a_disputed_finding_waits_for_the_person_who_can_sign_in_its_reviewers_place() {
    let panel = Panel::new("");
    let _serving = panel.serve();
    let change = panel.propose("code", "bug for rev-a");
    panel.is_rejected(&change);
    panel.wait(|| panel.events("reviewed").len() == 3);
    panel.ann.ok(&["comment", &change, "-m", "It is meant so."]);
    assert!(panel.needs_person(&change).contains("disputes"));
    let next = panel.ann.run(&["next"]).out;
    assert!(next.contains("ask the owner"), "{next}");
    panel.wait(|| panel.events("needs-person").len() == 1);

    panel
        .clone
        .ok(&["approve", &change, "-m", "The author is right."]);
    panel.lands(&change);
    assert_eq!(panel.runs(), [1, 1, 1]);
}

#[test]
fn charters_huge_patches_and_a_runaway_author_go_to_the_person_and_stop_nothing_else() {
    let panel = Panel::new("reviews_per_day = 6");
    let charter =
        testutils::world::id(
            &panel
                .ann
                .ok(&["charter", "protect", "release", "--no-approve"]),
        );
    let huge = panel.propose("data", &"line\n".repeat(2_000_000));
    let _serving = panel.serve();
    assert!(
        panel
            .needs_person(&charter)
            .contains("never judge a charter")
    );
    assert!(panel.needs_person(&huge).contains("too large"));
    let next = panel.ann.run(&["next"]).out;
    assert!(
        next.contains("needs the owner") && next.contains("ask the owner"),
        "{next}"
    );
    assert_eq!(panel.runs(), [0, 0, 0]);
    panel.lands(&panel.propose("one", "fine"));
    let third = panel.propose("two", "fine");
    assert!(panel.needs_person(&third).contains("6 reviews of a day"));
    assert_eq!(panel.runs(), [1, 1, 1]);
}

#[test]
fn a_quorum_is_enough_after_the_wait_and_without_one_the_person_is_asked() {
    let panel = Panel::new("wait_for_reviewer = 2");
    panel.before("rev-c", "exit 75");
    let _serving = panel.serve();
    let change = panel.propose("one", "fine");
    let landed = panel.lands(&change);
    assert_eq!(landed["approvals"].to_string(), r#"["rev-a","rev-b"]"#);
    let why = panel.ann.run(&["why", "origin/main"]).out;
    assert!(
        why.contains("not read by") && why.contains("rev-c (its quota is used up)"),
        "{why}"
    );

    panel.before("rev-b", "echo Fine by me.; exit 0");
    let second = panel.propose("two", "fine");
    assert!(
        panel
            .needs_person(&second)
            .contains("no quorum without rev-b")
    );
    panel.before("rev-b", "");
    panel.lands(&second);
}
