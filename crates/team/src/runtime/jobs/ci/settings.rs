//! What a tester's operator sets up and should know.

use std::path::PathBuf;

use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;

use crate::Code;
use crate::changes::checks::ci_cause::unchecked;
use crate::error::{Error, Result};
use crate::session::settings_record::{TOKEN_FILE_KEY, TestSettings};

/// What the code under test can reach.
pub const CI_EXPOSURE: &str = "The forge tests approved changes on branches below quorum-ci/. Their \
    code does not run here, but it gets the secrets that workflows have on any branch.";

/// Returns the file with the clone's token. Fails if no setting names one.
pub fn token_file(repo: &Repo) -> Result<PathBuf> {
    if let Some(file) = TestSettings::of(repo)?.token_file(repo)? {
        return Ok(file);
    }
    let message = "This clone has no token with which to read the forge's CI.";
    let command = format!("git config {TOKEN_FILE_KEY} FILE");
    let hint = Hint::after("put a token into a file, and name it", command);
    let error = Error::new(Code::BadConfig, message).hint(hint);
    let cause = "the tester has no token for the forge's API.";
    Err(unchecked(error, cause))
}
