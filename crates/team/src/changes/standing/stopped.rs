//! Open changes that no program takes further.

use git_quorum_core::consensus::Subject;

use super::proposal::ProposalView;
use super::value::{Rejection, Standing};
use crate::changes::versions::for_person::kind_for_person_in;
use crate::session::Session;

/// Returns what a proposal is if only a person may judge it.
pub fn kind_for_person(session: &Session, view: &ProposalView) -> Option<&'static str> {
    kind_for_person_in(&session.loaded.tally, view.id, view.accepts.is_some())
}

/// Returns whether an open change goes no further without its author.
pub(crate) fn is_stopped(session: &Session, view: &ProposalView) -> bool {
    let status = &view.status;
    status.has_objection()
        || match status.standing {
            Standing::Rejected(rejection) => rejection != Rejection::Outvotable,
            Standing::Closed(_) => true,
            // A forge proposal stays open only because its request does.
            Standing::FailedCheck { .. } | Standing::Conflict => status.is_for_forge,
            // A charter or a rewrite always goes to the person, so its author goes on waiting.
            Standing::NeedsPerson(_) => {
                matches!(view.subject, Subject::Question(_))
                    || kind_for_person(session, view).is_none()
            }
            _ => false,
        }
}
