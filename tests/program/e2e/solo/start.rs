//! `start`: what it sets up, what it proves, and what a second run changes.

use std::fs;

use serde_json::json;
use testutils::fixtures::solo::{PANEL, Solo};

#[test]
fn one_command_protects_main_and_one_command_lands_a_change() {
    let solo = Solo::unstarted();
    let started = solo.start(&PANEL);
    let passed = json!({"result": "passed"});
    assert_eq!(started["tried"]["checks"], json!({"tests": passed}));
    assert_eq!(
        started["tried"]["reviewers"],
        json!({"a": passed, "b": passed})
    );
    assert_eq!(
        started["tried"]["reads_keys"],
        !testutils::needs::has_landlock()
    );
    let line = fs::read_to_string(solo.app.dir.join("AGENTS.md")).unwrap();
    assert!(line.contains("git quorum propose --wait"), "{line}");
    assert_eq!(solo.app.git(&["status", "--short"]), "");
    assert_eq!(solo.app.git(&["rev-parse", "HEAD"]), solo.main());
    let upstream = ["rev-parse", "--abbrev-ref", "main@{upstream}"];
    assert_eq!(solo.app.git(&upstream), "origin/main");

    solo.write("code", "bug\n");
    solo.app
        .no(6, "OBJECTED", &["propose", "--wait", "-m", "Add code"]);
    solo.app.commit("code", "fine\n");
    solo.app.ok(&["propose", "--wait"]);
    let titles = solo.app.git(&["log", "--format=%s", &solo.main()]);
    let expected = "Add code\nTell coding agents how to propose a change\nreadme";
    assert_eq!(titles, expected);
    assert_eq!(solo.app.git(&["rev-parse", "main"]), solo.main());
    solo.app.ok(&["verify", "--backed", "main"]);
    assert_eq!(
        solo.app.ok(&["why", "code"])["records"][0]["branch"],
        "work-code"
    );

    // A second run pays for no review, and needs no owner.
    let runs = solo.runs("a");
    let again = solo.app.ok(&["start"]);
    assert_eq!(
        (&again["created"], &again["changes"]),
        (&json!(false), &json!([]))
    );
    assert_eq!(solo.runs("a"), runs);
}

#[test]
fn options_that_cannot_work_create_no_ledger() {
    let solo = Solo::unstarted();
    for (exit, code, options) in [
        (1, "BAD_CONFIG", &["--reviewer=a=./missing.sh"][..]),
        (1, "BAD_CONFIG", &["--reviewer=unknown"]),
        (2, "USAGE", &["--reviewer=owner=../review.sh"]),
        (2, "USAGE", &[PANEL[0], "--setup=true"]),
        (2, "USAGE", &[PANEL[0], "--protect=absent"]),
    ] {
        solo.app.no(exit, code, &solo.start_args(options));
    }
    let without_terminal = [&["start", "--unconfined"], &PANEL[..]].concat();
    let refusal = solo.app.no(2, "NOT_CONFIRMED", &without_terminal);
    let hint = refusal["hint"].as_str().unwrap();
    assert!(hint.contains("git quorum start --unconfined"), "{hint}");
    assert!(!solo.home().join("panels").exists());
    assert_eq!(solo.app.git(&["remote"]), "origin");
}
