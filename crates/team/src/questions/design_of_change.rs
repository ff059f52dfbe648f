//! The design decisions that a reviewer judges together with a change.

use git_quorum_core::charter::MemberName;

use super::design_list::DesignDecisionView;
use crate::Session;
use crate::changes::standing::proposal::ProposalView;
use crate::design::{Design, DesignState};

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
