//! The long stories that go with `tests/program/e2e/timeouts.rs`.
#![cfg(target_os = "linux")]

use std::fs;
use std::io::Write as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Stdio;
use std::time::{Duration, Instant};

use testutils::fixtures::interrupted::wait_until;
use testutils::world::{Seat, Team, script_args};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Hangs with a child and a grandchild that ignore SIGTERM. Records the ids of all three.
const HANG: &str = r#"trap '' TERM; echo $$ >>"$HOME/hanging"
sh -c 'echo $$ >>"$HOME/hanging"; sleep 1000 & echo $! >>"$HOME/hanging"; wait' & wait"#;

/// Plays a story with a short `quorum.syncTimeout`, and then with longer ones until it succeeds.
///
/// On a busy machine, a short limit can run out before the remote has even started. Each story
/// scales with its limit, so a wrong program fails with all of them.
fn with_growing_timeout(story: impl Fn(u64)) {
    for seconds in [2, 8] {
        if catch_unwind(AssertUnwindSafe(|| story(seconds))).is_ok() {
            return;
        }
    }
    story(32);
}

fn set_timeout(seat: &Seat, seconds: u64) {
    seat.git(&["config", "quorum.syncTimeout", &seconds.to_string()]);
}

/// Makes a script serve the seat's fetches.
fn serve(seat: &Seat, script: &str) {
    seat.world.script("uploadpack", script);
    let path = seat.world.path("uploadpack");
    seat.git(&["config", "remote.origin.uploadpack", path.to_str().unwrap()]);
}

/// Runs a command that must stop `git COMMAND` once, and checks that no hanging process is left.
fn times_out(seat: &Seat, seconds: u64, command: &str, args: &[&str]) {
    set_timeout(seat, seconds);
    let failure = seat.no(4, "UNREACHABLE", args).to_string();
    let expected =
        format!("origin did not respond for {seconds} s, so `git {command}` was stopped");
    assert!(failure.contains(&expected), "{failure}");
    assert!(failure.contains("quorum.syncTimeout"), "{failure}");
    let record = seat.world.path("home/hanging");
    let ids = fs::read_to_string(&record).unwrap();
    assert_eq!(ids.lines().count(), 3, "{ids}");
    for id in ids.lines() {
        // A zombie has no command line.
        wait_until("a hanging process ends", || {
            !fs::read(format!("/proc/{id}/cmdline")).is_ok_and(|line| !line.is_empty())
        });
    }
    fs::remove_file(record).unwrap();
    seat.git(&["config", "--unset", "quorum.syncTimeout"]);
}

#[test]
fn a_silent_remote_ends_a_listing_and_a_fetch_and_leaves_no_process() {
    with_growing_timeout(|seconds| {
        let team = Team::with_seats(&FOUR, 2);
        let bob = &team.seats[1];
        team.seats[0].propose("greeting");
        serve(bob, HANG);
        times_out(bob, seconds, "ls-remote", &["sync"]);
        let list_once = r#"mkdir "$HOME/listed" 2>/dev/null && exec git upload-pack "$@""#;
        serve(bob, &format!("{list_once}\n{HANG}"));
        times_out(bob, seconds, "fetch", &["sync"]);
    });
}

#[test]
fn a_push_that_is_cut_off_before_or_after_it_arrives_is_completed_later() {
    for hook in ["pre-receive", "post-receive"] {
        with_growing_timeout(|seconds| {
            let team = Team::with_seats(&FOUR, 3);
            let [alice, bob, carol] = team.seats.as_slice() else {
                panic!()
            };
            let proposal = alice.propose("greeting");
            bob.approve(&proposal);
            let path = team.server.join("hooks").join(hook);
            team.world.script(&path, HANG);
            times_out(carol, seconds, "push", &["approve", &proposal]);
            fs::remove_file(path).unwrap();
            team.settle(&proposal);
            team.assert_honest();
        });
    }
}

#[test]
fn a_slow_fetch_takes_longer_than_the_timeout() {
    with_growing_timeout(|seconds| {
        let team = Team::with_seats(&FOUR, 2);
        let [alice, bob] = team.seats.as_slice() else {
            panic!()
        };
        let numbers = (0..2000_u64).map(|n| n.wrapping_mul(0x9e37_79b9_7f4a_7c15).to_string());
        alice.commit("large", &numbers.collect::<String>());
        let proposal = testutils::world::id(&alice.ok(&["propose", "-m", "large"]));
        let limit = Duration::from_secs(seconds);
        let pause = (limit / 20).as_secs_f64();
        let throttle = format!(
            r#"git upload-pack "$@" | while dd bs=500 count=1 of="$HOME/piece" 2>/dev/null &&
test -s "$HOME/piece"; do cat "$HOME/piece"; sleep {pause}; done"#
        );
        serve(bob, &throttle);
        set_timeout(bob, seconds);
        let start = Instant::now();
        bob.sync();
        assert!(start.elapsed() > limit * 3 / 2);
        assert_eq!(bob.state(&proposal), "open");
    });
}

#[test]
#[cfg_attr(not(has_script), ignore = "needs script")]
fn a_person_may_type_a_passphrase_for_longer_than_the_timeout() {
    with_growing_timeout(|seconds| {
        let team = Team::with_seats(&FOUR, 1);
        let alice = &team.seats[0];
        let ask = r#"mkdir "$HOME/asked" 2>/dev/null && { stty -echo; read word; stty echo; } </dev/tty
exec git upload-pack "$@""#;
        serve(alice, ask);
        set_timeout(alice, seconds);
        let line = format!("'{}' sync", env!("CARGO_BIN_EXE_git-quorum"));
        let mut script = team.world.command("script", &alice.dir);
        script.env("GIT_QUORUM_STATE", &alice.state);
        script.args(script_args(&line));
        script.stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut terminal = script.spawn().unwrap();
        let mut keyboard = terminal.stdin.take().unwrap();
        wait_until("the remote asks", || team.world.path("home/asked").exists());
        std::thread::sleep(Duration::from_secs(seconds) * 5 / 2);
        keyboard.write_all(b"secret\n").unwrap();
        let output = terminal.wait_with_output().unwrap();
        assert!(output.status.success(), "{output:?}");
    });
}

#[test]
fn a_wait_whose_timeout_cuts_a_push_short_says_so() {
    let team = Team::with_seats(&FOUR, 1);
    let alice = &team.seats[0];
    alice.commit("code", "fine");
    let proposal = testutils::world::id(&alice.ok(&["propose", "--local", "-m", "Code"]));
    team.world
        .script(team.server.join("hooks/pre-receive"), "sleep 100");
    for command in [["wait", proposal.as_str()], ["next", "--wait"]] {
        let run = alice.run(&[command[0], command[1], "--timeout=0"]);
        let shown = run.out + &run.err;
        assert!(
            shown.contains("the timeout ran out, so `git push` was stopped"),
            "{shown}"
        );
        assert!(shown.contains("a longer --timeout"), "{shown}");
    }
}
