//! Remembers which of a member's own proposals her tool has not approved, and why.

use git_quorum_core::id::EntryId;

use crate::session::Session;
use crate::session::memo::Memo;

/// The file with a line for each approval that was withheld: the change, and the other member's one.
/// Without it, the author is asked for her review last, like any author who has not approved.
const WITHHELD: &str = "withheld-approvals";

/// Notes that a change was not approved because it has work of the change `other`.
pub(crate) fn record_withheld(session: &Session, change: EntryId, other: EntryId) {
    Memo::named(WITHHELD, &session.repo).add([format!("{change} {other}")]);
}

/// Returns the other member's change because of which this clone has not approved a proposal. `None`
/// also once its author has reviewed it.
pub(crate) fn withheld_because_of(session: &Session, id: EntryId) -> Option<EntryId> {
    let tally = &session.loaded.tally;
    let first = tally.proposal(tally.first_version(id))?;
    if tally.opinion(&first.author, id).is_some() {
        return None;
    }
    let start = format!("{} ", first.id);
    let lines = Memo::named(WITHHELD, &session.repo).lines();
    let mut others = lines.iter().filter_map(|line| line.strip_prefix(&start));
    others.next_back()?.parse().ok()
}
