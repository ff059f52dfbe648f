//! Tests of the rules, the vectors and the layout. Few of them need Git.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

mod approval_rules;
mod dag;
mod duties;
mod entry_vectors;
mod fault_vectors;
mod faults;
mod forge_charters;
mod forge_duties;
mod fuzz_corpus;
mod hostile_entries;
mod last_word;
mod ledger_vectors;
#[cfg(feature = "ci")]
mod modules;
mod parsed_again;
mod scenes;
mod stacks;
mod tally;
mod threat_model;
mod trial_reviewers;
mod vectors;
mod vectors_stock;
mod walks;
