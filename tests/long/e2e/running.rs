//! Commands on proposed files: who runs them, when, where, and what is signed.

use std::io::{BufRead as _, BufReader, Read as _};
use std::process::Stdio;

use git_quorum_core::ledger::{RefProposal, Statement};
use testutils::fixtures::checks::reports;
use testutils::fixtures::running::{FOUR, team, watch};
use testutils::world::{Seat, Team, id};

#[test]
fn a_proposal_that_does_not_match_its_objects_is_not_run() {
    let team = team(2, "true");
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let honest = alice.propose("a");
    alice.ok(&["withdraw", &honest]);
    let loaded = team.world.load(&team.server);
    let change = loaded.tally.ref_change(honest.parse().unwrap()).unwrap();
    let lie = Statement::Propose(RefProposal {
        change: change.state,
        ..change.clone()
    });
    let (_, oid) = team.world.forge(&team.server, "alice", &[], vec![lie]);
    team.place("alice", oid);
    bob.git(&["config", "quorum.runner", "env"]);
    let news = watch(bob);
    assert!(!news.contains("checking"), "{news}");
}

#[test]
fn a_command_ends_when_the_tool_is_killed() {
    let team = Team::with_seats(&FOUR[..2], 1);
    let alice = &team.seats[0];
    let proposal = alice.propose("a");
    let pipe = team.world.path("pipe");
    team.world
        .command("mkfifo", &alice.dir)
        .arg(&pipe)
        .status()
        .unwrap();
    let linger = if cfg!(target_os = "linux") {
        "setsid sh -c 'sleep 30; echo survived >&3' &"
    } else {
        ""
    };
    let script = &format!("echo; exec 3>\"$0\"; {linger} sleep 30; echo survived >&3");
    let mut tool = team
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &alice.dir)
        .args(["try", &proposal, "--", "sh", "-c", script])
        .arg(&pipe)
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut text = String::new();
    BufReader::new(tool.stderr.as_mut().unwrap())
        .read_line(&mut text)
        .unwrap();
    assert_eq!(text.trim(), "|");
    let mut reader = std::fs::File::open(&pipe).unwrap();
    tool.kill().unwrap();
    tool.wait().unwrap();
    reader.read_to_string(&mut text).unwrap();
    assert!(!text.contains("survived"));
}

#[test]
fn a_stray_ignore_file_keeps_nothing_for_the_next_trial() {
    let team = Team::with_seats(&FOUR[..2], 1);
    let alice = &team.seats[0];
    let proposal = alice.propose("a");
    for script in [
        "mkdir d; echo '*' | tee .gitignore d/.gitignore stray",
        "test ! -e stray; test ! -e d",
    ] {
        alice.ok(&["try", &proposal, "--", "sh", "-ec", script]);
    }
}

#[test]
fn a_file_of_an_earlier_proposal_is_no_cache() {
    let team = Team::with_seats(&FOUR[..2], 1);
    let alice = &team.seats[0];
    std::fs::create_dir_all(alice.dir.join("out/deep")).unwrap();
    alice.commit("out/deep/planted", "x");
    alice.commit("settings", "x");
    let earlier = id(&alice.ok(&["propose", "-m", "earlier"]));
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    alice.commit(".gitignore", "settings\nout/\n");
    let later = id(&alice.ok(&["propose", "-m", "later"]));
    let ignored = team.world.path("ignored");
    std::fs::write(&ignored, "personal\n").unwrap();
    alice.git(&[
        "config",
        "--global",
        "core.excludesFile",
        ignored.to_str().unwrap(),
    ]);
    alice.ok(&["try", &earlier, "--", "touch", "out/built", "personal"]);
    let script = "test ! -e settings; test ! -e out/deep; test ! -e personal; test -e out/built";
    alice.ok(&["try", &later, "--", "sh", "-exc", script]);
}

