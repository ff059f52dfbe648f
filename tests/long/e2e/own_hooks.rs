//! A member's `pre-push` hook judges what she proposes, once, and nothing else (ADR 0057). It
//! runs as under her own Git (ADR 0076).

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::process::CommandExt as _;
use std::process::Stdio;

use testutils::fixtures::team::soon;
use testutils::world::{Seat, Team, id};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Gives a clone a `pre-push` hook of its own, and then our hooks.
fn hook(seat: &Seat, body: &str) {
    seat.world
        .script(seat.dir.join(".git/hooks/pre-push"), body);
    seat.ok(&["install"]);
}

fn runs(team: &Team) -> String {
    fs::read_to_string(team.world.path("runs")).unwrap_or_default()
}

#[test]
fn the_hook_runs_once_for_a_change_and_once_for_a_stacked_one() {
    let team = Team::with_seats(&FOUR, 3);
    let alice = &team.seats[0];
    let log = r#"read from new to old; echo "${PWD##*/} $1 ${2##*/} $from $new $to" >>../runs"#;
    for seat in &team.seats {
        hook(seat, log);
    }
    alice.works("git config remote.origin.pushurl $(git config remote.origin.url)");
    let mut expected = String::new();
    let mut changes = Vec::new();
    for name in ["lower", "upper"] {
        alice.git(&["switch", "-qc", name]);
        let commit = alice.commit(name, name);
        changes.push(id(&alice.ok(&["propose", "-m", name])));
        alice.ok(&["propose"]);
        let branch = format!("refs/heads/{name}");
        expected += &format!("alice origin server.git {branch} {commit} {branch}\n");
        assert_eq!(runs(&team), expected);
    }
    for change in &changes {
        alice.sync();
        let proposal = id(&alice.ok(&["status", change])["proposal"]);
        for seat in &team.seats[1..] {
            seat.approve(&proposal);
        }
        team.settle(&proposal);
        alice.ok(&["land"]);
    }
    let main = team.world.git(&team.server, &["rev-parse", "main"]);
    assert_eq!(main, alice.git(&["rev-parse", "upper"]));
    assert_eq!(runs(&team), expected);
}

#[test]
fn a_hook_that_always_refuses_stops_no_command_but_propose() {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    hook(bob, "echo '1 test failed'; exit 1");
    let proposal = alice.propose("one");
    bob.ok(&["comment", &proposal, "-m", "Reading."]);
    bob.ok(&["ask", "storage", "-m", "Where?"]);
    bob.approve(&proposal);
    team.settle(&proposal);
    bob.ok(&["land"]);
    let main = team.world.git(&team.server, &["rev-parse", "main"]);
    assert_eq!(main, alice.git(&["rev-parse", "HEAD"]));
}

#[test]
fn a_refusal_signs_and_stacks_nothing_and_the_setting_skips_the_hook() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    let scanner = r#"read _ new _; ! git cat-file -e "$new:secret" || { echo Leak; exit 1; }"#;
    hook(alice, scanner);
    alice.git(&["switch", "-qc", "lower"]);
    alice.commit("lower", "lower");
    let lower = id(&alice.ok(&["propose"]));
    let state = || alice.git(&["for-each-ref", "refs/quorum/"]);
    let before = state();
    for (branch, base) in [("stacked", "lower"), ("alone", "origin/main")] {
        alice.git(&["switch", "-qc", branch, base]);
        alice.commit("secret", branch);
        for options in [&[][..], &["--local"], &["--wait"], &["--replaces", &lower]] {
            let args = [&["propose", "-m", "Secret"], options].concat();
            let refusal = alice.no(1, "TRANSPORT", &args);
            let message = refusal["message"].as_str().unwrap();
            assert!(message.contains("Leak"), "{args:?}: {refusal}");
            assert_eq!(refusal["retry"], "never");
        }
    }
    assert_eq!(state(), before);
    let listed = alice.ok(&["status"])["proposals"]["shown"].clone();
    assert_eq!(listed.as_array().unwrap().len(), 1, "{listed}");

    alice.works("git -c quorum.skipHooks=true quorum propose -m Secret");
    alice.works("git --git-dir=../server.git cat-file -e $(git rev-parse HEAD)");
}

