//! Changes that an outsider has written, and a member only passes on (`ledger-spec/steps.md`, "Running
//! proposed code").

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

/// How the last line of such a change's text begins. Ledgers hold these words, so they cannot change.
pub(crate) const OUTSIDE_REQUEST: &str = "Outside-request: #";

/// Returns the number of the pull request from which a change comes. `None` for a member's own work.
pub(crate) fn outside_request(tally: &Tally, id: EntryId) -> Option<u64> {
    let mut lines = tally.ref_change(id)?.text.lines().rev();
    lines.find_map(|line| line.strip_prefix(OUTSIDE_REQUEST)?.parse().ok())
}

/// Returns whether a proposal has code of an outsider that lacks its approvals, itself or further down.
pub(crate) fn has_unapproved_outside_code(tally: &Tally, id: EntryId) -> bool {
    let mut changes = tally
        .parts_or_itself(id)
        .into_iter()
        .chain(tally.undecided_below(id));
    changes
        .any(|change| outside_request(tally, change).is_some() && !tally.has_all_approvals(change))
}
