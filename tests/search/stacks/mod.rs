//! Searches for a way to misuse `ledger-spec/stacks.md`, with real commits and the production merge.
//!
//! `STACK_CASES=2000 cargo test --profile search --test search stacks::` runs more cases.
//! `STACK_SEED=n` sets the first seed.

mod faulty;
mod files;
mod honest;
mod project;
mod promises;
mod regressions;

use std::ops::Range;

use git_quorum_core::charter::History;
use testutils::rng::cases;

fn seeds(count: u64) -> Range<u64> {
    let first = cases("STACK_SEED", 0);
    first..first + count
}

fn history_of(seed: u64) -> History {
    if seed.is_multiple_of(2) {
        History::Merges
    } else {
        History::Linear
    }
}
