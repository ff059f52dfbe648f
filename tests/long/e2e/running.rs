//! The long stories that go with `tests/program/e2e/running.rs`.

use testutils::fixtures::checks::reports;
use testutils::fixtures::running::{FOUR, team, watch};
use testutils::world::{Seat, Team, id};

#[test]
fn only_as_many_holders_run_as_are_needed_until_one_stays_silent() {
    let team = team(4, "true");
    let proposal = team.seats[0].propose("a");
    team.seats[1].approve(&proposal);
    team.seats[2].approve(&proposal);
    team.sync(1);
    // Nobody sees the report of another one, as if all ran at the same time.
    let runs = |seat: &Seat| {
        seat.run(&["watch", "--checks", "--once", "--local"])
            .out
            .contains("tests passed")
    };
    assert_eq!(team.seats.iter().filter(|seat| runs(seat)).count(), 2);
    team.patience("1ms");
    assert_eq!(team.seats.iter().filter(|seat| runs(seat)).count(), 1);
}

#[test]
fn unapproved_code_runs_only_in_a_runner() {
    let team = team(2, "test \"$INSIDE\" = yes");
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    alice.propose("a");
    assert!(!watch(bob).contains("checking"));
    bob.git(&["config", "quorum.runner", "env INSIDE=yes"]);
    let with_secret = bob.run(&["watch", "--checks", "--once", "--env", "TOKEN=1"]);
    assert!(
        with_secret.code == 0 && !with_secret.out.contains("checking"),
        "{with_secret:?}"
    );
    assert!(watch(bob).contains("tests passed"));
}

#[test]
fn one_proposal_of_a_slot_is_tested_and_a_failing_one_holds_nobody_up() {
    let team = team(2, "test ! -e bad");
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    bob.approve(&alice.propose("bad"));
    assert!(watch(bob).contains("tests FAILED"));
    for title in ["a", "b"] {
        bob.approve(&alice.propose(title));
    }
    let news = watch(bob);
    assert_eq!(news.matches("checking").count(), 1, "{news}");
    assert!(news.contains("tests passed"), "{news}");
}

#[test]
fn a_missing_tool_is_no_failure_of_the_change() {
    let team = team(1, "${TOOL:-no-such-tool}");
    let alice = &team.seats[0];
    let proposal = alice.propose("a");
    assert!(watch(alice).contains("also fails without the change"));
    alice.no(6, "COMMAND_FAILED", &["check", &proposal, "tests"]);
    assert_eq!(reports(&team, &proposal), 0);
    alice.ok(&["check", &proposal, "tests", "--env", "TOOL=true"]);
    assert_eq!(reports(&team, &proposal), 1);
}

#[test]
fn a_check_waits_for_the_steps_before_it() {
    let team = team(1, "true");
    let alice = &team.seats[0];
    alice.ok(&["charter", "require-check", "lint", "--role", "tester"]);
    alice.ok(&["charter", "require-check", "tests", "--after", "lint"]);
    let proposal = alice.propose("a");
    assert!(!watch(alice).contains("checking"));
    alice.no(2, "USAGE", &["check", &proposal, "lint"]);
    alice.ok(&["check", &proposal, "lint", "--pass"]);
    assert!(watch(alice).contains("tests passed"));
}

#[test]
fn a_trial_has_the_merged_files_and_keeps_only_ignored_ones() {
    let team = Team::new(&FOUR[..2]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    alice.commit(".gitignore", "cache/\n");
    let proposal = id(&alice.ok(&["propose", "-m", "ignore"]));
    alice.ok(&["withdraw", &proposal]);
    let later = bob.propose("later");
    alice.approve(&later);
    team.sync(2);
    let bob = bob.with("MINE", "1").with("SSH_AUTH_SOCK", "/nonexistent");
    let run = |script: &str| bob.ok(&["try", &proposal, "--", "sh", "-exc", script]);
    let first = run(
        "test $MINE$SSH_AUTH_SOCK$GIT_QUORUM_STATE = 1; mkdir cache; touch cache/x stray; \
         rm later; ln -s cache/x later; git config a.b c; touch -t 200001010000 .gitignore",
    );
    assert!(first["merged_with"].is_string(), "{first}");
    run(
        "test -e cache/x; test ! -s cache/x; test ! -e stray; grep later later; \
         test .gitignore -ot cache/x; test -z \"$(git status -s 2>&1; git config a.b)\"",
    );
    bob.ok(&[
        "review",
        &proposal,
        "--anyway",
        "--abstain",
        "--clean",
        "--run",
        "test ! -e cache",
    ]);
    let shown = bob.ok(&["show", &proposal]).to_string();
    for evidence in ["$ test ! -e cache", "Exit status 0.", "clean folder"] {
        assert!(shown.contains(evidence), "{shown}");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn a_trial_ends_while_a_process_outside_its_group_prints() {
    let team = Team::with_seats(&FOUR[..2], 1);
    let alice = &team.seats[0];
    let proposal = alice.propose("a");
    let start = std::time::Instant::now();
    alice.ok(&[
        "try",
        &proposal,
        "--",
        "sh",
        "-c",
        "setsid timeout 60 yes $(seq 500) &",
    ]);
    assert!(start.elapsed().as_secs() < 60);
}

#[test]
fn a_command_sees_the_line_ends_and_directories_of_a_checkout() {
    let team = team(1, "true");
    let alice = &team.seats[0];
    alice.commit("a.bat", "one\n");
    alice.commit("plain", "one\n");
    alice.commit(".gitattributes", "*.bat eol=crlf filter=mine\n");
    let empty = team.world.git_with(&alice.dir, &["mktree"], b"");
    let entries = format!(
        "{}\n040000 tree {empty}\tempty\n",
        alice.git(&["ls-tree", "HEAD"])
    );
    let tree = team
        .world
        .git_with(&alice.dir, &["mktree"], entries.as_bytes());
    let commit = alice.git(&["commit-tree", "-p", "HEAD", "-m", "empty", &tree]);
    alice.git(&["reset", "-q", "--soft", &commit]);
    let proposal = id(&alice.ok(&["propose", "-m", "ends"]));
    alice.git(&["config", "--global", "core.autocrlf", "true"]);
    alice.git(&["config", "--global", "filter.mine.smudge", "echo filtered"]);
    let script = "test $(wc -c <a.bat) = 5; test $(wc -c <plain) = 4; test ! -e empty";
    alice.ok(&["try", &proposal, "--", "sh", "-exc", script]);
    alice.ok(&["check", &proposal, "tests", "--", "sh", "-exc", script]);
}
