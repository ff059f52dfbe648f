//! Compares the audit with the truth, in generated histories with real commits and a hostile
//! operator (`docs/internals/truth.md`).

mod approval_rules;
mod borderline;
mod classes;
mod crew;
mod formats;
mod growth;
mod history;
mod judge;
mod ledger;
mod lines;
mod office;
mod people;
mod periods;
mod project;
mod second_person;
mod sentences;

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::{Value, json};
use testutils::rng::cases;

use history::History;
use judge::Trial;

/// A release branch without a start, an acceptance that has yet to land, a deleted tag that a
/// successor creates again, and a handover at a decision that never landed. The first seed resets `main` into a
/// change that was built on a rejected commit.
const HARD_SEEDS: [u64; 5] = [5, 42, 131, 428, 543];

#[test]
fn every_commit_has_its_true_status_and_every_history_its_true_class() {
    let first = cases("TRUTH_SEED", 0);
    let mut faults: BTreeMap<String, Vec<u64>> = BTreeMap::new();
    let mut determined = [0, 0];
    let mut classes: BTreeMap<_, usize> = BTreeMap::new();
    for seed in (first..first + cases("TRUTH_HISTORIES", 3)).chain(HARD_SEEDS) {
        let history = History::play(seed);
        let mut trial = Trial::new(&history);
        let accounts = trial.judge(seed as usize);
        write_vector(&seed.to_string(), || {
            let mut vector = history.ledger.vector(&history.refs);
            vector["about"] = json!(history.acts.join(", "));
            vector["accounts"] = json!(accounts);
            vector["first_moves"] = json!(trial.first_moves);
            vector
        });
        *classes.entry(history.fails()).or_default() += 1;
        determined = [0, 1].map(|it| determined[it] + trial.determined[it]);
        for fault in trial.faults {
            println!("seed {seed}: {fault}, after {:?}", history.acts);
            faults.entry(fault).or_default().push(seed);
        }
    }
    println!(
        "{} of {} commits have only one true status",
        determined[0], determined[1]
    );
    println!("whether the histories must fail: {classes:?}");
    assert!(faults.is_empty(), "{faults:?}");
}

/// Writes a vector for the second verifier, if `TRUTH_VECTORS` names a directory.
fn write_vector(name: &str, vector: impl FnOnce() -> Value) {
    if let Some(directory) = std::env::var_os("TRUTH_VECTORS") {
        let file = Path::new(&directory).join(format!("{name}.json"));
        std::fs::write(file, format!("{:#}\n", vector())).unwrap();
    }
}
