//! The open proposals of a member that was removed, or that has a new key and so a new name
//! (`ledger-spec/duties.md`, "Proposals of former members").

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{State, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Comment, Statement, Withdraw};
use git_quorum_repository::store::charter_in_force;

use crate::changes::checks::giving_way::is_called_slow;
use crate::session::identity::replacement;
use crate::{Result, Writer};

/// Returns the member that answers for the proposals of an author: the author, or the member that
/// has replaced it. `None` if it was removed for good.
pub(crate) fn present_name<'a>(tally: &'a Tally, author: &'a MemberName) -> Option<&'a MemberName> {
    match charter_in_force(tally)?.member(author) {
        Some(_) => Some(author),
        None => replacement(tally, author),
    }
}

/// Returns whether a member has left the charter, and nobody has taken its place.
pub(crate) fn is_removed(tally: &Tally, member: &MemberName) -> bool {
    present_name(tally, member).is_none()
}

/// The same as `is_closed` for the state that the proposal has in the ledger.
pub fn is_closed_now(tally: &Tally, id: EntryId) -> bool {
    tally
        .state(id)
        .is_some_and(|state| is_closed(tally, id, state))
}

/// Returns whether a proposal is closed, and no member has taken the place of its author.
pub(crate) fn has_lost_its_author(tally: &Tally, id: EntryId) -> bool {
    let proposal = tally.proposal(id);
    proposal.is_some_and(|it| is_removed(tally, &it.author)) && is_closed_now(tally, id)
}

/// Returns whether nobody is asked about a change or a charter any more, because its author is no
/// longer a member. One that has all approvals goes on, unless only its author could renew or fix it.
pub(crate) fn is_closed(tally: &Tally, id: EntryId, in_ledger: State) -> bool {
    let Some(proposal) = tally.proposal(id) else {
        return false;
    };
    let is_answer = tally.content(proposal).as_answer().is_some();
    if is_answer || present_name(tally, &proposal.author) == Some(&proposal.author) {
        return false;
    }
    match in_ledger {
        State::Approved | State::Decided => false,
        _ if tally.has_failed(id) || is_called_slow(tally, id) => true,
        State::Open => !tally.is_reviewed(id),
        _ => {
            let version = tally.dag().version(tally.charter_in_force());
            !tally.is_reviewed(id) || !version.lets_anybody_renew
        }
    }
}

/// Returns whether a member has commented on a proposal of the one that it replaces. It cannot
/// withdraw that proposal, so the comment ends its task.
pub(crate) fn is_given_up_by(tally: &Tally, id: EntryId, member: &MemberName) -> bool {
    let comments = tally.comments(tally.first_version(id));
    comments.iter().any(|(entry, _)| entry.member == *member)
}

/// Returns whether a proposal is by a former member that the writer has replaced.
pub(crate) fn is_inherited(writer: &Writer, id: EntryId) -> bool {
    let tally = &writer.session().loaded.tally;
    tally.proposal(id).is_some_and(|it| {
        it.author != *writer.member() && present_name(tally, &it.author) == Some(writer.member())
    })
}

/// Returns the statement with which the writer gives up a proposal. `None` for an inherited one in a
/// ledger without comments.
pub(crate) fn giving_up(writer: &Writer, proposal: EntryId) -> Result<Option<Statement>> {
    if !is_inherited(writer, proposal) {
        return Ok(Some(Statement::Withdraw(Withdraw { proposal })));
    }
    let session = writer.session();
    if !session.charter()?.1.version().has_comments {
        return Ok(None);
    }
    Ok(Some(Statement::Comment(Comment {
        proposal: session.change_id(proposal),
        text: format!(
            "Given up by {}, which has replaced its author.",
            writer.member()
        ),
    })))
}

/// Gives up a proposal, unless it is given up already.
pub(crate) fn give_up_once(writer: &mut Writer, id: EntryId) -> Result<()> {
    let tally = &writer.session().loaded.tally;
    let is_done = tally.is_withdrawn(id)
        || (is_inherited(writer, id) && is_given_up_by(tally, id, writer.member()));
    if !is_done && let Some(statement) = giving_up(writer, id)? {
        writer.append(vec![statement], None)?;
    }
    Ok(())
}
