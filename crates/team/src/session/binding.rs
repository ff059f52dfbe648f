//! Makes sure that a member reads, runs and approves the change that a proposal names
//! (`ledger-spec/change.md`, "Checks").

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::obstacle_behind;
use git_quorum_repository::store::{BindingError, BoundField, check_binding};

use crate::Code;
use crate::error::{Error, Result};
use crate::hints;
use crate::session::Session;

impl Session {
    /// Compares a proposal and its first version with their objects.
    ///
    /// Why both: an approval of one version counts for all. A gate does not look at a version whose
    /// slot is decided. A dropped renewal is left out, because nobody can decide, read or run it.
    pub(crate) fn compare_versions(&self, id: EntryId) -> std::result::Result<(), BindingError> {
        let (tally, objects) = (&self.loaded.tally, self.loaded.objects());
        let first = tally.first_version(id);
        let version = self.readable_version(id);
        if first != version {
            check_binding(tally, objects, first)?;
        }
        check_binding(tally, objects, version)
    }

    /// Returns the first version in place of a *dropped* renewal: one that has lost its slot, and
    /// whose commit this clone lacks. A gate keeps only the commit of the first version.
    pub(crate) fn readable_version(&self, id: EntryId) -> EntryId {
        let tally = &self.loaded.tally;
        if let (Some(proposal), Some(change)) = (tally.proposal(id), tally.ref_change(id))
            && let (Some(first), Some(commit)) = (change.renews, change.to)
            && tally.has_decision(&proposal.slot)
            && !tally.is_decided(id)
            && matches!(self.loaded.objects().contains(commit), Ok(false))
        {
            return first;
        }
        id
    }

    /// Fails unless a proposal and its first version match their objects.
    pub fn check_bound(&self, id: EntryId) -> Result<()> {
        self.compare_versions(id)
            .map_err(|error| binding_failed(id, error))
    }
}

fn binding_failed(proposal: EntryId, error: BindingError) -> Error {
    match error {
        BindingError::Objects(error) if error.is_about_content() => {
            let message = format!("No member can check the proposed commits: {error}");
            let field = BoundField::Change;
            Error::new(Code::FalseProposal, message).hint(hints::reject_false(proposal, field))
        }
        BindingError::Objects(error) => {
            let message = format!(
                "Some of the proposed commits are not in this repository, so it cannot check \
                 them: {error}"
            );
            Error::new(Code::Incomplete, message)
                .with_obstacle(obstacle_behind(&error))
                .hint(hints::sync_and_fetch())
        }
        BindingError::Differs(field) => {
            let message = format!(
                "The proposal's {field} is not what its commits say. Its proposer lies, or its \
                 program has a bug."
            );
            Error::new(Code::FalseProposal, message).hint(hints::reject_false(proposal, field))
        }
    }
}
