//! The forge of a team's remote, as one command of its user sees it.

use std::path::Path;

use git_quorum_forge::{Address, Kind, Token};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_team::host::{Host, find_program};
use git_quorum_team::session::settings_record::{CI_URL_KEY, TestSettings};
use git_quorum_team::{Code, Error, Result};

use super::{Gh, Identity, code_of_api_error, detect_forge};

/// A forge, and the token that the user has for it. Nothing keeps that token.
pub struct UserForge {
    pub address: Address,
    /// `None` if she has named no file, and `gh` is not logged in there.
    pub token: Option<Token>,
}

impl UserForge {
    /// Finds the API of a remote. Sends no token.
    pub fn find(repo: &Repo, remote: &str, token_file: Option<&Path>, host: &Host) -> Result<Self> {
        let address = address_of(repo, remote)?;
        let token = match token_file {
            Some(file) => match Identity::read(file)? {
                Identity::Token(token) => Some(token),
                Identity::App(_) => {
                    let message = format!(
                        "{} holds the key of an App, not a token.",
                        quote::path(file)
                    );
                    return Err(
                        Error::new(Code::Usage, message).hint("name a file with your own token")
                    );
                }
            },
            None => token_of_gh(repo, &address, host),
        };
        Ok(Self { address, token })
    }
}

fn token_of_gh(repo: &Repo, address: &Address, host: &Host) -> Option<Token> {
    if address.kind != Kind::GitHub {
        return None;
    }
    let program = find_program("gh", repo.work_dir(), host).ok()?;
    let text = Gh::new(program, &address.web_url())?.token()?;
    Token::new(Identity::token_in(&text)).ok()
}

/// Finds the API of a team's forge. Sends no token.
pub(crate) fn address_of(repo: &Repo, remote: &str) -> Result<Address> {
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
        Error::new(code_of_api_error(&error), message).hint(hint)
    })
}
