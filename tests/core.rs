//! Tests of the rules, the vectors and the layout. Few of them need Git.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

#[path = "common/forge_lab.rs"]
mod forge_lab;
#[path = "common/lab.rs"]
mod lab;
#[path = "common/ledger_form.rs"]
mod ledger_form;
#[path = "common/needs.rs"]
mod needs;
#[path = "common/rng.rs"]
mod rng;
#[path = "common/scenes.rs"]
mod scenes;
#[path = "common/test_dir.rs"]
mod test_dir;
#[path = "common/vectors/mod.rs"]
mod vectors;
#[path = "common/world.rs"]
mod world;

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
mod modules;
mod parsed_again;
mod tally;
mod threat_model;
mod trial_reviewers;
mod vectors_stock;
mod walks;
