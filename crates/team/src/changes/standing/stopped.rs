//! Open changes that no program takes further.

use git_quorum_audit::provenance::Provenance;
use git_quorum_core::consensus::{ConditionKind, Subject};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;

use super::proposal::{ProposalState, ProposalView};
use super::status::Duty;
use crate::changes::versions::blocker::Blocker;
use crate::changes::versions::clearance::objecting_owners;
use crate::changes::versions::for_person::kind_for_person_in;
use crate::session::Session;

/// Returns what a proposal is if only a person may judge it.
pub fn kind_for_person(session: &Session, view: &ProposalView) -> Option<&'static str> {
    kind_for_person_in(&session.loaded.tally, view.id, view.accepts.is_some())
}

/// Returns whether an open change goes no further without its author.
pub(crate) fn is_stopped(session: &Session, proposal: &ProposalView) -> bool {
    let mut objections = proposal.status.objections.iter();
    objections.any(|it| it.is_about_this_change)
        || needs_a_rejecter(session, proposal)
        || is_held_by_panel(session, proposal)
        || is_stopped_on_forge(session, proposal)
}

/// Returns whether the members that do not reject a change are too few to approve it.
fn needs_a_rejecter(session: &Session, view: &ProposalView) -> bool {
    if view.status.blocker != Some(Blocker::Objection) || view.status.is_for_forge {
        return false;
    }
    let Some(report) = session.loaded.tally.report(view.id) else {
        return false;
    };
    report.conditions.iter().any(|it| {
        let willing = it.missing.difference(&view.rejections).count();
        !it.satisfied && it.kind != ConditionKind::Check && it.by.len() + willing < it.needed
    })
}

/// Returns whether a forge proposal stays open only because its request does.
fn is_stopped_on_forge(session: &Session, view: &ProposalView) -> bool {
    if !view.status.is_for_forge {
        return false;
    }
    let tally = &session.loaded.tally;
    let is_rejected = tally.is_rejected(tally.charter_in_force(), view.id)
        || !objecting_owners(tally, view.id).is_empty();
    match view.status.blocker {
        Some(Blocker::FailedCheck | Blocker::Conflict) => true,
        Some(Blocker::Objection) => is_rejected,
        _ => false,
    }
}

/// Returns whether a panel takes an open change of files or an answer no further: one of its
/// programs rejects it, or it waits for the person.
fn is_held_by_panel(session: &Session, view: &ProposalView) -> bool {
    match view.status.blocker {
        Some(Blocker::Person) => {
            matches!(view.subject, Subject::Question(_)) || kind_for_person(session, view).is_none()
        }
        Some(Blocker::Objection) => is_rejected_by_program(session, view.id),
        _ => false,
    }
}

pub(crate) fn is_rejected_by_program(session: &Session, id: EntryId) -> bool {
    session.latest_reviews(id).iter().any(|(_, review)| {
        review.verdict == Verdict::Reject && Provenance::of(&review.evidence).is_some()
    })
}

/// Returns whether a change has to be proposed again, although nobody speaks against it.
pub(crate) fn is_outdated(view: &ProposalView) -> bool {
    let is_due = |duty| view.status.due_from(duty).next().is_some();
    match view.state {
        _ if view.status.waits_for_turn() => false,
        _ if view.status.is_for_forge => {
            matches!(
                view.status.blocker,
                Some(Blocker::Outdated | Blocker::Conflict)
            )
        }
        ProposalState::Stale | ProposalState::Superseded => !is_due(&Duty::Revise),
        _ => is_due(&Duty::ProposeAgain),
    }
}
