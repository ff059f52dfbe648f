//! Finds the change that a user names.

use git_quorum_core::id::EntryId;

use super::proposed_commit::proposal_of_commit;
use super::stack_files::{StackFiles, Stacked, Stage};
use crate::changes::forge::lookup::proposal_of_request;
use crate::session::{Session, find_id};
use crate::{Code, Error, Note, Result, hints};

impl Session {
    /// The id of the proposal that begins with these digits. `#17` or the address of a pull request
    /// names the newest proposal of that request.
    pub fn proposal(&self, typed: &str) -> Result<EntryId> {
        proposal_by_id(self, typed)
            .or_else(|error| proposal_of_commit(self, typed, error))
            .map_err(|error| or_not_fetched(self, error))
    }

    /// Like [`Session::proposal`], but returns the current version, which judgements refer to.
    pub fn current_proposal(&self, typed: &str) -> Result<EntryId> {
        Ok(self.readable_version(self.loaded.current_version(self.proposal(typed)?)))
    }

    /// The latest version of a change, by the first digits of any of its versions.
    pub fn change(&self, typed: &str) -> Result<EntryId> {
        Ok(self.latest_version(self.proposal(typed)?))
    }
}

/// The same as [`Session::proposal`], but the id of a commit names nothing.
pub(crate) fn proposal_by_id(session: &Session, typed: &str) -> Result<EntryId> {
    if let Some(id) = proposal_of_request(session, typed)? {
        return Ok(id);
    }
    let tally = &session.loaded.tally;
    let entries = tally.dag().ids_beginning_with(typed).into_iter();
    let ids = entries.filter(|id| tally.proposal(*id).is_some());
    find_id(typed, "proposal", ids).or_else(|error| proposal_of_stacked(session, typed, error))
}

/// Turns "not found" into "incomplete" if the last fetch left something out, because the
/// proposal may exist on the remote. Returns other errors unchanged.
fn or_not_fetched(session: &Session, error: Error) -> Error {
    let why = session.notes.iter().find_map(Note::why_not_fetched);
    match why {
        Some(why) if error.code == Code::NotFound => {
            let message = format!(
                "{} It can be among what could not be fetched: {why}",
                error.message
            );
            Error::new(Code::Incomplete, message)
                .with_obstacle(session.notes.iter().find_map(Note::file_obstacle))
                .hint(session.after_incomplete_exchange())
        }
        _ => error,
    }
}

/// Returns the record of the stacked change whose id begins with these digits.
pub(crate) fn find_record(session: &Session, typed: &str) -> Result<Option<Stacked>> {
    let files = StackFiles::of(session);
    match find_id(typed, "stacked change", files.ids()?.into_iter()) {
        Ok(id) => files.get(id),
        Err(error) if error.code == Code::Ambiguous => Err(error),
        Err(_) => Ok(None),
    }
}

/// Returns the proposal that a stacked change has become. `error` says that no proposal has
/// these digits.
pub(crate) fn proposal_of_stacked(session: &Session, typed: &str, error: Error) -> Result<EntryId> {
    if error.code != Code::NotFound {
        return Err(error);
    }
    let Some(record) = find_record(session, typed)? else {
        return Err(error);
    };
    match record.stage {
        Stage::Proposed(id) if session.loaded.tally.proposal(id).is_some() => Ok(id),
        Stage::Proposed(_) => Err(error),
        _ => {
            let id = record.id();
            let message = format!("{} is stacked, and has not been proposed.", id.short());
            Err(Error::new(Code::NotFound, message).hint(hints::status(id)))
        }
    }
}
