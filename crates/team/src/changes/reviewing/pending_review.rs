//! What a review that a member has not signed yet is about, while its change goes on.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

use crate::changes::discussion::spot_checks::unread_trusted_changes;
use crate::changes::standing::proposal::{ProposalState, ProposalView};
use crate::changes::versions::notices::claimed_branch;
use crate::changes::versions::replacements::{replaced_changes, successor};
use crate::design::{Design, DesignState};
use crate::questions::design_list::DesignDecisionView;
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
    let is_later = |id| {
        dag.find(id)
            .zip(dag.find(last))
            .is_some_and(|pair| dag.reaches(pair.1, pair.0))
    };
    tally.is_withdrawn(last)
        && is_later(new)
        && work_of(last).is_some_and(|work| {
            let mut versions = replaced_changes(tally, new).chain([new]);
            versions.any(|id| work_of(id).as_ref() == Some(&work))
        })
}

/// Returns the pending design decisions that the author of a change has made for it, and that a member
/// has not judged. She reads them with the change.
pub fn decisions_beside(
    session: &Session,
    change: &ProposalView,
    member: &MemberName,
) -> Vec<DesignDecisionView> {
    if !change.state.is_open() || change.subject.ref_name().is_none() || change.proposer == *member
    {
        return Vec::new();
    }
    let tally = &session.loaded.tally;
    let design = Design::of(tally);
    let own = design.all().iter().filter(|decision| {
        let branch = decision.design_text().and_then(|text| text.branch);
        decision.state == DesignState::Pending
            && decision.proposal.author == change.proposer
            && branch.is_none_or(|branch| change.branch.as_deref() == Some(branch))
            && tally.opinion(member, decision.id()).is_none()
    });
    Vec::from_iter(own.map(|decision| session.design_view(decision)))
}
