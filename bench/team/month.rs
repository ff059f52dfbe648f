//! A month of a team: ten members, of which one runs the tests, and 200 changes. A third of them
//! touch the same file, and two thirds need the tests. The charter changes twice. Everybody runs
//! `git quorum sync` every second, and does what `git quorum next` says.

use std::time::{Duration, Instant};

use serde_json::Value;

use super::crew::{Crew, proposal_in};
use super::timing::{Form, Task, compare};

const MEMBERS: [(&str, &str); 10] = [
    ("alice", ",kind=human"),
    ("bob", ",kind=human"),
    ("agent-1", ""),
    ("agent-2", ""),
    ("agent-3", ""),
    ("agent-4", ""),
    ("agent-5", ""),
    ("agent-6", ""),
    ("agent-7", ""),
    (TESTER, ",kind=ci,vote=no"),
];
const TESTER: &str = "tests";
/// How many changes are proposed on a day.
const PER_DAY: usize = 10;

/// A change that a member wants in `main`.
struct Change {
    author: &'static str,
    title: String,
    kind: Kind,
}

#[derive(PartialEq)]
enum Kind {
    /// It also writes into a source file that other changes of the day write into.
    Competing,
    /// It is a source file of its own.
    Code,
    /// It is a text of its own, and needs no tests.
    Text,
}

impl Change {
    fn commit(&self, crew: &Crew) {
        let own = self.file();
        let mut files = vec![(own.as_str(), self.title.as_str())];
        if self.kind == Kind::Competing {
            files.push(("src/shared", &self.title));
        }
        crew.commit(self.author, &files);
    }

    fn file(&self) -> String {
        let directory = if self.kind == Kind::Text {
            "text"
        } else {
            "src"
        };
        format!("{directory}/{}", self.title)
    }
}

/// Plays the month, and prints what it cost.
pub fn measure(form: Form) {
    let asked = std::env::var("GIT_QUORUM_BENCH_DAYS").ok();
    let days = asked.map_or(form.pick(2, 20), |days| days.parse().unwrap());
    let crew = Crew::new(&MEMBERS, &[]);
    let tests = ["check", "unit", "--member", TESTER, "--path", "/src/"];
    change_charter(&crew, &tests);
    let (mut repeated, start) = (0, Instant::now());
    for day in 0..days {
        if day == days / 3 {
            change_charter(&crew, &["protect", "release"]);
        }
        if day == days * 2 / 3 {
            let of_docs = ["require", "docs", "--kind", "human", "--path", "/docs/"];
            change_charter(&crew, &of_docs);
        }
        repeated += bring_in(&crew, &changes_of(day));
        eprintln!("day {} of {days}: {:.0?}", day + 1, start.elapsed());
    }
    let landed = days * PER_DAY;
    println!(
        "\n{landed} changes of ten members, {repeated} proposed again, in {:.0?}",
        start.elapsed()
    );
    count_entries(&crew, landed);
    time_commands(&crew, form);
}

fn changes_of(day: usize) -> Vec<Change> {
    let change = |number: usize| Change {
        author: MEMBERS[number % (MEMBERS.len() - 1)].0,
        title: format!("change-{day}-{number}"),
        kind: match number % 3 {
            0 => Kind::Competing,
            1 => Kind::Code,
            _ => Kind::Text,
        },
    };
    (0..PER_DAY).map(change).collect()
}

/// Members propose these changes, and do what `next` says until all are in main. Returns how many
/// were proposed again.
fn bring_in(crew: &Crew, changes: &[Change]) -> usize {
    let are_in_main = || {
        let files = crew.files();
        changes.iter().all(|change| files.contains(&change.file()))
    };
    for change in changes {
        change.commit(crew);
        let propose = ["propose", "--onto", "main", "-m", &change.title];
        crew.quorum(change.author, &propose);
    }
    let start = Instant::now();
    let work = |member: &str| {
        let mut repeated = 0;
        while !are_in_main() {
            assert!(start.elapsed() < Duration::from_secs(900), "nothing moves");
            crew.quorum(member, &["sync"]);
            let agenda = crew.ask(member, &["next", "--all"]);
            for task in agenda["tasks"]["shown"].as_array().unwrap() {
                repeated += usize::from(act(crew, member, task, changes));
            }
            std::thread::sleep(Duration::from_secs(1));
        }
        repeated
    };
    std::thread::scope(|scope| {
        let threads = MEMBERS.map(|(member, _)| scope.spawn(move || work(member)));
        let repeated = threads.into_iter().map(|thread| thread.join().unwrap());
        repeated.sum()
    })
}

