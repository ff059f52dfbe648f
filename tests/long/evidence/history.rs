//! A long history of real changes. What the auditor's commands say about it is compared with the
//! second verifier and with plain git.
//!
//! The tests replay a short history. `GIT_QUORUM_HISTORY=FOLDER` names a long one, which
//! `bench/ledgers/history` made before.

use std::collections::{BTreeMap, HashMap};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex, Weak};

use serde_json::Value;
use testutils::formats::Formats;
use testutils::verifier::{VERIFIER, printed, python};
use testutils::world::{Seat, World};

use super::example::{own_sources, replay};

/// The steps of the short history.
const STEPS: usize = 60;

/// A replayed history, on a server.
pub struct Replayed {
    pub world: Arc<World>,
    pub server: PathBuf,
    pub ledger: String,
}

/// Returns the history, which all tests share that run at the same time.
pub fn replayed() -> Arc<Replayed> {
    static SHARED: Mutex<Weak<Replayed>> = Mutex::new(Weak::new());
    let mut shared = SHARED
        .lock()
        .unwrap_or_else(std::sync::PoisonError::into_inner);
    if let Some(replayed) = shared.upgrade() {
        return replayed;
    }
    // The generator makes repositories of the usual formats only.
    let world = World::in_formats(Formats::SHA1_FILES);
    let server = match std::env::var_os("GIT_QUORUM_HISTORY") {
        Some(directory) => Path::new(&directory).join("repo"),
        None => {
            replay(&world.path("history"), &own_sources(), STEPS)
                .unwrap()
                .repo
        }
    };
    let ledger = world.git(&server, &["config", "quorum.ledger"]);
    let replayed = Arc::new(Replayed {
        world,
        server,
        ledger,
    });
    *shared = Arc::downgrade(&replayed);
    replayed
}

impl Replayed {
    /// Returns an auditor with a clone of a server, who knows the ledger id from the creator.
    pub fn auditor(&self, name: &str, server: &Path) -> Seat {
        let seat = self.world.seat(name, server.to_str().unwrap());
        seat.ok(&["join", "--genesis", &self.ledger]);
        seat
    }
}

/// A decision about a ref, as the second verifier lists it.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Move {
    proposal: String,
    from: Option<String>,
    to: Option<String>,
}

type Population = BTreeMap<String, Vec<Move>>;

/// Lets the second verifier read a repository. Returns what it prints, and the population.
fn second_reading(replayed: &Replayed) -> (Value, Population) {
    let output = Command::new(python())
        .args([VERIFIER, replayed.server.to_str().unwrap()])
        .args(["--ledger", &replayed.ledger])
        .output()
        .unwrap();
    let text = printed(&output);
    let found: Value = serde_json::from_str(&text).unwrap();
    assert!(output.status.success(), "{text}");
    let text = |value: &Value| value.as_str().map(str::to_owned);
    let read = |value: &Value| Move {
        proposal: text(&value["proposal"]).unwrap(),
        from: text(&value["from"]),
        to: text(&value["to"]),
    };
    let population = found["population"].as_object().unwrap().iter();
    let population = population.map(|(name, moves)| {
        let moves = moves.as_array().unwrap().iter().map(read);
        (name.clone(), moves.collect())
    });
    let population = population.collect();
    (found, population)
}

/// Reads a table with commas, whose cells can be quoted (RFC 4180). No cell has line ends.
fn read_table(text: &str) -> Vec<HashMap<String, String>> {
    let cells = |line: &str| {
        let (mut cells, mut cell, mut quoted) = (Vec::new(), String::new(), false);
        let mut rest = line.chars().peekable();
        while let Some(next) = rest.next() {
            match next {
                '"' if quoted && rest.next_if_eq(&'"').is_some() => cell.push('"'),
                '"' => quoted = !quoted,
                ',' if !quoted => cells.push(std::mem::take(&mut cell)),
                next => cell.push(next),
            }
        }
        cells.push(cell);
        cells
    };
    let mut lines = text.lines().map(cells);
    let head = lines.next().unwrap();
    let row = |cells: Vec<String>| head.iter().cloned().zip(cells).collect();
    lines.map(row).collect()
}

