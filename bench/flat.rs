//! Measures whether the commands of every day take longer after a longer past. See README.md.
//!
//! This is not a test. It prints numbers.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

mod timing;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use testutils::past::{OldTeam, Shape, Story};
use testutils::world::Seat;
use timing::{Form, describe_machine, median, milliseconds};

const SHAPES: [(&str, Shape); 3] = [
    ("format-2", Shape::Format2),
    ("format-3", Shape::Format3),
    ("linear", Shape::Linear),
];

/// The commands that read the whole ledger. Each runs once.
const AUDITS: [(&str, &str); 2] = [
    ("verify", "git quorum verify"),
    ("audit", "git quorum audit --format html >/dev/null"),
];

/// The times of each command after one past.
type Times = BTreeMap<&'static str, Vec<Duration>>;

fn main() {
    let form = Form::of_process();
    describe_machine(form);
    let sizes = form.sizes(&[10, 20], &[1_000, 20_000]);
    let is_asked = |word: &str| std::env::args().any(|it| it == word);
    let temporary = tempfile::tempdir().unwrap();
    let kept = std::env::var_os("GIT_QUORUM_BENCH_KEPT").map(PathBuf::from);
    let stories = kept.as_deref().unwrap_or(temporary.path());
    for (name, shape) in SHAPES {
        if !is_asked(name) && SHAPES.iter().any(|(other, _)| is_asked(other)) {
            continue;
        }
        let directories = Vec::from_iter(
            sizes
                .iter()
                .map(|size| stories.join(format!("{name}-{size}"))),
        );
        for (directory, size) in directories.iter().zip(&sizes) {
            if !directory.exists() {
                Story::begin(directory, shape).extend_to(*size);
            }
        }
        let teams = Vec::from_iter(directories.iter().map(|it| OldTeam::after(it)));
        println!("\n{name}: milliseconds of processor time after {sizes:?} decisions");
        print(&daily_times(&teams, form.pick(1, 5)));
        if !is_asked("daily") {
            print(&Vec::from_iter(teams.iter().map(audit_times)));
        }
    }
}

fn daily_times(teams: &[OldTeam], rounds: usize) -> Vec<Times> {
    // The first sync does the upkeep that a real clone has had along the way.
    for team in teams {
        team.seats[0].works("git quorum sync");
    }
    let mut all = vec![Times::new(); teams.len()];
    for _ in 0..rounds {
        for (team, times) in teams.iter().zip(&mut all) {
            team.land_a_change(&mut |name, seat, line| {
                timed(seat, line, times.entry(name).or_default())
            });
        }
    }
    all
}

fn audit_times(team: &OldTeam) -> Times {
    let mut times = Times::new();
    for (name, line) in AUDITS {
        timed(&team.seats[0], line, times.entry(name).or_default());
    }
    times
}

/// Runs a command line, and adds the processor time of all its processes. Returns its output.
fn timed(seat: &Seat, line: &str, times: &mut Vec<Duration>) -> String {
    let run = seat.sh(&format!("bash -c 'TIMEFORMAT=\"%U %S\"; time {line}'"));
    assert_eq!(run.code, 0, "{line}: {run:?}");
    let seconds = run.err.lines().last().unwrap().split(' ');
    times.push(
        seconds
            .map(|it| Duration::from_secs_f64(it.parse().unwrap()))
            .sum(),
    );
    run.out
}

/// Prints the medians, and the last one relative to the first.
fn print(all: &[Times]) {
    for name in all[0].keys() {
        let medians = Vec::from_iter(all.iter().map(|it| milliseconds(median(it[name].clone()))));
        let columns = String::from_iter(medians.iter().map(|it| format!("{it:>10.0}")));
        let ratio = medians[medians.len() - 1] / medians[0];
        println!("  {name:<32}{columns}{ratio:>8.1} x");
    }
}
