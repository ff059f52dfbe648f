//! Checks in their fixed directory: what they find there, and how often they run.

use serde_json::{Value, json};
use testutils::fixtures::solo::Solo;

/// Returns a panel whose tests note each run in `runs`, as `warm` or `cold`, and then run a script.
fn counting_by_default(script: &str) -> Solo {
    let solo = Solo::unstarted();
    solo.app.commit(".gitignore", "out/\n");
    solo.app.commit("check", script);
    let runs = solo.world.path("runs");
    let check = format!(
        "--check={{ [ -e out ] && echo warm || echo cold; }} >>{} && sh check",
        runs.display()
    );
    solo.start(&["--reviewer=a=../review.sh", "--unconfined", &check]);
    solo
}

/// Returns the same panel with `warm = true`. Only the last trial is in `runs`.
fn counting(script: &str) -> Solo {
    let solo = counting_by_default(script);
    new_runs(&solo);
    keep_everything(&solo);
    solo
}

fn keep_everything(solo: &Solo) {
    let file = solo.panel().join("panel.toml");
    let settings = std::fs::read_to_string(&file).unwrap();
    let edited = settings.replace("[testers.tests]\n", "[testers.tests]\nwarm = true\n");
    std::fs::write(file, edited).unwrap();
    solo.start(&[]);
}

/// Returns the runs since the last call.
fn new_runs(solo: &Solo) -> String {
    let path = solo.world.path("runs");
    let runs = std::fs::read_to_string(&path).unwrap();
    std::fs::write(path, "").unwrap();
    Vec::from_iter(runs.lines()).join(" ")
}

/// Proposes the commit of the clone, and returns the exit status.
fn status_of_proposal(solo: &Solo) -> Option<i32> {
    solo.spawn(&["propose", "--wait"]).wait().unwrap().code()
}

#[test]
fn build_output_stays_only_with_warm_true_and_the_report_says_so() {
    let solo = counting_by_default("mkdir -p out");
    let settings = solo.panel().join("panel.toml");
    let by_default = std::fs::read_to_string(&settings).unwrap();
    let report_of = |file| {
        solo.write(file, "fine\n");
        let proposal = solo.app.propose(file);
        solo.wait(|| solo.has(file));
        solo.app.sync();
        solo.app.ok(&["show", &proposal]).to_string()
    };
    assert!(!report_of("one").contains("warm = true"));
    assert_eq!(new_runs(&solo), "cold cold");

    keep_everything(&solo);
    assert!(report_of("two").contains("With `warm = true`"));
    assert_eq!(new_runs(&solo), "cold warm");

    std::fs::write(settings, by_default).unwrap();
    solo.start(&[]);
    solo.lands("three");
    assert_eq!(new_runs(&solo), "cold cold");
}

#[test]
fn the_trial_counts_and_a_change_costs_one_run_or_two_if_it_fails() {
    let solo = counting("mkdir -p out; test ! -e broken");
    solo.lands("one");
    assert_eq!(new_runs(&solo), "cold warm");
    solo.write("broken", "");
    let broken = solo.app.propose("broken");
    assert_eq!(status_of_proposal(&solo), Some(6));
    assert_eq!(new_runs(&solo), "warm cold");
    solo.app.ok(&["withdraw", &broken]);

    solo.app.ok(&["stop"]);
    solo.start(&[]);
    solo.lands("two");
    assert_eq!(new_runs(&solo), "warm");
}

#[test]
fn a_command_that_fails_only_in_a_warm_tree_turns_no_change_away() {
    let solo = counting("mkdir out");
    solo.lands("one");
    assert_eq!(new_runs(&solo), "cold warm cold");
}

#[test]
fn a_main_that_passes_only_warm_is_found_within_a_day_and_turns_warm_off() {
    let solo = counting("mkdir -p out; touch out/generated");
    solo.write("check", "test -e out/generated");
    solo.app.ok(&["propose", "--wait"]);
    solo.lands("two");
    solo.app.ok(&["stop"]);
    let file = solo.panel().join("warm/tests/tests.1/warm.json");
    let mut origin: Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
    let yesterday = origin["cold"]["secs_since_epoch"].as_u64().unwrap() - 25 * 3600;
    origin["cold"]["secs_since_epoch"] = json!(yesterday);
    std::fs::write(file, origin.to_string()).unwrap();
    new_runs(&solo);

    solo.start(&[]);
    let next = || solo.app.run(&["next"]).out;
    solo.wait(|| next().contains("all runs are cold") && next().contains("fails on main"));
    assert_eq!(new_runs(&solo), "cold warm cold");
    solo.write("check", "mkdir -p out");
    solo.app.ok(&["propose", "--wait"]);
    solo.lands("three");
    assert_eq!(new_runs(&solo), "cold cold");
}

#[test]
fn two_changes_do_not_use_one_resource_at_once() {
    // A lock would outlive a run that the panel ends. So each run checks that no other began beside it.
    let solo = counting("cd ../../../.. && echo $$ >port && sleep 1 && grep -qx $$ port");
    for file in ["one", "two"] {
        solo.write(file, "fine\n");
        solo.app.propose(file);
    }
    solo.wait(|| solo.has("one") && solo.has("two"));
    assert!(!solo.panel().join("failures").exists());
}

#[test]
#[cfg_attr(not(has_landlock), ignore = "needs Landlock")]
fn a_confined_check_has_a_repository_and_gets_nothing_from_a_change_that_has_not_landed() {
    let solo = Solo::unstarted();
    solo.app.commit(".gitignore", "out/\n");
    let check = r#"set -ex
        git describe | grep '^v1-'
        test -z "$(git status --short)$(git remote)"
        for file in out/left "$GOMODCACHE/left" ~/left .git/left; do test ! -e "$file"; done
        mkdir -p out "$GOMODCACHE"
        echo "$PWD" >>"$GOMODCACHE/paths"
        test "$(sort -u "$GOMODCACHE/paths")" = "$PWD"
        ln -f "$GOMODCACHE/paths" out/paths
    "#;
    solo.app.git(&["tag", "-am", "release", "v1"]);
    solo.app.commit("check", check);
    solo.start(&["--reviewer=a=../review.sh", "--check=sh check"]);
    solo.write(
        "check",
        "mkdir out; touch out/left $GOMODCACHE/left ~/left .git/left",
    );
    solo.app.commit("code", "bug\n");
    assert_eq!(status_of_proposal(&solo), Some(6));
    solo.write("check", &format!("{check} test $(wc -l <out/paths) = 2"));
    solo.app.ok(&["propose", "--wait"]);
}

#[test]
fn what_a_run_with_secrets_wrote_is_gone_when_the_secrets_are() {
    let solo = counting("mkdir -p out; test ! -e .env || cp .env $XDG_CACHE_HOME/copy");
    let saved = || {
        let files = std::fs::read_dir(solo.panel().join("warm/tests/tests.1/saved")).unwrap();
        Vec::from_iter(files.map(|it| std::fs::read_to_string(it.unwrap().path()).unwrap()))
    };
    let settings = solo.panel().join("panel.toml");
    let without = std::fs::read_to_string(&settings).unwrap();
    std::fs::write(solo.app.dir.join(".env"), "TOKEN=made-up").unwrap();
    solo.start(&["--check-file=.env"]);
    assert_eq!(saved(), ["TOKEN=made-up"]);
    std::fs::write(settings, without).unwrap();
    solo.start(&[]);
    assert_eq!(saved(), [""; 0]);
}