#[test]
#[cfg_attr(
    not(has_second_verifier),
    ignore = "Python with PyNaCl is not installed"
)]
fn the_audit_lists_the_population_that_the_second_verifier_finds() {
    let replayed = replayed();
    let auditor = replayed.auditor("population", &replayed.server);
    auditor.verify();
    let (found, population) = second_reading(&replayed);
    assert_eq!(found["no_entries"], serde_json::json!({}));
    let decided = found["decisions"].as_array().unwrap().len();
    assert!(population["refs/heads/main"].len() > STEPS / 2);
    assert!(!population["refs/heads/release"].is_empty());

    let run = auditor.run(&["audit", "--format", "json"]);
    let report: Value = serde_json::from_str(&run.out).unwrap();
    let counts = &report["population"];
    assert_eq!(counts["is_complete"], true);
    assert_eq!(counts["decided"], decided);
    assert_eq!(counts["entries"], found["entries"]);
    let rows = report["decisions"].as_array().unwrap();
    assert_eq!(rows.len(), decided);
    let text = |value: &Value| value.as_str().map(str::to_owned);
    let mut listed = Population::new();
    for row in rows {
        let subject = row["subject"].as_str().unwrap();
        if subject.starts_with("refs/") {
            listed.entry(subject.to_owned()).or_default().push(Move {
                proposal: text(&row["proposal"]).unwrap(),
                from: text(&row["from"]),
                to: text(&row["to"]),
            });
        }
    }
    assert!(
        listed == population,
        "the JSON report has another population"
    );
    assert_eq!(
        report["population"]["unexplained"]
            .as_array()
            .unwrap()
            .len(),
        1
    );

    // Agents got new keys in between, and nobody left.
    let exceptions = report["exceptions"].as_array().unwrap().iter();
    let mut about_removed = exceptions.filter(|found| found["question"] == "removed-later");
    let about_removed = about_removed.next().unwrap();
    assert!(about_removed["decisions"].as_array().unwrap().is_empty());

    // Its lines end with a carriage return, which no other answer may have.
    let program = env!("CARGO_BIN_EXE_git-quorum");
    let mut table = auditor.world.command(program, &auditor.dir);
    let table = table.args(["audit", "--format", "csv"]).output().unwrap();
    let table = String::from_utf8(table.stdout).unwrap();
    let mut listed = Population::new();
    for row in read_table(&table) {
        let filled = |name: &str| Some(row[name].clone()).filter(|text| !text.is_empty());
        if row["subject"].starts_with("refs/") && row["kind"] != "bypass" {
            let moves = listed.entry(row["subject"].clone()).or_default();
            moves.push(Move {
                proposal: row["decision"].clone(),
                from: filled("from"),
                to: filled("to"),
            });
        }
    }
    assert!(listed == population, "the table has another population");
}

/// How a commit came into `main`: a state of `git quorum why`, and the decision.
type Origins = HashMap<String, (&'static str, Option<String>)>;

/// Finds out with plain git how each commit came into `main`.
fn origins(replayed: &Replayed, moves: &[Move]) -> Origins {
    let git = |args: &[&str]| replayed.world.git(&replayed.server, args);
    let mut found = Origins::new();
    let mut add = |range: &str, state, decision: &Move| {
        for commit in git(&["rev-list", range]).lines() {
            let origin = (state, Some(decision.proposal.clone()));
            found.entry(commit.to_owned()).or_insert(origin);
        }
    };
    let mut before: Option<&str> = None;
    for decision in moves {
        let (from, to) = (decision.from.as_deref(), decision.to.as_deref());
        let (from, to) = (from.unwrap(), to.unwrap());
        match before {
            None => add(from, "older-than-decisions", decision),
            Some(before) if before != from => {
                add(&format!("{before}..{from}"), "unexplained", decision);
            }
            Some(_) => {}
        }
        add(&format!("{from}..{to}"), "decided", decision);
        before = Some(to);
    }
    found
}

#[test]
#[cfg_attr(
    not(has_second_verifier),
    ignore = "Python with PyNaCl is not installed"
)]
fn why_names_the_decision_that_git_and_the_population_name_together() {
    let replayed = replayed();
    let auditor = replayed.auditor("lines", &replayed.server);
    let (_, population) = second_reading(&replayed);
    let origins = origins(&replayed, &population["refs/heads/main"]);
    let git = |args: &[&str]| replayed.world.git(&replayed.server, args);

    let files = git(&["ls-tree", "-r", "--name-only", "main"]);
    let files: Vec<_> = files.lines().collect();
    let mut seen = BTreeMap::<String, usize>::new();
    // Steps that have no factor in common with the counts reach all parts.
    for number in 0..48_usize {
        let path = files[number * 7 % files.len()];
        let content = git(&["show", &format!("main:{path}")]);
        let count = content.lines().count().max(1);
        let line = number * 101 % count + 1;
        let range = format!("{line},{line}");
        let blame = [
            "blame",
            "-M",
            "-C",
            "--porcelain",
            "-L",
            &range,
            "main",
            "--",
            path,
        ];
        let blamed = git(&blame);
        let commit = blamed.split(' ').next().unwrap();
        let (state, decision) = &origins[commit];

        let asked = format!("{path}:{line}");
        let run = auditor.run(&["why", &asked, "--json"]);
        let answer: Value = serde_json::from_str(&run.out).unwrap();
        let origin = &answer["data"]["origins"]["shown"][0];
        assert_eq!(origin["commit"], commit, "{asked}: {answer}");
        assert_eq!(origin["state"], *state, "{asked}");
        assert_eq!(origin["decision"].as_str(), decision.as_deref(), "{asked}");
        assert_eq!(run.code, if *state == "decided" { 0 } else { 6 }, "{asked}");
        *seen.entry((*state).to_owned()).or_default() += 1;
    }
    // In the first releases of a crate, most lines are older than all decisions.
    assert!(seen["decided"] > 3, "{seen:?}");
}
