//! Measures how much work a team has with six changes that are proposed at the same time: what the
//! members must type, read and review until all are in main. Compares a charter that carries
//! approvals over with one that does not. Then counts the decisions that bring in many changes which
//! are approved at the same time. The other parts have files of their own. See README.md.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

mod absent;
mod carry;
mod crew;
mod idle;
mod latency;
mod month;
mod one_file;
mod reading;
mod record;
mod stack;
#[path = "../timing.rs"]
mod timing;
mod traffic;
mod trial;

use std::time::{Duration, Instant};

use crew::{Crew, proposal_in, wait_until};
use timing::{Form, describe_machine};

const MEMBERS: [&str; 6] = ["alice", "bob", "carol", "dave", "erin", "frank"];
/// How many others must approve: a quorum is four of six, and the author approves too.
const REVIEWERS: usize = 3;

type Part = (&'static str, fn(Form));
const PARTS: [Part; 12] = [
    ("team", compare_charters),
    ("queue", count_decisions),
    ("trial", trial::measure),
    ("one-file", one_file::measure),
    ("changelog", one_file::measure_changelog),
    ("stack", stack::measure),
    ("absent", absent::measure),
    ("reading", reading::measure),
    ("carry", carry::measure),
    ("idle", idle::measure),
    ("latency", latency::measure),
    ("month", month::measure),
];

fn main() {
    // `cargo bench -- NAME` asks all benchmarks for one part.
    let asked: Vec<_> = std::env::args()
        .skip(1)
        .filter(|arg| arg != "--bench")
        .collect();
    let form = Form::of_process();
    for (name, measure) in PARTS {
        // A month takes half an hour, so it runs only if it is named.
        if asked.iter().any(|arg| arg == name) || (asked.is_empty() && name != "month") {
            describe_machine(form);
            println!("program: {}", crew::program());
            measure(form);
        }
    }
}

fn compare_charters(form: Form) {
    let changes = form.pick(2, MEMBERS.len());
    println!("\n{changes} changes of different files, proposed at once by six members");
    let carried = Team::watching(&[]).work(changes);
    let repeated = Team::watching(&["--no-carry-over"]).work(changes);
    println!(
        "  {:<44} {:>12} {:>12} {:>8}",
        "", "carried over", "not carried", "ratio"
    );
    type Row = (&'static str, fn(&Work) -> f64);
    let rows: [Row; 6] = [
        ("reviews", |work| work.reviews as f64),
        ("commands of members", |work| work.commands as f64),
        ("entries in the ledger", |work| work.entries as f64),
        ("characters that members read", |work| work.read as f64),
        ("seconds from the first proposal to the end", |work| {
            work.whole.as_secs_f64()
        }),
        ("seconds after the last review", |work| {
            work.after.as_secs_f64()
        }),
    ];
    for (name, of) in rows {
        let (one, other) = (of(&carried), of(&repeated));
        println!(
            "  {name:<44} {one:>12.0} {other:>12.0} {:>7.1}x",
            other / one.max(0.1)
        );
    }
}

fn count_decisions(form: Form) {
    println!("\nchanges of different files, all approved before anybody votes");
    println!(
        "  {:>8} {:>12} {:>20}",
        "changes", "decisions", "seconds until in main"
    );
    for changes in [10, 30, 100].into_iter().take(form.pick(1, 3)) {
        let (decisions, took) = Team::new(&[]).queue(changes);
        println!(
            "  {changes:>8} {decisions:>12} {:>20.1}",
            took.as_secs_f64()
        );
    }
}

/// Returns whether a member is asked to review what another one proposes. Both are places in
/// [`MEMBERS`].
fn reviews(reviewer: usize, author: usize) -> bool {
    (1..=REVIEWERS).any(|step| (author + step) % MEMBERS.len() == reviewer)
}

/// What six members did until all changes were in main.
#[derive(Default)]
struct Work {
    reviews: usize,
    commands: usize,
    entries: usize,
    read: usize,
    whole: Duration,
    after: Duration,
}

/// Six members.
struct Team(Crew);

impl Team {
    fn watching(rules: &[&str]) -> Team {
        let mut team = Team::new(rules);
        team.0.watch(&[]);
        team
    }

    fn new(rules: &[&str]) -> Team {
        Team(Crew::new(&MEMBERS.map(|name| (name, "")), rules))
    }

    /// Counts a command of a member, and what the member reads of it.
    fn say(&self, work: &mut Work, member: usize, args: &[&str]) -> String {
        let name = MEMBERS[member];
        let printed = self.0.quorum(name, args);
        work.commands += 1;
        work.read += printed.chars().count();
        printed
    }

    /// All members approve the proposals that they are asked about, at the same time. `proposals`
    /// come with the places of their authors.
    fn review(&self, work: &mut Work, proposals: &[(usize, &str)]) {
        let approve_all = |reviewer: usize| {
            let mut work = Work::default();
            let asked = proposals
                .iter()
                .filter(|(author, _)| reviews(reviewer, *author));
            for (_, proposal) in asked {
                self.approve(&mut work, reviewer, proposal);
            }
            work
        };
        std::thread::scope(|scope| {
            let reviewers = 0..MEMBERS.len();
            let threads = reviewers.map(|reviewer| scope.spawn(move || approve_all(reviewer)));
            for thread in threads.collect::<Vec<_>>() {
                let done = thread.join().unwrap();
                work.reviews += done.reviews;
                work.commands += done.commands;
                work.read += done.read;
            }
        });
    }

    /// A member approves a proposal, unless it has lost for good.
    fn approve(&self, work: &mut Work, reviewer: usize, proposal: &str) {
        let approve = ["approve", proposal, "-m", "Fine."];
        let output = self.0.try_quorum(MEMBERS[reviewer], &approve);
        work.commands += 1;
        work.read += output.stdout.len() + output.stderr.len();
        if output.status.success() {
            work.reviews += 1;
            return;
        }
        let why = String::from_utf8_lossy(&output.stderr);
        assert!(why.contains("was decided for the same slot"), "{why}");
    }

    /// Returns the state of a proposal. Nobody has to ask for it, so it is not counted.
    fn state(&self, author: usize, proposal: &str) -> String {
        let answer = self.0.ask(MEMBERS[author], &["status", proposal]);
        answer["state"].as_str().unwrap().to_owned()
    }

    /// Members propose this many changes and approve them, and only then vote. Returns how many
    /// decisions brought all of them into main, and how long that took.
    fn queue(mut self, changes: usize) -> (usize, Duration) {
        let mut ignored = Work::default();
        let titles: Vec<_> = (0..changes)
            .map(|number| format!("change-{number}"))
            .collect();
        let proposals: Vec<_> = titles
            .iter()
            .zip(MEMBERS.iter().cycle())
            .map(|(title, author)| self.propose_file(&mut ignored, author, title))
            .collect();
        for (place, member) in MEMBERS.iter().enumerate() {
            self.0.quorum(member, &["sync"]);
            let of_others = proposals.iter().enumerate();
            for (_, proposal) in of_others.filter(|(n, _)| reviews(place, n % MEMBERS.len())) {
                self.0.quorum(member, &["approve", proposal, "--local"]);
            }
        }
        let start = Instant::now();
        self.0.watch(&[]);
        wait_until(|| self.0.files().len() >= changes);
        let took = start.elapsed();
        (self.0.decisions(), took)
    }

    /// A member proposes a new file of this name. Returns the proposal.
    fn propose_file(&self, work: &mut Work, member: &str, name: &str) -> String {
        self.0.commit(member, &[(name, name)]);
        let author = MEMBERS.iter().position(|other| *other == member).unwrap();
        self.propose(work, author, &["propose", "-m", name])
    }

    /// The first members propose a change each. Returns what was done until all are in main.
    fn work(&self, changes: usize) -> Work {
        let (mut work, start) = (Work::default(), Instant::now());
        let mut proposals = Vec::new();
        for name in MEMBERS.iter().take(changes) {
            proposals.push(self.propose_file(&mut work, name, name));
        }
        let asked: Vec<_> = proposals.iter().map(String::as_str).enumerate().collect();
        self.review(&mut work, &asked);
        let mut reviewed = Instant::now();
        while self.0.files().len() < changes {
            assert!(start.elapsed() < Duration::from_secs(900), "nothing moves");
            for (author, proposal) in proposals.iter_mut().enumerate() {
                if self.state(author, proposal) != "superseded" {
                    continue;
                }
                let told = self.say(&mut work, author, &["next"]);
                if !told.contains("--replaces") {
                    continue;
                }
                let again = ["propose", "HEAD", "--merge", "--replaces", proposal];
                let again = self.propose(&mut work, author, &again);
                *proposal = again;
                self.review(&mut work, &[(author, proposal.as_str())]);
                reviewed = Instant::now();
            }
            std::thread::sleep(Duration::from_millis(300));
        }
        (work.whole, work.after) = (start.elapsed(), reviewed.elapsed());
        let log = self.0.quorum(MEMBERS[0], &["log", "-n", "100000"]);
        work.entries = log.lines().filter(|line| !line.starts_with(' ')).count();
        work
    }

    fn propose(&self, work: &mut Work, author: usize, args: &[&str]) -> String {
        proposal_in(&self.say(work, author, args))
    }
}
