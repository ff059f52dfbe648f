//! Finds the change that a user names.

use git_quorum_core::id::EntryId;

use crate::session::{Session, find_id};
use crate::{Code, Error, Note, Result};

impl Session {
    /// The id of the proposal that begins with these digits. `#17` or the address of a pull request
    /// names the newest proposal of that request.
    pub fn proposal(&self, typed: &str) -> Result<EntryId> {
        self.proposal_by_id(typed)
            .or_else(|error| self.proposal_of_commit(typed, error))
            .map_err(|error| self.or_not_fetched(error))
    }

    /// The same as [`Session::proposal`], but the id of a commit names nothing.
    pub(crate) fn proposal_by_id(&self, typed: &str) -> Result<EntryId> {
        if let Some(id) = self.proposal_of_request(typed)? {
            return Ok(id);
        }
        let tally = &self.loaded.tally;
        let entries = tally.dag().ids_beginning_with(typed).into_iter();
        let ids = entries.filter(|id| tally.proposal(*id).is_some());
        find_id(typed, "proposal", ids).or_else(|error| self.proposal_of_stacked(typed, error))
    }

    /// Turns "not found" into "incomplete" if the last fetch left something out, because the
    /// proposal may exist on the remote. Returns other errors unchanged.
    fn or_not_fetched(&self, error: Error) -> Error {
        let why = self.notes.iter().find_map(Note::why_not_fetched);
        match why {
            Some(why) if error.code == Code::NotFound => {
                let message = format!(
                    "{} It can be among what could not be fetched: {why}",
                    error.message
                );
                Error::new(Code::Incomplete, message)
                    .with_obstacle(self.notes.iter().find_map(Note::file_obstacle))
                    .hint(self.after_incomplete_exchange())
            }
            _ => error,
        }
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
