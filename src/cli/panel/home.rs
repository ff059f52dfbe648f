//! Where this user's panels are.

use git_quorum_panel::service::health::PanelHealth;
use git_quorum_panel::service::state::Home;
use git_quorum_repository::repo::Repo;
use git_quorum_team::Result;

use crate::cli::environment;

pub(crate) fn home() -> Result<Home> {
    environment::data_directory().map(Home)
}

/// Returns `None` if this user has no panel for the clone, or may not read its files. A sandbox can
/// hide them, and the command must work there too.
pub(crate) fn health_of(repo: &Repo) -> Option<PanelHealth> {
    let health = home().and_then(|home| PanelHealth::of_clone(repo, &home));
    health.unwrap_or_else(|error| {
        tracing::info!(%error, "the health of the panel is not known");
        None
    })
}
