//! Compares the audit with the truth, in generated histories with real commits and a hostile
//! operator (`docs/internals/truth.md`).

mod classes;
mod growth;
mod history;
mod judge;
mod ledger;

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::{Value, json};
use testutils::lab::Lab;
use testutils::rng::cases;

use history::History;
use judge::{Accounts, Trial};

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
        if let Some(directory) = std::env::var_os("TRUTH_VECTORS") {
            let file = Path::new(&directory).join(format!("{seed}.json"));
            std::fs::write(file, format!("{:#}\n", vector(&history, &accounts, &trial))).unwrap();
        }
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

/// Returns a history in the form of `ledger-spec/vectors/accounts/`.
fn vector(history: &History, accounts: &Accounts, trial: &Trial<'_>) -> Value {
    let entries = |lab: &Lab| {
        Vec::from_iter(
            lab.made
                .iter()
                .map(|it| String::from_utf8(it.raw.clone()).unwrap()),
        )
    };
    let ledger = &history.ledger;
    let objects = ledger
        .objects
        .all
        .iter()
        .map(|(oid, object)| match object.kind.as_str() {
            "tree" => (oid, json!({"tree": hex::encode(&object.raw)})),
            kind => (oid, json!({kind: ledger.objects.text(*oid)})),
        });
    json!({
        "about": history.acts.join(", "),
        "accounts": accounts,
        "entries": entries(&ledger.lab),
        "first_moves": trial.first_moves,
        "objects": BTreeMap::from_iter(objects),
        "old_entries": ledger.earlier.as_ref().map_or(Vec::new(), entries),
        "refs": history.refs,
    })
}
