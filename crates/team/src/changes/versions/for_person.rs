//! The proposals that only a person may judge.

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

use crate::design::{is_for_programs, lacks_answer_of_person};

/// Returns what a proposal is if only a person may judge it. `accepts_move` is whether it accepts a
/// move of its ref that nobody decided.
pub fn kind_for_person_in(tally: &Tally, id: EntryId, accepts_move: bool) -> Option<&'static str> {
    let Some(change) = tally.ref_change(id) else {
        if tally.proposal(id)?.slot.subject.is_charter() {
            return Some("a charter");
        }
        return (!is_for_programs(tally, id)).then_some("an answer");
    };
    if accepts_move {
        Some("a ratification")
    } else if change.to.is_none() {
        Some("a deletion")
    } else if change.rewrite {
        Some("a rewrite")
    } else if lacks_answer_of_person(tally, change) {
        Some("a change that cites a design decision in place of a required answer")
    } else {
        None
    }
}
