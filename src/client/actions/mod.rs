//! What a member or an observer can do. Each action takes a request as plain data, and returns an
//! [`Answer`] with a view of what it did.

pub mod charter;
pub mod check;
pub mod checkpoint;
pub mod comment;
pub mod doctor;
pub mod inbox;
pub mod init;
pub mod install;
pub mod join;
pub mod keygen;
pub mod land;
mod lander;
mod last_word;
mod making;
pub mod propose;
pub mod question;
mod remember;
mod renew;
pub mod review;
pub mod run;
pub mod spot_checks;
pub mod succeed;
pub mod sync;
pub mod team;
pub mod upgrade;
pub mod watch;
mod withdrawn;

use last_word::notes_on_last_word;
use schemars::JsonSchema;
use serde::Serialize;

use super::answer::Answer;
use super::error::Result;
use super::views::proposal::ProposalView;
use super::views::proposal_step::next_for;
use super::writer::Writer;
use crate::id::EntryId;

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
    fn of(writer: &Writer, id: EntryId) -> Result<Answer<Self>> {
        let view = Self {
            id,
            entries: writer.appended().to_vec(),
            proposal: writer.session().view(id)?,
        };
        let next = next_for(&view.proposal, Some(writer.member()))
            .filter(|step| writer.session().can_take(step));
        let session = writer.session();
        let notes = notes_on_last_word(session, &view.proposal, writer.member());
        Ok(Answer::yes(view)
            .next(next)
            .notes(session.notes.clone())
            .notes(notes))
    }
}
