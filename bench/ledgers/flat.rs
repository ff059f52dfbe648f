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

use testutils::past::{OldTeam, Runner, Shape, Story};
use testutils::world::Seat;
use timing::{Form, describe_machine};

const SHAPES: [(&str, Shape); 3] = [
    ("format-2", Shape::Format2),
    ("format-3", Shape::Format3),
    ("linear", Shape::Linear),
];

/// The commands that read the whole ledger. They run in a new clone, one after the other.
const AUDITS: [(&str, &str); 4] = [
    ("join", "--genesis $(git -C ../clone config quorum.ledger)"),
    ("verify", ""),
    ("audit", "--format html >/dev/null"),
    ("export", "evidence"),
];

/// Up to this number of decisions, those commands run three times instead of once.
const SHORT_PAST: usize = 1000;

/// The measurements after one past, by their names.
#[derive(Clone, Default)]
struct Figures(BTreeMap<String, Vec<f64>>);

impl Figures {
    fn add(&mut self, name: String, value: f64) {
        self.0.entry(name).or_default().push(value);
    }

    /// Runs a command line, and adds the processor time of all its processes. Returns its output.
    fn time(&mut self, name: &str, seat: &Seat, line: &str) -> String {
        let run = seat.sh(&format!(
            "bash -c 'TIMEFORMAT=\"%U %S\"; time {{ {line}; }}'"
        ));
        assert_eq!(run.code, 0, "{line}: {run:?}");
        let parts = run.err.lines().last().unwrap().split(' ');
        let seconds: f64 = parts.map(|it| it.parse::<f64>().unwrap()).sum();
        self.add(format!("ms: {name}"), seconds * 1000.0);
        run.out
    }

    /// Adds the size that a command line prints first, in KiB.
    fn size(&mut self, name: &str, seat: &Seat, line: &str) {
        let printed = seat.works(line);
        let size: f64 = printed.split_whitespace().next().unwrap().parse().unwrap();
        self.add(format!("MB: {name}"), size * 1024.0 / 1e6);
    }

    fn median(&self, name: &str) -> f64 {
        timing::median(self.0[name].clone())
    }
}

fn main() {
    let form = Form::of_process();
    describe_machine(form);
    let sizes = form.sizes(&[10, 20], &[1_000, 20_000]);
    let temporary = tempfile::tempdir().unwrap();
    let kept = std::env::var_os("GIT_QUORUM_BENCH_KEPT").map(PathBuf::from);
    let stories = kept.as_deref().unwrap_or(temporary.path());
    for (name, shape) in SHAPES {
        if !is_asked(name) && SHAPES.iter().any(|(other, _)| is_asked(other)) {
            continue;
        }
        let mut teams = Vec::new();
        for size in &sizes {
            let directory = stories.join(format!("{name}-{size}"));
            if !directory.exists() {
                Story::begin(&directory, shape).extend_to(*size);
            }
            teams.push(OldTeam::after(&directory));
        }
        println!("\n{name}: processor times and sizes after {sizes:?} decisions");
        // The first sync does the upkeep that a real clone has had along the way.
        for team in &teams {
            team.seats[0].works("git quorum sync");
        }
        print(&in_turns(&teams, form.pick(1, 5), OldTeam::land_a_change));
        print(&in_turns(
            &teams,
            form.pick(1, 3),
            OldTeam::land_under_a_panel,
        ));
        if !is_asked("daily") {
            print(&Vec::from_iter(
                teams
                    .iter()
                    .zip(&sizes)
                    .map(|(team, size)| audits(team, *size)),
            ));
        }
    }
}

fn is_asked(word: &str) -> bool {
    std::env::args().any(|it| it == word)
}

fn in_turns(teams: &[OldTeam], rounds: usize, work: fn(&OldTeam, Runner<'_>)) -> Vec<Figures> {
    let mut all = vec![Figures::default(); teams.len()];
    for _ in 0..rounds {
        for (team, figures) in teams.iter().zip(&mut all) {
            work(team, &mut |name, seat, line| figures.time(name, seat, line));
        }
    }
    all
}

fn audits(team: &OldTeam, decisions: usize) -> Figures {
    let alice = &team.seats[0];
    let auditor = Seat {
        env: Vec::new(),
        ..alice.at(alice.world.path("auditor"))
    };
    timing::compile_peak(&alice.world.path("peak"));
    let mut figures = Figures::default();
    for _ in 0..if decisions <= SHORT_PAST { 3 } else { 1 } {
        alice.works("rm -rf ../auditor && git clone -q --no-local ../server.git ../auditor");
        for (name, options) in AUDITS {
            if is_asked(&format!("no-{name}")) {
                continue;
            }
            let line = format!("../peak ../peaks git quorum {name} {options}");
            figures.time(name, &auditor, &line);
            figures.size(&format!("memory of {name}"), &auditor, "tail -n 1 ../peaks");
        }
        figures.size("objects", &auditor, "du -sk .git/objects");
        figures.size("snapshot", &auditor, "du -sk .git/quorum");
    }
    figures
}

/// Prints the medians, each also relative to the first one.
fn print(all: &[Figures]) {
    for name in all[0].0.keys() {
        print!("  {name:<40}");
        for figures in all {
            let median = figures.median(name);
            print!("{median:>10.0} ({:>5.1} x)", median / all[0].median(name));
        }
        println!();
    }
}
