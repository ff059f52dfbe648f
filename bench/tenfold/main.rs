//! Runs each daily command in a project of a usual size and in one of ten times that size, for one
//! dimension after the other. See README.md.
//!
//! This is not a test. It prints numbers.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

#[path = "../team/crew.rs"]
mod crew;
mod project;
#[path = "../timing.rs"]
mod timing;
#[path = "../team/traffic.rs"]
mod traffic;

use std::time::{Duration, Instant};

use crew::wait_until;
use project::{NOTES, Project, Size};
use timing::{Form, describe_machine, median, milliseconds};
use traffic::Traffic;

/// A command that takes longer than this is not repeated.
const SLOW: Duration = Duration::from_secs(2);

/// One way in which a project grows.
struct Dimension {
    name: &'static str,
    /// What is counted.
    unit: &'static str,
    /// The larger size in the quick form and in the full form.
    large: [usize; 2],
    size: fn(usize, Form) -> Size,
    /// The rows whose work grows with the size: they must read or print all that is counted.
    growing: &'static [&'static str],
}

const DIMENSIONS: [Dimension; 6] = [
    Dimension {
        name: "files",
        unit: "files",
        large: [2_000, 200_000],
        size: |files, _| Size {
            files,
            ..Size::SMALL
        },
        growing: &["audit", "verify"],
    },
    Dimension {
        name: "branches",
        unit: "ordinary branches on the server",
        large: [500, 50_000],
        size: |branches, _| Size {
            branches,
            ..Size::SMALL
        },
        // Git lists all refs of the server for a push, and for `ls-remote`.
        growing: &["sync", "propose", "review", "land"],
    },
    Dimension {
        name: "releases",
        unit: "release branches of one long history",
        large: [10, 30],
        size: |releases, form| Size {
            releases,
            commits: form.pick(1_000, 100_000),
            ..Size::SMALL
        },
        // The first decision about a branch covers all its files.
        growing: &[
            "poll of a watch",
            "bytes of a poll",
            "status",
            "sync",
            "verify",
        ],
    },
    Dimension {
        name: "changes",
        unit: "open changes of one file",
        large: [20, 300],
        size: |open, _| Size {
            open,
            ..Size::SMALL
        },
        growing: &[
            "status",
            "next",
            "sync",
            "queue",
            "bytes of queue",
            "audit",
            "verify",
            "show",
            "diff",
            "poll of a watch",
            "bytes of a poll",
        ],
    },
    Dimension {
        name: "patterns",
        unit: "patterns with many stars, against changes of long names",
        large: [100, 1_024],
        size: |patterns, form| Size {
            patterns,
            long_names: form.pick(20, 2_000),
            ..Size::SMALL
        },
        growing: &[
            "show", "diff", "propose", "review", "land", "audit", "verify",
        ],
    },
    Dimension {
        name: "decisions",
        unit: "decisions",
        large: [10, 300],
        size: |decisions, _| Size {
            decisions,
            ..Size::SMALL
        },
        growing: &["audit", "verify"],
    },
];

fn main() {
    // `cargo bench -- NAME` asks all benchmarks for one part.
    let asked: Vec<_> = std::env::args()
        .skip(1)
        .filter(|arg| arg != "--bench")
        .collect();
    let form = Form::of_process();
    describe_machine(form);
    println!("program: {}", crew::program());
    for dimension in &DIMENSIONS {
        if asked.is_empty() || asked.iter().any(|arg| arg == dimension.name) {
            measure(dimension, form);
        }
    }
}

fn measure(dimension: &Dimension, form: Form) {
    let large = form.pick(dimension.large[0], dimension.large[1]);
    let sizes = [large / 10, large];
    println!("\n{} and {large} {}", sizes[0], dimension.unit);
    let projects = sizes.map(|count| Project::new((dimension.size)(count, form)));
    println!(
        "  {:<20} {:>14} {:>14} {:>9} {:>8}",
        "", "usual", "ten times", "ratio", "work"
    );
    let run = Run {
        dimension,
        projects,
        repetitions: form.pick(1, 3),
    };
    let open = run.projects.each_ref().map(|project| {
        let id = project.propose("bob", &project.commit_change(0), &[]);
        project.crew.quorum("alice", &["sync"]);
        id
    });
    run.poll();
    // The first decision makes all open changes wait for a renewal, so reading comes first.
    run.read(&open);
    for (project, id) in run.projects.iter().zip(&open) {
        project.crew.quorum("bob", &["withdraw", id]);
    }
    run.write();
    run.repeat("audit", [&["audit"]; 2]);
    run.repeat("verify", [&["verify"]; 2]);
}

