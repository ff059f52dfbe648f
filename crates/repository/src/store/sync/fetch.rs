//! Fetches refs from a remote, even if some refs are broken. A ref that cannot be fetched does not
//! block the others.

use super::lane_events::LaneEvent;
use crate::repo::{GitError, Repo, RepoError, TransportError};

/// A fetch that continues without the refs that cannot be fetched.
pub(super) struct PatientFetch<'a> {
    repo: &'a Repo,
    remote: &'a str,
    /// How many attempts failed because nothing could be written here.
    failed_writes: usize,
    /// Gets an event for each ref that could not be fetched.
    events: &'a mut Vec<LaneEvent>,
}

/// A name that no ref has. A remote that answers lists nothing for it.
const NO_REF: &str = "refs/quorum/none";

/// How many attempts may fail because nothing can be written here. A smaller ref can still fit on a
/// full disk, but a thousand refs must not be tried one by one.
const MAX_FAILED_WRITES: usize = 12;

impl<'a> PatientFetch<'a> {
    pub(in crate::store) fn new(
        repo: &'a Repo,
        remote: &'a str,
        events: &'a mut Vec<LaneEvent>,
    ) -> Self {
        Self {
            repo,
            remote,
            failed_writes: 0,
            events,
        }
    }

    /// Fetches these refspecs. If that fails, fetches each half alone.
    ///
    /// # Errors
    /// When the remote cannot be reached any more, or a file among the refs here stops every fetch.
    pub(in crate::store) fn run(&mut self, refspecs: &[String]) -> Result<(), TransportError> {
        let Err(error) = self.repo.fetch(self.remote, refspecs) else {
            return Ok(());
        };
        let is_stray_file = matches!(
            &error,
            TransportError::Other(RepoError::Git(GitError::StrayFile { .. }))
        );
        if is_stray_file || error.needs_backoff() {
            return Err(error);
        }
        if let TransportError::Other(RepoError::Git(GitError::Locked { .. })) = error {
            // This is the one lock of all refs, so no part of the fetch would succeed.
            self.give_up(refspecs, &error);
            return Ok(());
        }
        let is_full = error.cannot_write();
        self.failed_writes += usize::from(is_full);
        match refspecs {
            [_, _, ..] if self.failed_writes < MAX_FAILED_WRITES => {
                // A remote with a broken object also hangs up. Then it still lists its refs.
                if matches!(error, TransportError::Unreachable { .. }) && !is_full {
                    self.repo.ls_remote(self.remote, &[NO_REF])?;
                }
                let (left, right) = refspecs.split_at(refspecs.len() / 2);
                self.run(left)?;
                self.run(right)
            }
            [one] if !is_full => self.run_again(one),
            _ => {
                self.give_up(refspecs, &error);
                Ok(())
            }
        }
    }

    /// Fetches one ref again, unless it is gone from the remote by now.
    fn run_again(&mut self, refspec: &String) -> Result<(), TransportError> {
        let name = source(refspec);
        let listed = self.repo.ls_remote(self.remote, &[name])?;
        if !listed.contains_key(name) {
            return Ok(());
        }
        let refspec = std::slice::from_ref(refspec);
        match self.repo.fetch(self.remote, refspec) {
            Err(error) if error.needs_backoff() => return Err(error),
            Err(error) => self.give_up(refspec, &error),
            Ok(()) => {}
        }
        Ok(())
    }

    fn give_up(&mut self, refspecs: &[String], error: &TransportError) {
        if let [first, others @ ..] = refspecs {
            self.events.push(LaneEvent::NotFetched {
                name: source(first).to_owned(),
                more: others.len(),
                message: error.to_string(),
            });
        }
    }
}

/// Returns the ref of the remote in a refspec `+<from>:<to>`.
fn source(refspec: &str) -> &str {
    let from = refspec.trim_start_matches('+').split(':').next();
    from.unwrap_or_default()
}