#[test]
fn the_key_is_free_while_the_hook_runs_and_the_proposal_builds_on_what_happened_meanwhile() {
    let team = Team::new(&["alice", "bob"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let other = bob.propose("other");
    let as_bob = format!(
        "GIT_QUORUM_STATE='{}' git -C ../bob quorum sync",
        bob.state.display()
    );
    let meanwhile = format!(
        "echo run >>../runs; git quorum approve {other} && {as_bob} && git quorum sync && \
         {as_bob} && git quorum land"
    );
    hook(alice, &meanwhile);
    alice.git(&["switch", "-qc", "own"]);
    alice.commit("own", "own");
    alice.works("git quorum propose");
    let own = alice.ok(&["propose"])["proposal"].clone();
    assert_eq!(runs(&team), "run\n");
    assert_eq!(own["from"], bob.git(&["rev-parse", "HEAD"]), "{own}");
    assert_eq!(own["state"], "open");
    team.assert_honest();
}

#[test]
fn our_own_hook_lets_a_proposal_pass_where_every_branch_is_protected() {
    let team = Team::protecting(&["alice", "bob"], "refs/heads/*");
    let alice = &team.seats[0];
    hook(alice, "echo run >>../runs");
    alice.git(&["switch", "-q", "--detach"]);
    alice.commit("one", "one");
    alice.ok(&["propose", "--onto", "main", "-m", "One"]);
    assert_eq!(runs(&team), "run\n");
}

/// Notes all that a hook can see.
const WITNESS: &str = r#"{ env; pwd -P; echo "arguments $*"; cat; umask; } >"$SEEN""#;

/// Runs a line of the shell, and returns the lines that [`WITNESS`] has noted.
fn seen_under(seat: &Seat, line: &str) -> BTreeSet<String> {
    let file = seat.world.path("seen");
    seat.with("SEEN", file.to_str().unwrap()).works(line);
    let text = fs::read_to_string(&file).unwrap();
    fs::remove_file(file).unwrap();
    // A shell sets `_` to the program that it has started.
    let lines = text.lines().filter(|it| !it.starts_with("_="));
    lines.map(str::to_owned).collect()
}

#[test]
fn a_hook_sees_the_same_as_under_git_push_except_what_the_manual_lists() {
    let team = Team::with_seats(&FOUR, 1);
    let manual = testutils::session::page("docs/reference/hooks.md");
    let alice = &team.seats[0]
        .with("LC_ALL", "C.UTF-8")
        .with("GIT_AUTHOR_NAME", "Alice")
        .with("GIT_QUORUM_PASSPHRASE", "secret");
    hook(alice, WITNESS);
    alice.works("git worktree add -q --detach ../linked && mkdir sub ../linked/sub");
    let ways = [
        (".", "git push", "git quorum"),
        (".", "git push", "git-quorum"),
        ("sub", "git -c a.b=c push", "git -c a.b=c quorum"),
        ("../linked/sub", "git push", "git quorum"),
    ];
    for (number, (directory, push, program)) in ways.into_iter().enumerate() {
        let seat = alice.at(alice.dir.join(directory));
        let name = format!("way{number}");
        seat.git(&["switch", "-qc", &name, "origin/main"]);
        seat.commit(&name, "text");
        let pushed = seen_under(&seat, &format!("{push} --dry-run origin {name}"));
        let proposed = seen_under(&seat, &format!("{program} propose"));
        let differences = pushed.symmetric_difference(&proposed);
        let names = Vec::from_iter(differences.map(|it| it.split('=').next().unwrap()));
        let listed = [
            "GIT_LFS_SKIP_PUSH",
            "GIT_QUORUM_PASSPHRASE",
            "GIT_QUORUM_PROPOSED",
        ];
        assert_eq!(names, listed, "{program} in {directory}");
        assert!(listed.iter().all(|it| manual.contains(it)));
    }
}

#[test]
fn the_hooks_for_a_push_and_a_checkout_get_her_variables_and_are_heard() {
    let team = Team::with_options(&["alice"], &["--history", "linear"]);
    let alice = &team.seats[0]
        .with("LC_ALL", "C.UTF-8")
        .with("GIT_AUTHOR_NAME", "Alice")
        .with("GIT_QUORUM_PASSPHRASE", "secret");
    alice.git(&["switch", "-qc", "work"]);
    alice.commit("one", "one");
    alice.commit("two", "two");
    let events = ["pre-push", "post-checkout"];
    for event in events {
        // Git runs a file without `#!` too.
        let body = format!("echo {event} $LC_ALL $GIT_AUTHOR_NAME ${{GIT_QUORUM_PASSPHRASE-none}}");
        testutils::world::write_program(&alice.dir.join(".git/hooks").join(event), body);
    }
    let printed = alice.works("git quorum propose --wait -m Both");
    for event in events {
        let line = format!("hook: {event} C.UTF-8 Alice none\n");
        assert!(printed.contains(&line), "{printed}");
    }
}

/// Takes a while to clean up after Ctrl-C, and notes each signal.
const CAREFUL: &str = r#"trap 'echo TERM >>../signals' TERM
trap 'echo INT >>../signals' INT
sh -c ': >../running; exec sleep 100'; sleep 1; echo restored >>../signals; echo Restored"#;

#[test]
fn after_ctrl_c_the_hook_gets_one_signal_and_all_the_time_that_it_needs() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    alice.git(&["switch", "-qc", "work"]);
    alice.commit("one", "one");
    hook(alice, CAREFUL);
    let mut command = team.world.command("git", &alice.dir);
    command.args(["quorum", "propose"]).process_group(0);
    command.env("PATH", team.world.path_with_program());
    command.env("GIT_QUORUM_STATE", &alice.state);
    let mut child = command.stderr(Stdio::piped()).spawn().unwrap();
    let group = child.id().to_string();
    soon(|| team.world.path("running").exists(), String::new);
    // As a terminal does.
    alice.works(&format!("kill -s INT -- -{group}"));
    assert!(!child.wait().unwrap().success());
    assert_eq!(alice.works("cat ../signals"), "INT\nrestored\n");
    let printed = std::io::read_to_string(child.stderr.unwrap()).unwrap();
    assert_eq!(printed, "hook: Restored\n");
    assert_eq!(alice.git(&["for-each-ref", "refs/quorum/*/proposal/*"]), "");
}

#[test]
fn propose_does_not_wait_for_a_job_that_the_hook_leaves_behind() {
    let team = Team::new(&["alice", "bob"]);
    let alice = &team.seats[0];
    hook(alice, "sleep 600 &\necho $! >../job");
    alice.propose("one");
    alice.works("kill $(cat ../job)");
}
