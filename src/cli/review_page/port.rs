//! Keeps the port of the review page between starts. A browser ties what a page has stored, and
//! the permission to notify, to its port.

use git_quorum_panel::http::Server;
use git_quorum_repository::repo::Repo;
use git_quorum_team::Result;

use crate::cli::web::bind;

const COMMAND: &str = "git quorum review";

/// Listens on the port that she has asked for. With 0, that is the usual one if it is free.
pub(super) fn listen(repo: &Repo, asked: u16) -> Result<Server> {
    if asked != 0 {
        return bind(asked, COMMAND);
    }
    let file = repo.quorum_dir().join("review-port");
    // The file is a cache. Without it, the system chooses a port.
    let stored = std::fs::read_to_string(&file).unwrap_or_default();
    if let Ok(usual) = stored.parse() {
        // A second page beside the first one must not change the port of later ones.
        return bind(usual, COMMAND).or_else(|_| bind(0, COMMAND));
    }
    let server = bind(0, COMMAND)?;
    repo.write_cache(&file, server.port().to_string().as_bytes());
    Ok(server)
}
