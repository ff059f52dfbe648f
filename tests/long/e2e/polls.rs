//! Commands that wait ask the remote only for the refs of the ledger and for protected refs.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::process::Stdio;
use std::time::{Duration, Instant};

use testutils::fixtures::daily::Watching;
use testutils::world::{Seat, Team};

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Returns a team whose server has a thousand ordinary branches.
fn team_with_branches() -> Team {
    let team = Team::with_seats(&FOUR, 2);
    let main = team.world.git(&team.server, &["rev-parse", "main"]);
    let edits: String = (0..1000)
        .map(|number| format!("create refs/heads/topic-{number} {main}\n"))
        .collect();
    team.world
        .git_with(&team.server, &["update-ref", "--stdin"], edits.as_bytes());
    team
}

/// Starts a command that waits, and checks the bytes of the server's first answers to it.
fn start_and_weigh(seat: &Seat, args: &[&str]) -> Watching {
    let (answer, sizes) = (seat.world.path("answer"), seat.world.path("sizes"));
    let serve = format!(
        "serve() {{ git upload-pack \"$1\" | tee '{0}'; wc -c < '{0}' >> '{1}'; }}; serve",
        answer.display(),
        sizes.display()
    );
    seat.git(&["config", "remote.origin.uploadpack", &serve]);
    let program = env!("CARGO_BIN_EXE_git-quorum");
    let mut command = seat.world.command(program, &seat.dir);
    command.env("GIT_QUORUM_STATE", &seat.state).args(args);
    let running = Watching(command.stdout(Stdio::piped()).spawn().unwrap());
    let start = Instant::now();
    loop {
        let text = fs::read_to_string(&sizes).unwrap_or_default();
        let bytes: Vec<usize> = text.lines().flat_map(|line| line.trim().parse()).collect();
        if let [first, second, third, ..] = bytes[..] {
            assert!(first > 50_000 && second.max(third) < 1000, "{bytes:?}");
            return running;
        }
        assert!(start.elapsed() < Duration::from_secs(120), "{bytes:?}");
        std::thread::sleep(Duration::from_millis(50));
    }
}

fn prints(mut running: Watching, words: &str) -> bool {
    let mut lines = BufReader::new(running.0.stdout.take().unwrap()).lines();
    lines.any(|line| line.unwrap().contains(words))
}

#[test]
fn an_idle_watch_receives_no_ordinary_branches_and_notices_a_proposal() {
    let team = team_with_branches();
    let running = start_and_weigh(&team.seats[1], &["watch", "--interval", "1"]);
    team.seats[0].propose("greeting");
    assert!(prints(running, "greeting"));
}

#[test]
fn an_idle_inbox_receives_no_ordinary_branches_and_notices_a_proposal() {
    let team = team_with_branches();
    let running = start_and_weigh(&team.seats[1], &["next", "--wait"]);
    team.seats[0].propose("greeting");
    assert!(prints(running, "greeting"));
}

#[test]
fn a_wait_for_a_proposal_receives_no_ordinary_branches() {
    let team = team_with_branches();
    let alice = &team.seats[0];
    let proposal = alice.propose("greeting");
    start_and_weigh(alice, &["wait", &proposal]);
}
