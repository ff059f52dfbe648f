//! Judging a proposal, and withdrawing one's own.

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Comment, Statement, Withdraw};

use super::comment_checks::is_repeated;
use super::response::ProposalAnswer;
use super::review_request::ReviewRequest;
use super::whole_review::sign_reviews;
use crate::answer::Answer;
use crate::changes::discussion::closing::closed_changes;
use crate::error::{Error, Result};
use crate::note::Note;
use crate::session::Session;
use crate::session::writer::Writer;

/// Adds a review, casts the votes that it makes due, and pushes. The same review again adds
/// nothing.
///
/// An approval needs all objects of the proposal, which must be what the proposal says. It is
/// refused when another proposal was decided for the same slot, and when the author has withdrawn
/// the proposal ([`Code::Withdrawn`]). It is also refused when the member has taken its approval
/// back twice ([`Code::TakenBack`]). To approve a change of the charter, `seen` must hold the
/// first digits of the digest that comes with the changes ([`Code::NotSeen`]).
///
/// Under a charter with objections, it is refused while another member objects ([`Code::Objected`]).
///
/// The rejection of a forge proposal also rejects the proposals of the same request that the member
/// has approved. An owner then waits up to 30 seconds for the voters, and signs a veto.
///
/// [`Code::Withdrawn`]: crate::Code::Withdrawn
/// [`Code::TakenBack`]: crate::Code::TakenBack
/// [`Code::NotSeen`]: crate::Code::NotSeen
/// [`Code::Objected`]: crate::Code::Objected
pub fn review(
    writer: &mut Writer,
    request: impl Into<ReviewRequest>,
    seen: Option<&str>,
) -> Result<Answer<ProposalAnswer>> {
    let mut answers = sign_reviews(writer, vec![request.into()], seen)?;
    answers
        .pop()
        .ok_or_else(|| Error::internal("A signed review has no answer."))
}

/// Returns a note if the id that was typed is that of an earlier version. Then a judgement is about
/// a renewal, which the member may not have seen.
pub fn note_on_renewal(session: &Session, typed: &str) -> Result<Option<Note>> {
    let tally = &session.loaded.tally;
    let asked = session.proposal(typed)?;
    let latest = session.current_proposal(typed)?;
    let first = tally.first_version(asked);
    let is_renewed = latest != asked && latest != first && tally.first_version(latest) == first;
    if !is_renewed {
        return Ok(None);
    }
    let Some(renewal) = tally.proposal(latest) else {
        return Ok(None);
    };
    Ok(Some(Note::Renewed {
        asked: session.change_id(asked),
        renewal: latest,
        onto: session.change_id(renewal.slot.base),
    }))
}

/// Withdraws a proposal of the member, and pushes. Other members may still decide it. A proposal
/// that lost can be withdrawn too: then its author has given it up.
///
/// A reason that is not blank becomes a comment in the same entry, if the ledger has comments.
pub fn withdraw(writer: &mut Writer, id: EntryId, reason: &str) -> Result<Answer<ProposalAnswer>> {
    let comment = writer.masked(Comment {
        proposal: id,
        text: reason.to_owned(),
    });
    let session = writer.session();
    let mut statements = Vec::new();
    let mut note = None;
    if !session.loaded.tally.is_withdrawn(id) && !session.loaded.tally.is_abandoned(id) {
        statements.push(Statement::Withdraw(Withdraw { proposal: id }));
    }
    if !reason.trim().is_empty() {
        if !session.charter()?.1.version().has_comments {
            note = Some(Note::ReasonNotRecorded);
        } else if !is_repeated(writer, &comment) {
            statements.push(Statement::Comment(comment));
        }
    }
    if !statements.is_empty() {
        writer.append(statements, None)?;
    }
    writer.finish(&[])?;
    Ok(ProposalAnswer::of(writer, id)?.notes(note))
}

/// Withdraws all closed changes of the member, and pushes if there is one.
pub(crate) fn withdraw_closed(writer: &mut Writer) -> Result<()> {
    let closed = closed_changes(&writer.session().loaded.tally);
    let own = closed.filter(|change| change.author == *writer.member());
    for id in Vec::from_iter(own.map(|change| change.id)) {
        withdraw(writer, id, "")?;
    }
    Ok(())
}
