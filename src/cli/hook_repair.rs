//! Installs the hooks of a clone again, for a command or a watcher that has found them out of place.

use git_quorum_repository::repo::Repo;
use git_quorum_team::Error;
use git_quorum_team::setup::install::{Install, install};

use super::environment;

/// Why hooks that work are installed again.
pub(super) const MISPLACED: &str = "they lay where the sandbox of an agent can write";

/// Installs the hooks of a clone again, because of a `fault`. Returns what to tell the user.
pub(super) fn install_again(repo: &Repo, remote: Option<String>, fault: &str) -> String {
    let installed = environment::program()
        .map_err(|error| Error::file("git-quorum".as_ref(), error))
        .and_then(|program| install(repo, &Install::Clone { program, remote }));
    match installed {
        Ok(_) => format!("The hooks were installed again, because {fault}."),
        Err(error) => format!(
            "The hooks must be installed again, because {fault}. That has failed: {}",
            error.message
        ),
    }
}
