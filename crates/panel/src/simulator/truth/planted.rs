//! Proves that the comparison can fail, and that its histories have the cases that matter.

use std::cell::LazyCell;

use serde_json::{Value, json};

use super::team;

/// Changes a record as a fault in the recorder would.
type Fault = fn(&mut Value);

const FAULTS: [(&str, Fault); 5] = [
    ("a rejecter's automatic vote is an approval", |record| {
        let rejections = list(record, "rejections").clone();
        list(record, "models").extend(rejections);
    }),
    (
        "whoever renews or batches a change is its author",
        |record| {
            if record["decision"] != record["change_id"] {
                record["author"] = json!("alice");
            }
        },
    ),
    ("a force push removes records", |record| {
        if record["state"] == "missing" {
            *record = Value::Null;
        }
    }),
    ("one member's claim is a fact", |record| {
        for exception in list(record, "exceptions") {
            exception["claimed_by"] = json!([]);
        }
    }),
    ("a late finding was known before the vote", |record| {
        for finding in list(record, "known_defects") {
            finding["is_late"] = json!(false);
        }
    }),
];

fn list<'a>(value: &'a mut Value, field: &str) -> &'a mut Vec<Value> {
    value[field].as_array_mut().unwrap()
}

#[test]
fn each_planted_fault_is_found() {
    let trials =
        Vec::from_iter((0..team::SEEDS).map(|seed| LazyCell::new(move || team::play(seed))));
    for (name, plant) in FAULTS {
        let is_found = trials.iter().any(|trial| {
            let mut faulty = trial.audit.clone();
            list(&mut faulty, "records").iter_mut().for_each(plant);
            trial.log.errors_in(&trial.audit).is_empty() && !trial.log.errors_in(&faulty).is_empty()
        });
        assert!(is_found, "nothing notices that {name}");
    }
}
