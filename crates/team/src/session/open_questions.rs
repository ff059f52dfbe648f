//! Questions that nobody has to answer any more, although they have no decided answer of their own:
//! their askers withdrew them, or an answer to the same question settles them.
//!
//! The ledger has no statement for either case. Tools derive both from answers.

use git_quorum_core::consensus::Subject;
use git_quorum_core::id::EntryId;

use crate::design::is_topic;
use crate::session::Session;
use crate::withdrawn_question::withdraws_question;

impl Session {
    /// Whether members still look for an answer to a question. A design topic asks nobody.
    pub fn is_open_question(&self, question: EntryId) -> bool {
        !self.has_answer(question)
            && !self.loaded.tally.question(question).is_some_and(is_topic)
            && self.question_withdrawal(question).is_none()
            && self.settling_answer(question).is_none()
    }

    /// Whether an answer to this very question was decided.
    pub(crate) fn has_answer(&self, question: EntryId) -> bool {
        let next = self.loaded.tally.next_slot(&Subject::Question(question));
        // A decided answer becomes the base. An unknown question counts as answered.
        next.is_none_or(|next| next.base != question)
    }

    /// The proposal by which whoever asked a question withdrew it. `None` if there is none, or if the
    /// asker took that proposal back.
    pub(crate) fn question_withdrawal(&self, question: EntryId) -> Option<EntryId> {
        let tally = &self.loaded.tally;
        let slot = tally.next_slot(&Subject::Question(question))?;
        let mut rivals = tally.rivals(&slot);
        let withdrawal = rivals.find(|rival| withdraws_question(tally, rival))?;
        Some(withdrawal.id)
    }

    /// The decided answer that settles a question because both questions have one short name. `None`
    /// if whoever asked knew that answer: then it did not help.
    pub(crate) fn settling_answer(&self, question: EntryId) -> Option<EntryId> {
        let (tally, dag) = (&self.loaded.tally, self.loaded.tally.dag());
        let slug = &tally.question(question)?.slug;
        let asked = dag.find(question)?;
        for (other, known) in tally.questions() {
            if other == question || known.slug != *slug || is_topic(known) {
                continue;
            }
            let chain = tally.chain(&Subject::Question(other))?;
            let Some(answer) = chain.decided.last().copied() else {
                continue;
            };
            let was_unknown_to_asker = dag.find(answer).is_some_and(|at| !dag.reaches(at, asked));
            if was_unknown_to_asker {
                return Some(answer);
            }
        }
        None
    }

    /// The question that members mean by a short name that several have: the open one for which an
    /// answer is proposed, or else the one that was asked first. If none is open, the only one that
    /// has an answer, and an ordinary one before a design topic. `None` if that is not clear.
    pub(crate) fn main_question(&self, same: &[EntryId]) -> Option<EntryId> {
        let tally = &self.loaded.tally;
        let open = same.iter().copied().filter(|id| self.is_open_question(*id));
        let first = open.min_by_key(|id| {
            let slot = tally.next_slot(&Subject::Question(*id));
            let proposed = slot.map_or(0, |slot| tally.rival_count(&slot));
            (proposed == 0, self.time_of(*id), *id)
        });
        if first.is_some() {
            return first;
        }
        let mut answered: Vec<_> = same.iter().filter(|id| self.has_answer(**id)).collect();
        if answered.len() > 1 {
            // The answer to an ordinary question replaces the design decision of the same name.
            answered.retain(|id| !tally.question(**id).is_some_and(is_topic));
        }
        match answered.as_slice() {
            [one] => Some(**one),
            _ => None,
        }
    }
}
