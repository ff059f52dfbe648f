//! Questions, and the answers that proposals rest on (`ledger-spec/deciding.md`, section 2,
//! "Questions").

use super::discount::Discount;
use super::slot::{Slot, Subject};
use super::tally::Tally;
use crate::id::EntryId;
use crate::ledger::{Ask, Content, Place, RefProposal, Statement};

impl Tally {
    /// Returns the valid question with this id. Returns `None` if there is none.
    pub fn question(&self, id: EntryId) -> Option<&Ask> {
        let place = self.questions.get(&id)?;
        match self.dag.entry(place.entry).statements.first()? {
            Statement::Ask(question) => Some(question),
            _ => None,
        }
    }

    /// Returns all valid questions, by id.
    pub fn questions(&self) -> impl Iterator<Item = (EntryId, &Ask)> {
        let ids = self.questions.iter().map(|(id, _)| *id);
        ids.filter_map(|id| Some((id, self.question(id)?)))
    }

    /// Returns the decided answer that superseded this one. Returns `None` if the answer stands.
    pub fn superseding_answer(&self, answer: EntryId) -> Option<EntryId> {
        let next = self.slot_after(answer)?;
        self.decided_in(&next).first().copied()
    }

    /// Checks that the question is among the ancestors of `at`. Returns UNKNOWN_QUESTION otherwise.
    pub(super) fn check_question(&self, id: EntryId, at: Place) -> Result<(), Discount> {
        let asked = self.questions.get(&id);
        if asked.is_some_and(|asked| self.dag.precedes(*asked, at)) {
            Ok(())
        } else {
            Err(Discount::UnknownQuestion)
        }
    }

    /// Checks that each answer that a proposal rests on is decided among the ancestors of `at`.
    pub(super) fn check_cited_answers(
        &self,
        change: &RefProposal,
        at: Place,
    ) -> Result<(), Discount> {
        for id in &change.because {
            let is_answer = matches!(self.content_of(*id), Some(Content::Answer(_)));
            if !is_answer || !self.decided_before(*id, at) {
                return Err(Discount::AnswerNotDecided(*id));
            }
        }
        Ok(())
    }

    /// Returns whether a cited answer was superseded by a decision that the statement at `at`
    /// knows. If `at` is `None`, all decisions are known.
    pub(super) fn rests_on_old_answers(&self, change: &RefProposal, at: Option<Place>) -> bool {
        change
            .because
            .iter()
            .filter_map(|answer| self.slot_after(*answer))
            .flat_map(|next| self.decided_in(&next))
            .any(|newer| at.is_none_or(|at| self.decided_before(newer, at)))
    }

    /// Returns the slot whose base is this answer. Returns `None` if it is no valid answer.
    fn slot_after(&self, answer: EntryId) -> Option<Slot> {
        let question = self.content_of(answer)?.as_answer()?.question;
        Some(Slot {
            subject: Subject::Question(question),
            base: answer,
        })
    }
}
