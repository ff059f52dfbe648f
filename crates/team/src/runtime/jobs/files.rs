//! Gives a check all files of its commit. A tester of a team fetches those that its clone lacks
//! (`ledger-spec/steps.md`, "Fetching for a check").

use std::sync::atomic::AtomicBool;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Downloads, Prepared, Repo, RepoError};

use super::command::CheckCommand;
use crate::changes::checks::check::{proposed_commit, refuse_lacking_in};
use crate::changes::checks::no_result::FilesNotFetched;
use crate::changes::state::stacks::is_approved;
use crate::error::{Error, Result};
use crate::session::Session;

/// Where the runs for one proposal get their files.
#[derive(Clone)]
pub struct CheckFiles {
    repo: Repo,
    /// The value of the ref without the change.
    pub(super) before: Option<Oid>,
    pub(super) proposed: Oid,
    /// `None` if nothing may be fetched.
    downloads: Option<Downloads>,
}

impl CheckFiles {
    /// Nothing is fetched without a `remote`, or where a panel tests.
    pub fn of(session: &Session, proposal: EntryId, remote: Option<&str>) -> Result<Self> {
        let tally = &session.loaded.tally;
        let change = tally.ref_change(proposal);
        let mut downloads = None;
        if let (Some(remote), Some(change)) = (remote, change)
            && !session.is_author_of_panel()
        {
            let landed = match session.ref_value(change.name.as_str())? {
                Some(value) if session.loaded.objects().contains(value)? => Some(value),
                _ => None,
            };
            downloads = Some(Downloads {
                repo: session.repo.clone(),
                remote: remote.to_owned(),
                landed,
                is_approved: is_approved(tally, proposal),
            });
        }
        Ok(Self {
            repo: session.repo.clone(),
            before: change.and_then(|it| it.from),
            proposed: proposed_commit(session, proposal)?,
            downloads,
        })
    }

    /// Writes the files of the proposal that this clone has.
    ///
    /// # Errors
    /// If the files cannot be written, or are more than one check may write.
    pub fn write(&self, command: &mut CheckCommand) -> Result<Prepared> {
        let hint = "run the check in a working tree of your own, and report how it ended with \
                    --pass or --fail";
        let prepared = command.prepare(&self.repo, self.proposed);
        prepared.map_err(|error| match error {
            RepoError::TooLarge { .. } => Error::from(error).hint(hint),
            other => other.into(),
        })
    }

    /// Returns the files of a proposal with all that they lacked. Ends early when `stop` is set.
    ///
    /// # Errors
    /// [`Code::FilesMissing`](crate::Code::FilesMissing) if something cannot be had.
    pub fn complete(
        &self,
        prepared: Prepared,
        command: &mut CheckCommand,
        stop: &AtomicBool,
    ) -> Result<Prepared> {
        let prepare = || command.prepare(&self.repo, self.proposed);
        let (prepared, failure) = match &self.downloads {
            Some(downloads) => downloads.complete(prepared, self.proposed, prepare, stop)?,
            None => (prepared, None),
        };
        let refusal =
            refuse_lacking_in(&self.repo, (self.before, self.proposed), &prepared.lacking);
        match (refusal, failure) {
            (Ok(()), _) => Ok(prepared),
            (Err(error), None) => Err(error),
            (Err(error), Some(failure)) => Err(FilesNotFetched::explain(
                error,
                prepared.lacking.clone(),
                &failure,
            )),
        }
    }

    /// Writes as many files of a commit as can be had, for a run that confirms a failure.
    pub(super) fn prepare(
        &self,
        command: &mut CheckCommand,
        commit: Oid,
        stop: &AtomicBool,
    ) -> Result<Prepared> {
        let mut prepare = || command.prepare(&self.repo, commit);
        let prepared = prepare()?;
        match &self.downloads {
            Some(downloads) => Ok(downloads.complete(prepared, commit, prepare, stop)?.0),
            None => Ok(prepared),
        }
    }
}
