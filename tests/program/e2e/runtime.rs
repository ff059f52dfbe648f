//! One status and one tick under every command: no change is lost from view, and all loops treat
//! outages and landings alike.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use serde_json::Value;
use testutils::fixtures::daily::Watching;
use testutils::fixtures::runtime::{FOUR, tasks, text};
use testutils::world::{Seat, Team, id};

fn start(seat: &Seat, args: &[&str]) -> (Watching, impl Iterator<Item = String> + use<>) {
    let mut command = seat
        .world
        .command(env!("CARGO_BIN_EXE_git-quorum"), &seat.dir);
    command.env("GIT_QUORUM_STATE", &seat.state).args(args);
    let mut running = Watching(command.stdout(Stdio::piped()).spawn().unwrap());
    let lines = BufReader::new(running.0.stdout.take().unwrap()).lines();
    (running, lines.map(Result::unwrap))
}

#[test]
fn an_author_is_asked_for_her_own_approval_last() {
    let team = Team::with_seats(&FOUR, 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    alice.commit("a", "a");
    let proposal = id(&alice.ok(&["propose", "-m", "a", "--no-approve"]));
    assert_eq!(tasks(alice), [""; 0]);
    bob.approve(&proposal);
    alice.sync();
    assert_eq!(tasks(alice), ["review"]);
}

#[test]
fn an_author_revises_only_when_the_check_cannot_pass() {
    let team = Team::with_options(&FOUR, &["--check", "true"]);
    let (alice, proposal) = (&team.seats[0], team.seats[0].propose("a"));
    let mut told = Vec::new();
    for tester in &team.seats[1..3] {
        tester.ok(&["check", &proposal, "tests", "--fail"]);
        alice.sync();
        told.push(tasks(alice) == ["revise"]);
    }
    assert_eq!(told, [false, true]);
}

#[test]
fn the_only_tester_runs_a_failing_command_once_more() {
    let once = "test ! -e a || test -e \"$MARK\" || { touch \"$MARK\"; false; }";
    let team = Team::with_options(&FOUR[..1], &["--check", once]);
    let (alice, proposal) = (&team.seats[0], team.seats[0].propose("a"));
    let mark = format!("MARK={}", team.world.path("mark").display());
    alice.ok(&["check", &proposal, "tests", "--env", &mark]);
    assert!(text(alice, &["show", &proposal]).contains("The second run succeeded"));
}

#[test]
fn every_loop_outlasts_a_server_that_is_away() {
    let team = Team::with_seats(&FOUR, 1);
    let (alice, proposal) = (&team.seats[0], team.seats[0].propose("a"));
    let away = team.world.path("away");
    std::fs::rename(&team.server, &away).unwrap();
    alice.no(6, "TIMEOUT", &["wait", &proposal, "--timeout", "0"]);
    assert!(alice.ok(&["next", "--wait", "--timeout", "0"])["outage"].is_object());
    let (_watch, mut lines) = start(alice, &["watch"]);
    assert!(lines.next().unwrap().starts_with("failed"));
    std::fs::rename(&away, &team.server).unwrap();
    assert!(lines.any(|line| line == "works again"));
}

#[test]
fn next_suggests_no_check_that_a_watch_runs() {
    let team = Team::with_options(&FOUR[..1], &["--check", "sleep 600"]);
    let (alice, proposal) = (&team.seats[0], team.seats[0].propose("a"));
    let command: Value = alice.ok(&["next"])["tasks"]["shown"][0]["command"].clone();
    assert_eq!(
        command,
        format!("git quorum check {} --name tests", &proposal[..12])
    );
    let (mut watch, mut lines) = start(alice, &["watch", "--checks"]);
    assert!(lines.any(|line| line.starts_with("checking")));
    let due = tasks(alice);
    // SIGTERM also ends the command.
    let mut kill = team.world.command("sh", &alice.dir);
    kill.args(["-c", &format!("kill {}", watch.0.id())])
        .status()
        .unwrap();
    watch.0.wait().unwrap();
    assert_eq!(due, [""; 0]);
}
