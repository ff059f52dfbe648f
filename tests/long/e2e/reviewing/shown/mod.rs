//! What lands was shown (`ledger-spec/view.md`): random stories, in which plain Git says which lines
//! each approval lets in.

mod ancestors;
mod failed_reads;
mod lower_changes;
mod lying_voter;
mod revisions;
mod stacks;

use std::ops::Range;

use testutils::rng::cases;

/// Returns the words that the patches in a text add.
fn added_words(text: &str) -> impl Iterator<Item = String> {
    let lines = text.lines().map(|it| it.trim_start_matches([' ', '|']));
    lines.filter_map(|it| Some(format!("word{}", it.strip_prefix("+word")?)))
}

fn seeds(default_count: u64) -> Range<u64> {
    let first = cases("SHOWN_SEED", 0);
    first..first + cases("SHOWN_CASES", default_count)
}
