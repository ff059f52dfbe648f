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

impl Session {
    /// Replaces the error of a sync if it means that the service is not running.
    pub(super) fn or_service_down(&self, remote: &str, error: Error) -> Error {
        let is_service = has_service(&self.repo)
            && matches!(self.repo.config(REMOTE_KEY), Ok(Some(name)) if name == remote);
        if error.code != Code::Unreachable || !is_service {
            return error;
        }
        let message = "The service that reviews and lands changes does not answer.";
        Error::new(Code::ServiceDown, message).next(NextStep::StartService)
    }
}
