//! Gives a check all files of its commit. A tester of a team fetches those that its clone lacks
//! (`ledger-spec/steps.md`, "Fetching for a check").

use std::sync::atomic::AtomicBool;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Downloads, Lacking, NotFetched, Prepared, Repo, RepoError};

use super::command::CheckCommand;
use super::reruns::Run;
use crate::Code;
use crate::changes::checks::no_result::FilesNotFetched;
use crate::changes::reviewing::check::{note_on_lacking, proposed_commit, refuse_lacking_in};
use crate::changes::versions::stacks::is_approved;
use crate::error::{Error, Result};
use crate::session::Session;

/// Where the runs of one job get their files.
#[derive(Clone)]
pub struct CheckFiles {
    pub(super) repo: Repo,
    /// The short id of what is tested, which begins the name of the log.
    pub(super) label: String,
    /// The value of the ref without the change.
    pub before: Option<Oid>,
    pub tested: Oid,
    /// Whether the command runs whatever is missing. Its caller then says so.
    pub may_be_incomplete: bool,
    /// Whether the run shows if a tester can test changes, so that it needs the same files as those.
    is_trial: bool,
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
            downloads = Some(Downloads {
                repo: session.repo.clone(),
                remote: remote.to_owned(),
                landed: landed_value(session, change.name.as_str())?,
                is_approved: is_approved(tally, proposal),
            });
        }
        Ok(Self {
            repo: session.repo.clone(),
            label: proposal.short(),
            before: change.and_then(|it| it.from),
            tested: proposed_commit(session, proposal)?,
            may_be_incomplete: false,
            is_trial: false,
            downloads,
        })
    }

    /// The same for the value of a panel's protected branch.
    pub fn of_landed(repo: &Repo, commit: Oid) -> Self {
        Self {
            repo: repo.clone(),
            label: commit.short(),
            before: Some(commit),
            tested: commit,
            may_be_incomplete: false,
            is_trial: false,
            downloads: None,
        }
    }

    /// The same for the trial of a team's check on a protected branch.
    pub(crate) fn of_trial(repo: &Repo, commit: Oid, remote: Option<&str>) -> Self {
        Self {
            is_trial: true,
            downloads: remote.map(|remote| Downloads {
                repo: repo.clone(),
                remote: remote.to_owned(),
                landed: Some(commit),
                is_approved: true,
            }),
            ..Self::of_landed(repo, commit)
        }
    }

    /// Writes the files for a run, with all that can be fetched. Ends early when `stop` is set.
    ///
    /// # Errors
    /// [`Code::FilesMissing`] if a proposal needs something that cannot
    /// be had.
    pub(super) fn prepare(
        &self,
        command: &mut CheckCommand,
        run: Run,
        stop: &AtomicBool,
    ) -> Result<Prepared> {
        let (prepared, failure) = self.write(command, run, stop).map_err(explain_size)?;
        if self.is_trial {
            let needed = self
                .repo
                .needed_of(&prepared.lacking, (self.before, self.tested))?;
            refuse_trial_without(&needed, failure.as_ref())?;
        }
        if self.before == Some(run.commit) || self.may_be_incomplete {
            return Ok(prepared);
        }
        let refusal = refuse_lacking_in(&self.repo, (self.before, self.tested), &prepared.lacking);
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

    /// Also returns why some files are still missing.
    fn write(
        &self,
        command: &mut CheckCommand,
        run: Run,
        stop: &AtomicBool,
    ) -> std::result::Result<(Prepared, Option<NotFetched>), RepoError> {
        let prepared = command.prepare(&self.repo, run.commit, run.warmth)?;
        let Some(downloads) = &self.downloads else {
            return Ok((prepared, None));
        };
        downloads.complete(
            prepared,
            run.commit,
            || command.prepare(&self.repo, run.commit, run.warmth),
            stop,
        )
    }

    /// Returns what the text of a run says about missing files.
    pub(super) fn note_on(&self, lacking: &Lacking) -> String {
        if self.may_be_incomplete {
            return String::new();
        }
        note_on_lacking(&self.repo, lacking, self.tested)
    }
}

/// Fails if files are missing, because the tester would then run no change at all.
fn refuse_trial_without(needed: &Lacking, failure: Option<&NotFetched>) -> Result<()> {
    if needed.is_empty() {
        return Ok(());
    }
    let message = format!("A tester cannot fetch {needed}, and then tests no change.");
    let refusal = Error::new(Code::NoCommand, message);
    Err(match failure {
        Some(failure) => FilesNotFetched::explain(refusal, needed.clone(), failure),
        None => refusal,
    })
}

/// Returns the present value of a ref. `None` if this clone does not have that.
pub(super) fn landed_value(session: &Session, name: &str) -> Result<Option<Oid>> {
    Ok(match session.ref_value(name)? {
        Some(value) if session.loaded.objects().contains(value)? => Some(value),
        _ => None,
    })
}

fn explain_size(error: RepoError) -> Error {
    let hint = "run the check in a working tree of your own, and report how it ended with --pass or \
                --fail";
    match error {
        RepoError::TooLarge { .. } => Error::from(error).hint(hint),
        other => other.into(),
    }
}
