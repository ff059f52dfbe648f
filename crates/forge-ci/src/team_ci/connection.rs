//! Finds the forge of a team's remote, and logs in to its API.

use std::path::Path;

use git_quorum_forge::{Address, Forge};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_team::runtime::jobs::ci::{CiReader, token_file, unchecked};
use git_quorum_team::session::settings_record::{CI_URL_KEY, TOKEN_FILE_KEY, TestSettings};
use git_quorum_team::{Error, Result};

use super::failed_read::failed_read;
use super::results::ForgeCi;
use crate::access::detect_forge;
use crate::access::{Identity, code_of_api_error};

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
    let url = match TestSettings::of(repo)?.ci_url() {
        Some(url) => url.to_owned(),
        None => repo.fetch_address(remote)?,
    };
    detect_forge(repo, &url).map_err(|error| {
        let message = quote::line(&format!("Could not find the API of the forge: {error}."));
        let hint = Hint::after(
            "if the repository's page has another address than the remote, name it",
            format!("git config {CI_URL_KEY} URL"),
        );
        let failure = Error::new(code_of_api_error(&error), message).hint(hint);
        unchecked(failure, "the tester cannot find the forge's API.")
    })
}
