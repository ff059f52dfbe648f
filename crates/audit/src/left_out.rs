//! Finds decisions that a ref has passed without ever holding their commits.

use git_quorum_core::consensus::{Slot, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::Objects;

/// How many later decisions are searched for a gap. That keeps the status of an old change cheap.
const DECISIONS_SEARCHED: usize = 32;

/// Returns whether a later decision accepted a bypass that lacks this decision's commit, and a ref
/// with this value still lacks it. Returns `false` if commits are missing.
///
/// The gate counts every decision before a landed one as landed, also across such a gap.
pub fn is_left_out(tally: &Tally, objects: &Objects, id: EntryId, value: Option<Oid>) -> bool {
    let (Some(proposal), Some(change)) = (tally.proposal(id), tally.ref_change(id)) else {
        return false;
    };
    let Some(commit) = change.to else {
        return false;
    };
    let (mut base, mut decided) = (id, change.to);
    for _ in 0..DECISIONS_SEARCHED {
        let subject = proposal.slot.subject.clone();
        let Some(next) = tally.decided_in(&Slot { subject, base }).pop() else {
            return false;
        };
        let Some(later) = tally.ref_change(next) else {
            return false;
        };
        if later.from != decided {
            let mut values = [later.from, later.to, value].into_iter().flatten();
            return values.all(|value| matches!(objects.is_ancestor(commit, value), Ok(false)));
        }
        (base, decided) = (next, later.to);
    }
    false
}
