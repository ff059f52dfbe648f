//! Finds the API behind the address of a remote.

use git_quorum_forge::{self as api, Address};
use git_quorum_repository::repo::Repo;

/// Finds the kind and the API of the forge at a remote's address. Sends no token.
pub fn detect_forge(repo: &Repo, url: &str) -> api::Result<Address> {
    match repo.resolve_ssh_alias(url) {
        // Only the written name has the API if SSH goes through a tunnel, or to a bare IP address.
        Some(real) => api::detect(&real).or_else(|error| api::detect(url).or(Err(error))),
        None => api::detect(url),
    }
}