/// The usual and the larger project of one dimension.
struct Run<'a> {
    dimension: &'a Dimension,
    projects: [Project; 2],
    repetitions: usize,
}

impl Run<'_> {
    /// Measures the commands that change nothing. `open` has a proposal of each project.
    fn read(&self, [usual, large]: &[String; 2]) {
        for command in ["status", "next", "sync"] {
            self.repeat(command, [&[command]; 2]);
        }
        for command in ["show", "diff"] {
            self.repeat(command, [&[command, usual], &[command, large]]);
        }
        let printed = self.repeat("queue", [&["queue", "--all"]; 2]);
        self.print("bytes of queue", printed.map(|bytes| bytes as f64), "B");
        self.repeat("why", [&["why", &format!("{NOTES}:1")]; 2]);
    }

    /// Runs a command of Alice in both projects in turn, and prints the medians. Returns the bytes
    /// of its answers.
    fn repeat(&self, row: &str, args: [&[&str]; 2]) -> [usize; 2] {
        let (mut times, mut printed) = ([Vec::new(), Vec::new()], [0; 2]);
        for number in 0..=self.repetitions {
            for (place, project) in self.projects.iter().enumerate() {
                if times[place].iter().any(|time| *time > SLOW) {
                    continue;
                }
                let start = Instant::now();
                printed[place] = project.crew.quorum("alice", args[place]).len();
                // The first run warms up.
                if number > 0 || start.elapsed() > SLOW {
                    times[place].push(start.elapsed());
                }
            }
        }
        self.print_medians(row, times);
        printed
    }

    /// Measures whole changes: Bob proposes, Alice approves, and Alice lands.
    fn write(&self) {
        let mut times: [[Vec<Duration>; 2]; 3] = Default::default();
        for number in 1..=self.repetitions {
            for (place, project) in self.projects.iter().enumerate() {
                let commit = project.commit_change(number);
                let start = Instant::now();
                let id = project.propose("bob", &commit, &[]);
                times[0][place].push(start.elapsed());
                for (step, command) in [(1, "approve"), (2, "land")] {
                    let start = Instant::now();
                    project.crew.quorum("alice", &[command, &id]);
                    times[step][place].push(start.elapsed());
                }
            }
        }
        for (row, of_row) in ["propose", "review", "land"].into_iter().zip(times) {
            self.print_medians(row, of_row);
        }
    }

    /// Measures an idle `watch`. It mostly sleeps, so both projects have one at the same time.
    fn poll(&self) {
        let polls = self.repetitions as u32;
        let costs = std::thread::scope(|scope| {
            let projects = self.projects.each_ref();
            let threads = projects.map(|project| scope.spawn(move || poll_cost(project, polls)));
            threads.map(|thread| thread.join().unwrap())
        });
        let times = costs.each_ref().map(|cost| milliseconds(cost.time));
        self.print("poll of a watch", times, "ms");
        self.print("bytes of a poll", costs.map(|cost| cost.bytes as f64), "B");
    }

    fn print_medians(&self, row: &str, times: [Vec<Duration>; 2]) {
        self.print(row, times.map(median).map(milliseconds), "ms");
    }

    fn print(&self, row: &str, [usual, large]: [f64; 2], unit: &str) {
        let grows = self.dimension.growing.contains(&row);
        let (ratio, work) = (large / usual, if grows { 10.0 } else { 1.0 });
        let mark = if ratio > 2.0 * work { "  !" } else { "" };
        println!(
            "  {row:<20} {usual:>11.0} {unit:<2} {large:>11.0} {unit:<2} {ratio:>7.1} x {work:>6} x{mark}"
        );
    }
}

/// What one poll of an idle `watch` costs.
struct PollCost {
    time: Duration,
    bytes: u64,
}

/// Returns the mean of this many polls, after the pause between two has grown to one second.
fn poll_cost(project: &Project, polls: u32) -> PollCost {
    const EARLY_POLLS: u64 = 3;
    let traffic = Traffic::count_bytes(&project.crew, "alice");
    let mut watch = project.crew.start("alice", &["watch", "--interval", "1"]);
    wait_until(|| traffic.requests() >= EARLY_POLLS);
    let (start, bytes) = (traffic.last_request(), traffic.bytes());
    wait_until(|| traffic.requests() >= EARLY_POLLS + u64::from(polls));
    let with_pauses = traffic.last_request().duration_since(start).unwrap();
    let cost = PollCost {
        time: (with_pauses / polls).saturating_sub(Duration::from_secs(1)),
        bytes: (traffic.bytes() - bytes) / u64::from(polls),
    };
    watch.kill().unwrap();
    watch.wait().unwrap();
    Traffic::stop(&project.crew, "alice");
    cost
}
