//! The long stories that go with `tests/program/e2e/solo/start.rs`.

use std::fs;
use std::time::Duration;

use serde_json::json;
use testutils::fixtures::solo::{PANEL, REVIEWER, Solo};
use testutils::world::Team;
use walkdir::WalkDir;

#[test]
fn it_works_without_a_remote_and_without_tests_and_tests_can_be_added() {
    let solo = Solo::unstarted();
    solo.app.git(&["remote", "remove", "origin"]);
    let (started, warning) = solo.app.noted(&solo.start_args(&PANEL[..1]));
    assert_eq!(started["mirror"], json!(null));
    assert!(warning.contains("start --check COMMAND"), "{warning}");
    solo.lands("one");
    fs::write(solo.app.dir.join(".env.test"), "secret").unwrap();
    fs::create_dir_all(solo.app.dir.join(".git/info")).unwrap();
    fs::write(solo.app.dir.join(".git/info/exclude"), ".env.test").unwrap();
    let check = "--check=cat .env.test && test -e made -a ! -e broken";
    let setup = "--setup=touch made; echo ready";
    let added = solo.start(&[check, setup, "--check-file=.env.test"]);
    assert_eq!(added["output"], json!(["ready", "***"]));
    solo.lands("two");
    solo.write("broken", "");
    solo.app.no(6, "CHECK_FAILED", &["propose", "--wait"]);
}

#[test]
fn reviewers_come_go_and_return_even_if_the_program_of_one_is_gone() {
    let solo = Solo::new();
    solo.world.script("other.sh", REVIEWER);
    let four = solo.start(&["--reviewer=c=../other.sh", "--reviewer=d=../review.sh"]);
    assert_eq!(
        (&four["reviewers"], &four["f"]),
        (&json!(["a", "b", "c", "d"]), &json!(1))
    );
    solo.lands("one");
    fs::remove_file(solo.world.path("other.sh")).unwrap();
    solo.app.ok(&["stop"]);
    solo.app.no(6, "TRIAL_FAILED", &["start"]);
    solo.start(&["--remove-reviewer=c", "--remove-reviewer=d"]);
    solo.lands("two");
    solo.start(&["--reviewer=c=../review.sh"]);
    solo.lands("three");
    solo.assert_sound();
}

/// Counts the files of the clone and the panel. They show how far `start` is on any machine.
fn files_of(solo: &Solo) -> usize {
    // A file that goes away during the walk does not count.
    let files = WalkDir::new(solo.world.path("")).into_iter().flatten();
    files.count()
}

#[test]
fn a_run_that_is_killed_at_any_moment_can_be_repeated() {
    let whole = Solo::unstarted();
    let before = files_of(&whole);
    whole.start(&PANEL);
    let created = files_of(&whole) - before;
    drop(whole);

    for eighths in 0..8 {
        let solo = Solo::unstarted();
        let moment = files_of(&solo) + created * eighths / 8;
        let mut first = solo.spawn(&solo.start_args(&PANEL));
        while files_of(&solo) <= moment && first.try_wait().unwrap().is_none() {
            std::thread::sleep(Duration::from_millis(10));
        }
        first.kill().unwrap();
        first.wait().unwrap();
        // Its last git process may still hold a lock.
        let args = solo.start_args(&PANEL);
        solo.wait(|| solo.app.run(&args).code == 0);
        assert_eq!(fs::read_dir(solo.home().join("panels")).unwrap().count(), 1);
        solo.lands("one");
    }
}

#[test]
fn a_further_author_signs_in_a_worktree_of_its_own() {
    let solo = Solo::new();
    let started = solo.start(&["--author=second"]);
    solo.app
        .git(&["worktree", "add", "-q", "-b", "topic", "../second"]);
    let second = solo.app.at(solo.world.path("second"));
    let key = started["authors"][0]["key"].as_str().unwrap();
    second.ok(&["join", "--as", "second", "--key", key]);
    second.commit("code", "fine\n");
    let landed = second.ok(&["propose", "--wait"]);
    assert_eq!(landed["proposal"]["proposer"], "second");
    solo.lands("one");
}

#[test]
fn a_forge_that_refuses_the_service_pauses_the_mirror_until_it_has_a_deploy_key() {
    let solo = Solo::unstarted();
    // Stands in for ssh, and admits only a client that names a key.
    let ssh = "for word; do last=$word; done\n\
        case \"$*\" in -G*|*\" -G \"*) exit 0;; *deploy-key*) [ -e \"$HOME/added\" ] && exec sh -c \"$last\";; esac\n\
        echo 'git@forge: Permission denied (publickey).' >&2; exit 255";
    fs::create_dir(solo.world.path("bin")).unwrap();
    solo.world.script("bin/ssh", ssh);
    let path = format!(
        "{}:{}",
        solo.world.path("bin").display(),
        solo.world.path_with_program()
    );
    let app = solo.app.with("PATH", &path);
    let url = format!("git@forge:{}", solo.forge.display());
    app.git(&["remote", "set-url", "origin", &url]);

    let denied = app.run(&solo.start_args(&PANEL));
    assert!(
        denied.code == 0 && denied.out.contains("start --deploy-key"),
        "{denied:?}"
    );
    solo.lands("one");
    let offered = app.run(&solo.start_args(&["--deploy-key"]));
    assert!(offered.out.contains("\nssh-ed25519 "), "{offered:?}");
    fs::write(solo.world.path("home/added"), "").unwrap();
    assert_eq!(app.ok(&["start"])["tried"]["mirror"]["push"], "possible");
    solo.wait(|| solo.world.git(&solo.forge, &["rev-parse", "main"]) == solo.main());
}

#[test]
fn a_reviewer_that_fails_its_trial_is_said_to_be_in_force() {
    let solo = Solo::new();
    let failed = solo.app.run(&solo.start_args(&["--reviewer=a=false"]));
    for words in ["are in force", "| - reviewers.a.command", "To go back"] {
        assert!(failed.err.contains(words), "{failed:?}");
    }
    let back = solo
        .app
        .run(&solo.start_args(&["--reviewer=a=../review.sh"]));
    assert!(back.code == 0 && !back.err.contains("in force"), "{back:?}");
}

#[test]
fn a_failed_setup_is_named_with_its_command() {
    let solo = Solo::unstarted();
    let options = [PANEL[0], "--setup=exit 3", "--check=true"];
    let run = solo.app.run(&solo.start_args(&options));
    let shown = run.out + &run.err;
    for part in ["The setup failed", "Its setup is: exit 3", "[TRIAL_FAILED]"] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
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
