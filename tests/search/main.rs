//! Searches for ledgers and schedules that break a rule. `CONTRIBUTING.md` has their long forms.
#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

mod ledger_files;
mod merged_lines;
mod model;
mod model_traces;
mod oracle;
mod simulator;
mod snapshot;
mod stacks;
mod trust;
