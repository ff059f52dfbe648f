//! The response to an action on one proposal.

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::hint::Hint;
use schemars::JsonSchema;
use serde::Serialize;

use super::last_word::notes_on_last_word;
use crate::Note;
use crate::answer::Answer;
use crate::changes::planning::proposal_step::next_hint;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::versions::second_person::own_commit_in;
use crate::error::Result;
use crate::session::writer::Writer;

/// What came of an action on one proposal.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ProposalAnswer {
    /// The proposal.
    pub id: EntryId,
    /// Entries that were appended for it, in order.
    pub entries: Vec<EntryId>,
    /// The proposal as it is now.
    pub proposal: ProposalView,
}

impl ProposalAnswer {
    /// Returns the answer with the member's usual next step.
    pub fn of(writer: &Writer, id: EntryId) -> Result<Answer<Self>> {
        let member = Some(writer.member());
        Self::with_step(writer, id, |it| next_hint(writer.session(), it, member))
    }

    /// The same for several proposals. Reads what they share only once.
    pub(super) fn of_each(writer: &Writer, ids: Vec<EntryId>) -> Result<Vec<Answer<Self>>> {
        let session = writer.session();
        let origins = Origins::of(session)?;
        let daily_notes = session.daily_notes(Some(writer.member()));
        let mut answers = Vec::new();
        for view in session.views(ids)? {
            let proposal = origins.label(view);
            let next = next_hint(session, &proposal, Some(writer.member()));
            answers.push(Self::about(writer, proposal, next, daily_notes.clone())?);
        }
        Ok(answers)
    }

    /// Returns the answer of an action that knows better what follows it.
    pub(crate) fn with_step(
        writer: &Writer,
        id: EntryId,
        step: impl FnOnce(&ProposalView) -> Option<Hint>,
    ) -> Result<Answer<Self>> {
        let session = writer.session();
        let proposal = Origins::of(session)?.label(session.view(id)?);
        let next = step(&proposal);
        let daily_notes = session.daily_notes(Some(writer.member()));
        Self::about(writer, proposal, next, daily_notes)
    }

    fn about(
        writer: &Writer,
        proposal: ProposalView,
        next: Option<Hint>,
        daily_notes: Vec<Note>,
    ) -> Result<Answer<Self>> {
        let session = writer.session();
        let id = proposal.id;
        let mut notes = notes_on_last_word(session, &proposal, writer.member());
        if session.loaded.tally.opinion(writer.member(), id) == Some(Verdict::Approve) {
            notes.extend(own_commit_in(session, id, writer.member())?.map(Note::ToDo));
        }
        let view = Self {
            id,
            entries: writer.appended().to_vec(),
            proposal,
        };
        Ok(Answer::yes(view).next(next).notes(daily_notes).notes(notes))
    }
}
