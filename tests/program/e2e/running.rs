//! Commands on proposed files: who runs them, when, where, and what is signed.

use std::io::{BufRead as _, BufReader, Read as _};
use std::process::Stdio;

use git_quorum::ledger::{RefProposal, Statement};
use testutils::fixtures::running::{FOUR, team, watch};
use testutils::world::{Team, id};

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
    let team = team(1, "true");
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
    let run = |args: &[&str], script: &str| {
        let mut command = world.command(if is_root { "setpriv" } else { "env" }, &alice.dir);
        if is_root {
            command.arg("--bounding-set=-dac_override,-dac_read_search");
        }
        command.arg(env!("CARGO_BIN_EXE_git-quorum")).args(args);
        command.args(["--", "sh", "-ec", script]);
        command
            .env("GIT_QUORUM_STATE", &alice.state)
            .env("TMPDIR", &temporary);
        let output = command.output().unwrap();
        assert!(output.status.success(), "{args:?}: {output:?}");
    };
    let locks = "mkdir -p mod/x; touch mod/x/f; chmod -R a-w .; chmod 0 mod/x a; test ! -w mod";
    run(&["try", &proposal], locks);
    run(
        &["try", &proposal],
        &format!("cat a; test ! -e mod; {locks}"),
    );
    run(&["try", &proposal, "--clean"], "cat a");
    run(
        &["check", &proposal, "tests"],
        &format!("{locks}; cd; touch a; {locks}"),
    );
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