/// Does what a task asks for. Returns whether that was to propose a change again.
fn act(crew: &Crew, member: &str, task: &Value, changes: &[Change]) -> bool {
    let text = |field: &str| task[field].as_str().unwrap();
    let id = text("proposal");
    match text("kind") {
        "review" => approve(crew, member, id),
        // Another member may have decided the matter since the last sync.
        "check" => drop(crew.try_quorum(member, &["check", id, "--name", "unit", "--pass"])),
        "propose-again" => {
            let change = changes.iter().find(|change| change.title == text("title"));
            let Some(change) = change else {
                // It was proposed again while it landed, on an earlier day.
                crew.quorum(member, &["withdraw", id]);
                return false;
            };
            change.commit(crew);
            let again = ["propose", "--replaces", id];
            return crew.try_quorum(member, &again).status.success();
        }
        "vote" | "land" | "question" => {}
        other => panic!("nobody expects to {other}: {task}"),
    }
    false
}

/// Approves a proposal. A change of the charter must have been shown before.
fn approve(crew: &Crew, member: &str, id: &str) {
    let answer = crew.ask(member, &["approve", id]);
    if let Some(seen) = answer["seen"].as_str() {
        crew.ask(member, &["approve", id, "--seen", seen]);
    }
}

fn change_charter(crew: &Crew, change: &[&str]) {
    let founder = MEMBERS[0].0;
    let proposal = proposal_in(&crew.quorum(founder, &[&["charter"], change].concat()));
    for (member, _) in &MEMBERS[1..MEMBERS.len() - 1] {
        crew.quorum(member, &["sync"]);
        approve(crew, member, &proposal);
    }
    let start = Instant::now();
    while crew.ask(founder, &["status", &proposal])["state"] != "decided" {
        assert!(start.elapsed() < Duration::from_secs(300), "nothing moves");
        for (member, _) in MEMBERS {
            crew.quorum(member, &["sync"]);
        }
    }
}

fn count_entries(crew: &Crew, landed: usize) {
    let founder = MEMBERS[0].0;
    crew.quorum(founder, &["sync"]);
    let log = crew.ask(founder, &["log", "-n", "1000000"]);
    let entries = log["entries"].as_array().unwrap();
    let statements = entries
        .iter()
        .flat_map(|e| e["statements"].as_array().unwrap());
    let (mut judgements, mut reviews, mut mechanical) = (0, 0, 0);
    for statement in statements {
        let is_carried = !statement["renews"].is_null()
            || statement["carries"]
                .as_array()
                .is_some_and(|parts| !parts.is_empty());
        match statement["kind"].as_str().unwrap() {
            "prevote" | "precommit" => mechanical += 1,
            _ if is_carried => mechanical += 1,
            kind => {
                judgements += 1;
                reviews += usize::from(kind == "review");
            }
        }
    }
    let bundle = crew.path("ledger.bundle");
    let lanes = "--glob=refs/quorum/*/lane/*";
    let create = ["bundle", "create", "-q", bundle.to_str().unwrap(), lanes];
    crew.git(&crew.path("server"), &create);
    let bytes = std::fs::metadata(&bundle).unwrap().len();
    let each = |what: &str, count: usize| {
        let per_change = count as f64 / landed as f64;
        println!("  {what:<44} {count:>10} {per_change:>10.1} for each change");
    };
    each("entries", entries.len());
    each(
        "bytes of the ledger, packed",
        usize::try_from(bytes).unwrap(),
    );
    each("proposals, reviews and reports on checks", judgements);
    each("of these, reviews", reviews);
    each("votes, renewals and batches", mechanical);
}

fn time_commands(crew: &Crew, form: Form) {
    let (founder, other) = (MEMBERS[0].0, MEMBERS[1].0);
    crew.commit(founder, &[("last", "last")]);
    let proposal = proposal_in(&crew.quorum(
        founder,
        &["propose", "--onto", "main", "-m", "The last one"],
    ));
    crew.quorum(other, &["sync"]);
    let run = |name: &str, args: Vec<String>| {
        Task::new(name, move |_| {
            let args: Vec<_> = args.iter().map(String::as_str).collect();
            crew.quorum(other, &args);
        })
    };
    let words = |text: &str| text.split(' ').map(str::to_owned).collect::<Vec<_>>();
    let review = words(&format!("review {proposal} --abstain -m Later"));
    let tasks = vec![
        run("status", words("status")),
        run("next", words("next")),
        run("a review, with its push through the gate", review),
    ];
    compare(form.pick(1, 15), tasks);
}
