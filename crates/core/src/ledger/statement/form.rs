//! What every statement kind provides.

use super::vote::VoteStatement;
use crate::charter::Version;
use crate::id::{EntryId, Oid};
use crate::ledger::reject::Reject;

/// The form of a statement kind. A kind implements this trait in its own file.
pub(super) trait Form {
    /// Returns the words of the commit's subject line for this statement. The words are ASCII and
    /// contain no free text.
    fn subject_words(&self) -> String;

    /// Returns whether an entry of this format version can have the statement.
    fn exists_in(&self, _: Version) -> bool {
        true
    }

    /// Checks texts, counts and values, and that the statement does not contradict itself.
    fn check_form(&self) -> Result<(), Reject> {
        Ok(())
    }

    /// Returns the ids of Git objects that the statement names.
    fn objects(&self) -> Vec<Oid> {
        Vec::new()
    }

    /// Returns the proposal that the statement names, or `None` if it names no proposal.
    fn proposal(&self) -> Option<EntryId> {
        None
    }

    /// Returns the vote that the statement casts, or `None` if it casts no vote.
    fn vote(&self) -> Option<VoteStatement> {
        None
    }
}
