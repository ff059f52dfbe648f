//! What lands was shown (`ledger-spec/view.md`): random stories, in which plain Git says which lines
//! each approval lets in.

mod ancestors;
mod revisions;

use std::ops::Range;

use testutils::rng::cases;

fn seeds(default_count: u64) -> Range<u64> {
    let first = cases("SHOWN_SEED", 0);
    first..first + cases("SHOWN_CASES", default_count)
}
