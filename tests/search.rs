//! Searches for ledgers and schedules that break a rule. `CONTRIBUTING.md` has their long forms.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

#[path = "common/aftermath.rs"]
mod aftermath;
#[path = "common/lab.rs"]
mod lab;
#[path = "common/ledger_form.rs"]
mod ledger_form;
#[path = "common/needs.rs"]
mod needs;
#[path = "common/random_ledgers.rs"]
mod random_ledgers;
#[path = "common/rng.rs"]
mod rng;
#[path = "common/test_dir.rs"]
mod test_dir;
#[path = "common/told.rs"]
mod told;
#[path = "common/verifier.rs"]
mod verifier;
#[path = "common/world.rs"]
mod world;

mod ledger_files;
mod merged_lines;
mod model;
mod model_traces;
mod oracle;
mod simulator;
mod snapshot;
