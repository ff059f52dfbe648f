//! What a review that a member has not signed yet is about, while its change goes on.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

use crate::changes::discussion::spot_checks::unread_trusted_changes;
use crate::changes::standing::proposal::{ProposalState, ProposalView};
use crate::changes::versions::notices::claimed_branch;
use crate::changes::versions::replacements::{replaced_changes, successor};
use crate::{Result, Session};

/// Returns whether a member's verdict can still matter. That ends with a withdrawal, a revision or the
/// landing, unless the change has landed without her.
pub fn takes_verdict(
    session: &Session,
    change: &ProposalView,
    member: &MemberName,
) -> Result<bool> {
    Ok(match change.state {
        ProposalState::Withdrawn => false,
        ProposalState::Landed | ProposalState::Contained => {
            let unread = unread_trusted_changes(session, member)?;
            unread
                .iter()
                .any(|drawn| drawn.change_id == change.change_id)
        }
        _ => true,
    })
}

/// Returns whether the words on the change `old` belong to the review of `new`. They do if `new` is that
/// change, revises it, or proposes its work again after a withdrawal.
pub fn continues(tally: &Tally, new: EntryId, old: EntryId) -> bool {
    if new == old || replaced_changes(tally, new).any(|replaced| replaced == old) {
        return true;
    }
    let work_of = |id| {
        let change = tally.ref_change(id)?;
        let name = claimed_branch(tally, id).unwrap_or_else(|| change.title.clone());
        Some((&tally.proposal(id)?.author, &change.name, name))
    };
    let last = tally.first_version(successor(tally, old).unwrap_or(old));
    let dag = tally.dag();
    let is_later = match (dag.find(last), dag.find(new)) {
        (Some(last), Some(new)) => dag.reaches(last, new),
        _ => false,
    };
    tally.is_withdrawn(last)
        && is_later
        && work_of(last).is_some_and(|work| {
            let mut versions = replaced_changes(tally, new).chain([new]);
            versions.any(|id| work_of(id).as_ref() == Some(&work))
        })
}
