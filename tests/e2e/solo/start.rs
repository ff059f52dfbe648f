//! `start`: what it sets up, what it proves, and what a second run changes.

use std::fs;

use serde_json::json;

use crate::fixtures::solo::{PANEL, REVIEWER, Solo};
use crate::world::Team;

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
    assert_eq!(started["tried"]["reads_keys"], !cfg!(has_landlock));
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
fn nothing_is_called_protected_while_a_trial_fails() {
    let solo = Solo::unstarted();
    solo.world.script("mute.sh", "echo 'No issues found.'");
    fs::write(solo.app.dir.join("local.ini"), "").unwrap();
    let bad = [
        PANEL[0],
        "--reviewer=b=../mute.sh",
        "--check=cat local.ini; seq 30; echo red; false",
    ];
    let run = solo.app.run(&solo.start_args(&bad));
    let shown = run.out + &run.err;
    for part in [
        "fails on main",
        "| red",
        "Its whole output is in ",
        "local.ini is not committed",
        "start --check-file ",
        "b gave no result",
        "[TRIAL_FAILED]",
    ] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
    assert!(!shown.contains("A change lands"), "{shown}");
    solo.start(&PANEL);
    solo.lands("one");
}

#[test]
fn an_agents_file_that_is_not_committed_stays_and_the_owner_gets_the_line() {
    for ignored in ["AGENTS.md\n", "other\n"] {
        let solo = Solo::unstarted();
        solo.app.commit(".gitignore", ignored);
        let file = solo.app.dir.join("AGENTS.md");
        fs::write(&file, "private\n").unwrap();
        let run = solo.app.run(&solo.start_args(&PANEL[..1]));
        assert_eq!(fs::read_to_string(&file).unwrap(), "private\n");
        assert!(
            run.code == 0 && run.err.contains("Add this line"),
            "{run:?}"
        );
        assert!(!solo.has("AGENTS.md"));
    }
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

#[test]
fn in_the_clone_of_a_team_it_proposes_the_reviewers_as_members() {
    let team = Team::new(&["alice", "bob"]);
    let [alice, bob] = [&team.seats[0], &team.seats[1]];
    team.world.script("review.sh", REVIEWER);
    let started = alice.ok(&["start", "--port=0", "--unconfined", PANEL[0]]);
    assert_eq!(started["team"], true);
    assert_eq!(alice.git(&["remote"]), "origin");
    let charter = started["proposal"].as_str().unwrap();
    bob.sync();
    bob.approve(charter);
    team.sync(3);
    assert_eq!(alice.ok(&["start"])["proposal"], json!(null));

    let change = bob.propose("Greet");
    alice.sync();
    alice.approve(&change);
    let start = std::time::Instant::now();
    while bob.ok(&["status", &change])["proposal"]["approvals"] != json!(["a", "alice", "bob"]) {
        assert!(start.elapsed().as_secs() < 120);
        bob.sync();
    }
}
