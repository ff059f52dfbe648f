//! A silent remote ends a command with UNREACHABLE, and leaves no process behind. A slow remote and
//! a prompt for a passphrase do not end it.
#![cfg(target_os = "linux")]

use testutils::world::Team;

const FOUR: [&str; 4] = ["alice", "bob", "carol", "dave"];

#[test]
fn a_timeout_that_is_no_number_is_refused() {
    let team = Team::with_seats(&FOUR, 1);
    team.seats[0].git(&["config", "quorum.syncTimeout", "soon"]);
    let run = team.seats[0].run(&["sync"]);
    assert!(run.err.contains("[BAD_CONFIG]"), "{run:?}");
}
