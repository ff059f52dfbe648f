//! Finds the forge of a team's remote, and logs in to its API.

use std::path::Path;

use git_quorum_forge::{Address, Forge};
use git_quorum_repository::repo::Repo;
use git_quorum_team::Result;
use git_quorum_team::runtime::jobs::ci::{CiReader, token_file, unchecked};
use git_quorum_team::session::settings_record::TOKEN_FILE_KEY;

use super::failed_read::failed_read;
use super::results::ForgeCi;
use crate::access::{self, Identity};

/// Returns the reader of a remote's CI, with the token of `quorum.ciTokenFile`.
pub fn connect(repo: &Repo, remote: &str) -> Result<Box<dyn CiReader>> {
    let file = token_file(repo)?;
    Ok(Box::new(ForgeCi {
        forge: log_in(repo, remote, &file)?,
        repo: repo.clone(),
    }))
}

pub(super) fn log_in(repo: &Repo, remote: &str, file: &Path) -> Result<Box<dyn Forge>> {
    let identity = Identity::read(file).map_err(|error| {
        let hint = format!("put the token there, or name another file in {TOKEN_FILE_KEY}");
        unchecked(error.hint(hint), "the tester cannot read its token.")
    })?;
    let address = address_of(repo, remote)?;
    let forge = identity.connect(&address, repo.environment());
    forge.map_err(|error| failed_read(address.kind, &error))
}

/// Sends no token.
pub(super) fn address_of(repo: &Repo, remote: &str) -> Result<Address> {
    access::address_of(repo, remote)
        .map_err(|error| unchecked(error, "the tester cannot find the forge's API."))
}
