//! The decided value on which a proposal builds.

use git_quorum_core::id::Oid;
use git_quorum_repository::store::DecidedAncestor;

use crate::changes::standing::proposal::ProposalView;
use crate::session::Session;

/// Returns the nearest decided ancestor of a new ref. `None` for any other proposal.
pub(super) fn decided_ancestor(session: &Session, view: &ProposalView) -> Option<DecidedAncestor> {
    if review_base(view).is_some() {
        return None;
    }
    let name = view.subject.ref_name()?;
    session.loaded.decided_ancestor(name, view.to?)
}

/// The last decided value on which a change builds. Nobody has reviewed a move that it accepts.
pub fn review_base(view: &ProposalView) -> Option<Oid> {
    view.accepts.map_or(view.from, |accepted| accepted.decided)
}