#[test]
fn directories_without_permissions_stop_nothing() {
    let locks = "mkdir -p mod/x; touch mod/x/f; chmod -R a-w .; chmod 0 mod/x a; test ! -w mod";
    let team = team(1, &format!("set -e; {locks}; cd; touch a; {locks}"));
    let (world, alice) = (&team.world, &team.seats[0]);
    let proposal = alice.propose("a");
    let temporary = world.path("temporary");
    std::fs::create_dir(&temporary).unwrap();
    // Root ignores permissions, unless it gives that right up.
    let is_root = world
        .command("id", &alice.dir)
        .arg("-u")
        .output()
        .unwrap()
        .stdout
        == b"0\n";
    let run = |args: &[&str]| {
        let mut command = world.command(if is_root { "setpriv" } else { "env" }, &alice.dir);
        if is_root {
            command.arg("--bounding-set=-dac_override,-dac_read_search");
        }
        command.arg(env!("CARGO_BIN_EXE_git-quorum")).args(args);
        command
            .env("GIT_QUORUM_STATE", &alice.state)
            .env("TMPDIR", &temporary);
        let output = command.output().unwrap();
        assert!(output.status.success(), "{args:?}: {output:?}");
    };
    run(&["try", &proposal, "--", "sh", "-ec", locks]);
    let again = format!("cat a; test ! -e mod; {locks}");
    run(&["try", &proposal, "--", "sh", "-ec", &again]);
    run(&["try", &proposal, "--clean", "--", "cat", "a"]);
    run(&["check", &proposal, "tests"]);
    assert_eq!(std::fs::read_dir(&temporary).unwrap().count(), 0);
}

#[test]
#[cfg(target_os = "linux")]
fn processes_outside_the_group_end_with_the_command() {
    let team = Team::with_seats(&FOUR[..2], 1);
    let alice = &team.seats[0];
    let proposal = alice.propose("a");
    // The second process has no variables, like a server that overwrites them. It is started when
    // the tool has set its limit.
    let script = r#"
        daemon='echo $$ >$0.new; mv $0.new $0; trap "" TERM; exec sleep 60'
        setsid sh -c "$daemon" "$0/first" >/dev/null 2>&1 &
        while grep -q 'file locks *unlimited' /proc/$$/limits; do sleep 0.1; done
        env -i PATH="$PATH" setsid sh -c "$daemon" "$0/second" >/dev/null 2>&1 &
        until test -e "$0/first" -a -e "$0/second"; do sleep 0.1; done"#;
    let top = team.world.path("");
    alice.ok(&[
        "try",
        &proposal,
        "--timeout",
        "60",
        "--",
        "sh",
        "-c",
        script,
        top.to_str().unwrap(),
    ]);
    for name in ["first", "second"] {
        let process = std::fs::read_to_string(top.join(name)).unwrap();
        let stat = std::fs::read_to_string(format!("/proc/{}/stat", process.trim()));
        assert!(!stat.unwrap_or_default().contains("(sleep) S"), "{name}");
    }
}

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
fn a_mistyped_check_is_refused_with_the_known_ones_and_no_hint_repeats_it() {
    let team = team(1, "true");
    let alice = &team.seats[0];
    let proposal = alice.propose("a");
    for result in [&["--pass"][..], &["--fail"], &["--", "true"], &[]] {
        let args = [&["check", &proposal, "tets"], result].concat();
        let refused = alice.no(6, "WOULD_NOT_COUNT", &args);
        let message = refused["message"].as_str().unwrap();
        assert!(message.ends_with("It has tests."), "{message}");
        assert_eq!(refused["next"], "git quorum charter show");
    }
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
    let script = "test $(wc -c <a.bat) = 5 && test $(wc -c <plain) = 4 && test ! -e empty";
    let team = team(1, script);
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
    alice.ok(&["try", &proposal, "--", "sh", "-exc", script]);
    alice.ok(&["check", &proposal, "tests"]);
}
