//! A command that writes a file of a panel's state, killed at each write.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Command;

use serde_json::Value;
use testutils::aftermath::assert_sound;
use testutils::fixtures::crash::harness::{FOUR, Mode, crash_everywhere};
use testutils::fixtures::solo::REVIEWER;
use testutils::world::{Seat, Team};

fn verdicts(seat: &Seat) -> Vec<PathBuf> {
    let mut find = Command::new("find");
    let found = find.arg(&seat.state).args(["-name", "verdict.json"]);
    let lines = String::from_utf8(found.output().unwrap().stdout).unwrap();
    lines.lines().map(PathBuf::from).collect()
}

/// A reviewer program runs, and its verdict is saved before it is signed.
pub fn verdict(mode: Mode) -> BTreeSet<String> {
    let team = Team::with_seats(&FOUR, 2);
    let proposal = team.seats[0].propose("one");
    team.sync(1);
    team.world.script("review.sh", REVIEWER);
    let with = format!("--with=mine={}", team.world.path("review.sh").display());
    let (bob, args) = (&team.seats[1], ["review", &proposal, &with, "--unconfined"]);
    crash_everywhere(mode, bob, &args, |(point, _)| {
        match point.as_str() {
            "state.persist" => assert_eq!(verdicts(bob).len(), 0),
            "state.persisted" => assert_eq!(verdicts(bob).len(), 1),
            _ => {}
        }
        for file in verdicts(bob) {
            let saved: Value = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
            assert_eq!(saved["verdict"], "approve", "{point}");
        }
        bob.ok(&args);
        assert_eq!(verdicts(bob).len(), 1, "{point}");
        assert_sound(&team);
    })
}

#[test]
fn a_killed_review_leaves_a_whole_verdict_or_none() {
    verdict(Mode::Crash);
}
