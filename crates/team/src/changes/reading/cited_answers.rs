//! The decided answers that a proposal cites.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use schemars::JsonSchema;
use serde::Serialize;

use crate::session::Session;

/// An answer that a proposal rests on.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CitedAnswer {
    /// The short name of the question.
    pub slug: MemberName,
    /// The answer.
    pub id: EntryId,
    /// The answer in one line.
    pub answer: String,
    /// The answer that was decided later. `None` if this one stands.
    pub superseded_by: Option<EntryId>,
}

/// An answer that a proposal rests on. `None` if the id is not that of an answer.
pub(super) fn cited_answer(session: &Session, id: EntryId) -> Option<CitedAnswer> {
    let tally = &session.loaded.tally;
    let answer = tally.content_of(id)?.as_answer()?;
    Some(CitedAnswer {
        slug: tally.question(answer.question)?.slug.clone(),
        id,
        answer: answer.title.clone(),
        superseded_by: tally.superseding_answer(id),
    })
}
