//! Causes errors of `team new`, `team watch`, `join` and `doctor`, and does what each hint says.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;
use testutils::fixtures::solo::REVIEWER;
use testutils::fixtures::team::app_after;
use testutils::world::{Run, Seat};

/// The first steps that many causes have. Each runs once, and the cases get a copy of its result.
const SHARED_CAUSES: [&str; 2] = ["team", "gate"];

/// Its steps are lines for one shell, which has the functions of `steps.sh`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Case {
    /// Runs first, in a clone of a server without a ledger.
    #[serde(default)]
    cause: String,
    /// The arguments of the command that fails.
    fails: String,
    code: String,
    /// The words of the hint that the next two fields act on.
    hint: String,
    #[serde(default)]
    cure: String,
    /// The arguments that succeed afterwards. `None` means those that have failed.
    works: Option<String>,
}

/// Runs a line with the directory and the exported variables that the last line has left.
fn step(app: &Seat, line: &str) -> Run {
    app.sh(&format!("{}\n{line}", include_str!("steps.sh")))
}

impl Case {
    fn run(&self) -> Result<(), String> {
        let (first, rest) = self.cause.split_once("; ").unwrap_or((&self.cause, ""));
        let (shared, cause) = if SHARED_CAUSES.contains(&first) {
            (first, rest)
        } else {
            ("", self.cause.as_str())
        };
        let app = app_after(&format!("hints {shared}"), |app| {
            assert_eq!(step(app, shared).code, 0, "{shared}");
        });
        app.world.script("review.sh", REVIEWER);
        let succeeds = |seat: &Seat, line: &str| match step(seat, line) {
            Run { code: 0, .. } => Ok(()),
            run => Err(format!("{line}: {run:?}")),
        };
        succeeds(&app, cause)?;
        let failed = step(&app, &format!("git quorum --json {}", self.fails));
        let error: Value = serde_json::from_str(failed.out.lines().last().unwrap()).unwrap();
        let hint = error["hint"].as_str().unwrap_or_default();
        if error["code"] != *self.code || !hint.contains(&self.hint) {
            return Err(format!("another error: {error}"));
        }
        let next = error["next"].as_str().or(hint.rsplit(": ").next()).unwrap();
        succeeds(&app.with("NEXT", next), &self.cure)?;
        let arguments = self.works.as_ref().unwrap_or(&self.fails);
        succeeds(&app, &format!("git quorum {arguments}"))
    }
}

fn follow_hints_of(command: &str) {
    let all: BTreeMap<String, BTreeMap<String, Case>> =
        toml::from_str(include_str!("cases.toml")).unwrap();
    let mut failures = Vec::new();
    for (name, case) in &all[command] {
        failures.extend(case.run().err().map(|why| format!("{name}: {why}")));
    }
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

#[test]
fn the_hints_of_team_new_lead_further() {
    follow_hints_of("new");
}

#[test]
fn the_hints_of_team_watch_lead_further() {
    follow_hints_of("watch");
}

#[test]
fn the_hints_of_join_lead_further() {
    follow_hints_of("join");
}

#[test]
fn the_hints_of_doctor_lead_further() {
    follow_hints_of("doctor");
}
