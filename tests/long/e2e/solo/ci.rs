//! `start` and the project's CI: what it adds to the tests, what it leaves out, and failed trials.

use std::fs;

use serde_json::json;
use testutils::fixtures::solo::{PANEL, Solo};

const WORKFLOW: &str = "\
on: pull_request
jobs:
  test:
    services: {db: {image: postgres}}
    env: {DATABASE_URL: postgres://localhost/test}
    steps:
      - run: sh ci/lint.sh
      - run: make test
      - run: bundle exec rspec
";

fn with_ci() -> Solo {
    let solo = Solo::unstarted();
    for directory in [".github/workflows", "ci"] {
        fs::create_dir_all(solo.app.dir.join(directory)).unwrap();
    }
    solo.app.commit(".github/workflows/ci.yml", WORKFLOW);
    solo.app.commit("ci/lint.sh", "test ! -e untidy\n");
    solo.app.commit("Makefile", ".PHONY: test\ntest:\n\ttrue\n");
    solo
}

#[test]
fn the_lint_of_ci_refuses_a_change_and_the_rest_is_named_as_left_out() {
    let solo = with_ci();
    let shown = solo.app.ok(&["start", "--show-ci"]);
    assert_eq!(shown["check"], "bash ci/lint.sh && make test");
    assert!(!solo.home().join("panels").exists());

    let check = format!("--check={}", shown["check"].as_str().unwrap());
    let (started, notes) = solo.app.noted(&solo.start_args(&[PANEL[0], &check]));
    assert_eq!(started["ci"], shown);
    for part in [
        "bundle exec rspec",
        "postgres",
        "DATABASE_URL",
        "--pull-requests",
    ] {
        assert!(notes.contains(part), "{part}: {notes}");
    }
    assert!(!notes.contains("lint.sh"), "{notes}");
    solo.write("untidy", "");
    solo.app.no(6, "CHECK_FAILED", &["propose", "--wait"]);

    let changed = solo.start(&["--check=make test", "--env=DATABASE_URL=postgres://a.test"]);
    assert_eq!(changed["ci"]["variables"], json!([]));
    let list = solo.app.run(&["start", "--show-ci"]).out;
    let (_, left_out) = list.split_once("Checks that are left out:").unwrap();
    assert!(left_out.contains("| sh ci/lint.sh"), "{list}");
}

#[test]
fn a_trial_without_a_sure_cause_shows_its_first_error_and_its_log() {
    let solo = Solo::unstarted();
    let script = "echo '(pass) needs the APP_DIR env var'; echo '(fail) sums up'; seq 3000; false";
    solo.app.commit("test.sh", script);
    let run = solo
        .app
        .run(&solo.start_args(&[PANEL[0], "--check=sh test.sh"]));
    for part in [
        "Its first error is:",
        "| (fail) sums up",
        "Its whole output is in ",
    ] {
        assert!(run.err.contains(part), "{part}: {run:?}");
    }
    assert!(!run.err.contains("APP_DIR"), "{run:?}");
}

#[cfg(has_landlock)]
#[test]
fn the_hint_for_an_unreadable_path_cures_it_and_keeps_the_confinement() {
    let solo = Solo::unstarted();
    let data = solo.world.path("data");
    fs::write(&data, "").unwrap();
    let check = format!("--check=cat {}", data.display());
    let failed = solo
        .app
        .no(6, "TRIAL_FAILED", &solo.start_args(&[PANEL[0], &check]));
    let cure = format!("git quorum start --read {}", data.display());
    assert!(failed["hint"].as_str().unwrap().contains(&cure), "{failed}");
    let cured = solo.start(&["--read", data.to_str().unwrap()]);
    assert_eq!(cured["tried"]["reads_keys"], false);
}
