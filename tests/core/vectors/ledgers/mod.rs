//! Whole ledgers as vectors. For each rule of the tally, one ledger keeps the rule and one breaks
//! it.

mod acceptance;
mod approval_rules;
mod batch;
mod charter_change;
mod evidence;
mod forge_statements;
mod judgement;
mod older_charter;
mod order;
mod question;
mod renewal;
pub mod rules;
mod stacks;
mod story;
mod trust;
mod version_2;
mod version_3;
mod version_4;
mod voting;

pub use story::Named;

/// Returns all ledgers.
pub fn all() -> Vec<Named> {
    [
        judgement::vectors(),
        renewal::vectors(),
        batch::vectors(),
        question::vectors(),
        acceptance::vectors(),
        older_charter::vectors(),
        voting::vectors(),
        order::vectors(),
        charter_change::vectors(),
        evidence::vectors(),
        version_2::vectors(),
        version_3::vectors(),
        version_4::vectors(),
        forge_statements::vectors(),
        approval_rules::vectors(),
        stacks::vectors(),
        trust::vectors(),
    ]
    .into_iter()
    .flatten()
    .collect()
}

/// Returns one line for each ledger, by name: `ledgers/README.md`.
pub fn index(vectors: &[Named]) -> String {
    let mut lines: Vec<_> = vectors
        .iter()
        .map(|v| format!("| [{0}]({0}.json) | {1} |\n", v.name, v.vector.about))
        .collect();
    lines.sort();
    let head = "# Vectors of whole ledgers\n\nThe form is explained [one folder up](../README.md). This page is generated.\n\n\
        | ledger | shows |\n| --- | --- |\n";
    head.to_owned() + &lines.concat()
}
