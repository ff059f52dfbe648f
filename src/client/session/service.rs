//! A clone that `start` has set up. Its remote is the user's own service.

use super::{REMOTE_KEY, Session};
use crate::client::{Code, Error, NextStep};
pub(crate) use crate::gate::clone::PANEL_KEY;
use crate::repo::Repo;

/// The member that proposes the merges of commits from the forge.
pub(crate) const FORGE_MEMBER: &str = "forge";

/// Returns whether `start` has set up a clone.
pub(crate) fn has_service(repo: &Repo) -> bool {
    matches!(repo.config(PANEL_KEY), Ok(Some(_)))
}

fn is_service(repo: &Repo, remote: &str) -> bool {
    has_service(repo) && matches!(repo.config(REMOTE_KEY), Ok(Some(name)) if name == remote)
}

/// Returns the repository with the limits of time that suit a remote. A service that is frozen
/// still accepts connections, so only its silence shows that.
pub(crate) fn with_limits_for(repo: &Repo, remote: &str) -> Repo {
    if is_service(repo, remote) {
        return repo.expecting_quick_listing();
    }
    repo.clone()
}

impl Session {
    /// Replaces the error of a sync if it means that the service is not running.
    pub(super) fn or_service_down(&self, remote: &str, error: Error) -> Error {
        if !is_service(&self.repo, remote) {
            return error;
        }
        let message = match error.code {
            Code::Unreachable => "The service that reviews and lands changes does not answer.",
            Code::NoRemoteRepository => {
                "The service that reviews and lands changes does not answer for this repository. \
                 Another program may have its port."
            }
            // The code stays, because the proxy of a sandbox answers in this way too.
            Code::AccessDenied => return error.remedied(None).next(NextStep::StartService),
            _ => return error,
        };
        Error::new(Code::ServiceDown, message).next(NextStep::StartService)
    }
}
