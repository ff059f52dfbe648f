//! Open changes that no program takes further.

use git_quorum_audit::provenance::Provenance;
use git_quorum_core::consensus::{ConditionKind, Subject, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;

use super::proposal::ProposalView;
use super::status::Blocker;
use crate::changes::forge::clearance::objecting_owners;
use crate::design::{is_for_programs, lacks_answer_of_person};
use crate::session::Session;

/// Returns what a proposal is if only a person may judge it.
pub fn kind_for_person(session: &Session, view: &ProposalView) -> Option<&'static str> {
    kind_for_person_in(&session.loaded.tally, view.id, view.accepts.is_some())
}

/// The same as [`kind_for_person`], without a clone. `accepts_move` is whether the proposal accepts
/// a move of its ref that nobody decided.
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

impl Session {
    /// Returns whether an open change goes no further without its author.
    pub(crate) fn is_stopped(&self, proposal: &ProposalView) -> bool {
        let mut objections = proposal.status.objections.iter();
        objections.any(|it| it.is_about_this_change)
            || self.needs_a_rejecter(proposal)
            || self.is_held_by_panel(proposal)
            || self.is_stopped_on_forge(proposal)
    }

    /// Returns whether the members that do not reject a change are too few to approve it.
    fn needs_a_rejecter(&self, view: &ProposalView) -> bool {
        if view.status.blocker != Some(Blocker::Objection) || view.status.is_for_forge {
            return false;
        }
        let Some(report) = self.loaded.tally.report(view.id) else {
            return false;
        };
        report.conditions.iter().any(|it| {
            let willing = it.missing.difference(&view.rejections).count();
            !it.satisfied && it.kind != ConditionKind::Check && it.by.len() + willing < it.needed
        })
    }

    /// Returns whether a forge proposal stays open only because its request does.
    fn is_stopped_on_forge(&self, view: &ProposalView) -> bool {
        if !view.status.is_for_forge {
            return false;
        }
        let tally = &self.loaded.tally;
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
    fn is_held_by_panel(&self, view: &ProposalView) -> bool {
        match view.status.blocker {
            Some(Blocker::Person) => {
                matches!(view.subject, Subject::Question(_))
                    || kind_for_person(self, view).is_none()
            }
            Some(Blocker::Objection) => self.is_rejected_by_program(view.id),
            _ => false,
        }
    }

    pub(super) fn is_rejected_by_program(&self, id: EntryId) -> bool {
        self.latest_reviews(id).iter().any(|(_, review)| {
            review.verdict == Verdict::Reject && Provenance::of(&review.evidence).is_some()
        })
    }
}
