//! Compares the second verifier with the program, on the ledgers of schedules.
//!
//! `SIMULATOR_LEDGERS` sets the number of ledgers, and `SIMULATOR_START` the first seed. Needs the
//! same tools as `tests/long/second_verifier.rs`.

use std::ops::Range;
use std::path::Path;

use serde_json::{Value, json};
use testutils::ledger_form::{LedgerVector, expected};
use testutils::rng::cases;
use testutils::test_dir::TestDir;
use testutils::verifier::{VERIFIER, check, python};

use crate::simulator::plan::Plan;
use crate::simulator::timeline::World;

/// The number of ledgers that are on disk at the same time.
const BATCH: u64 = 50;

/// Runs the schedule of a seed with real signatures. Returns its ledger, with the findings of the
/// program.
fn ledger(draw: fn(u64) -> Plan, seed: u64) -> LedgerVector {
    let mut world = World::new(Plan {
        signed: true,
        ..draw(seed)
    });
    world
        .run()
        .unwrap_or_else(|violation| panic!("seed {seed}: {violation:?}"));
    LedgerVector {
        about: format!("the ledger of the schedule of seed {seed}"),
        rule: "any".to_owned(),
        kept: false,
        expected: expected(&world.archive.union),
        entries: world
            .archive
            .minted
            .into_iter()
            .map(|minted| minted.raw)
            .collect(),
    }
}

fn save(directory: &Path, name: &str, ledger: &LedgerVector) {
    std::fs::write(directory.join(format!("{name}.json")), ledger.to_json()).unwrap();
}

/// What the ledgers contained.
#[derive(Debug, Default)]
struct Seen {
    entries: usize,
    decisions: usize,
    broken: usize,
    discounted: usize,
    evidence: usize,
}

impl Seen {
    fn add(&mut self, ledger: &LedgerVector) {
        let count = |field: &str| ledger.expected[field].as_array().map_or(0, Vec::len);
        self.entries += ledger.entries.len();
        self.decisions += count("decisions");
        self.broken += count("broken");
        self.discounted += count("discounted");
        self.evidence += count("evidence");
    }
}

/// Lets the second verifier judge the ledgers of these seeds. If it disagrees, the files stay on
/// disk and the message names their directory.
fn agree(python: &str, draw: fn(u64) -> Plan, seeds: Range<u64>, seen: &mut Seen) {
    let directory = TestDir::on_disk();
    for seed in seeds.clone() {
        let ledger = ledger(draw, seed);
        seen.add(&ledger);
        save(directory.path(), &format!("simulator-{seed}"), &ledger);
    }
    let (agrees, text) = check(python, Path::new(VERIFIER), &[directory.path().to_owned()]);
    if !agrees || text != format!("{} ledgers: 0 differ\n", seeds.end - seeds.start) {
        panic!("{text}the files are in {}", directory.keep().display());
    }
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn the_second_verifier_agrees_on_the_ledgers_of_schedules() {
    compare(Plan::draw, 10);
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn the_second_verifier_agrees_on_the_ledgers_of_version_3() {
    compare(Plan::draw_with_policy, 10);
}

fn compare(draw: fn(u64) -> Plan, default_count: u64) {
    let python = python();
    let (first, count) = (
        cases("SIMULATOR_START", 0),
        cases("SIMULATOR_LEDGERS", default_count),
    );
    let mut seen = Seen::default();
    for start in (first..first + count).step_by(BATCH as usize) {
        agree(
            &python,
            draw,
            start..(first + count).min(start + BATCH),
            &mut seen,
        );
        println!(
            "seeds {first} to {}: {seen:?}",
            (first + count).min(start + BATCH) - 1
        );
    }
    assert!(
        seen.decisions > 0 && seen.discounted > 0 && seen.entries as u64 > 10 * count,
        "{seen:?}"
    );
}

/// The second verifier must notice a missing decision and a wrong reason code.
#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn the_second_verifier_names_each_difference() {
    let python = python();
    let honest = (0..20)
        .map(|seed| ledger(Plan::draw, seed))
        .find(|l| l.expected["discounted"] != json!([]))
        .unwrap();
    let falsified: [fn(&mut Value); 2] = [
        |expected| drop(expected["decisions"].as_array_mut().unwrap().pop().unwrap()),
        |expected| expected["discounted"][0]["reason"] = json!("LOCKED OUT"),
    ];
    for falsify in falsified {
        let directory = TestDir::on_disk();
        let mut ledger = honest.clone();
        falsify(&mut ledger.expected);
        save(directory.path(), "false", &ledger);
        let (agrees, text) = check(&python, Path::new(VERIFIER), &[directory.path().to_owned()]);
        assert!(!agrees && text.ends_with("1 ledgers: 1 differ\n"), "{text}");
    }
}
