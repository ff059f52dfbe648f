//! Which simulated changes conflict. A change with the path `shared:ab` edits the places `a` and `b`
//! of one file.

use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::EntryId;

use super::programs::files_of;

pub(crate) const SHARED: &str = "shared:";

/// The planner is told that all changes of this file overlap. They land all the same.
pub(crate) const CONTESTED: &str = "contested";

fn places(tally: &Tally, id: EntryId) -> &str {
    let change = tally.ref_change(id);
    change
        .and_then(|it| it.text.strip_prefix(SHARED))
        .unwrap_or("")
}

pub(crate) fn overlap(tally: &Tally, one: EntryId, other: EntryId) -> bool {
    let is_contested = |id| tally.ref_change(id).unwrap().text == CONTESTED;
    (is_contested(one) && is_contested(other))
        || places(tally, one)
            .chars()
            .any(|it| places(tally, other).contains(it))
}

/// Returns whether another change of the same place has landed since the base of this one.
pub(crate) fn conflicts(tally: &Tally, id: EntryId) -> bool {
    if places(tally, id).is_empty() {
        return false;
    }
    let change = tally.ref_change(id).unwrap();
    let slot = tally.next_slot(&Subject::Ref(change.name.clone())).unwrap();
    let since = &files_of(tally, slot.base) - &files_of(tally, change.base);
    since
        .into_iter()
        .any(|other| other != id && overlap(tally, id, other))
}
