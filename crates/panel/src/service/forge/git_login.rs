//! Logs Git in to the forge. For a GitHub App, each command needs a token that is still valid.
//!
//! The `token_file` is read for each command, so a new token or key takes effect at once.

#[cfg(test)]
mod tests;

use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use git_quorum_forge::{self as api, Address, Installation, Kind};
use git_quorum_repository::repo::{Login, Repo, TransportError};
use git_quorum_team::{Error, Result};
use zeroize::Zeroizing;

use git_quorum_forge_ci::access::code_of_api_error;
use git_quorum_forge_ci::access::{Identity, network_of};

/// The result of a command that reaches the forge.
pub(super) type Transfer<T> = std::result::Result<T, TransportError>;

/// A repository whose commands log in to one forge.
#[derive(Clone)]
pub(crate) struct GitLogin {
    /// For local work. It lacks the token of an App.
    pub repo: Repo,
    url: String,
    token_file: Option<PathBuf>,
    app: Arc<Mutex<Option<KnownApp>>>,
}

/// The App that the file named last. Its installation holds the present token.
struct KnownApp {
    text: Zeroizing<String>,
    installation: Arc<Installation>,
}

impl GitLogin {
    /// Returns a login that never prompts. Sends nothing.
    pub(crate) fn new(repo: &Repo, url: &str, login: Login<'_>) -> Result<Self> {
        let token_file = match login {
            Login::Token(file) => Some(file.to_owned()),
            Login::OfUser | Login::SshKey(_) => None,
        };
        Ok(Self {
            token_file,
            ..Self::unchanged(repo.unattended(url, login)?, url)
        })
    }

    /// Leaves the login to the settings of a repository.
    pub(crate) fn unchanged(repo: Repo, url: &str) -> Self {
        Self {
            repo,
            url: url.to_owned(),
            token_file: None,
            app: Arc::default(),
        }
    }

    /// Runs a command, and repeats it if the forge refuses an App's token.
    ///
    /// The outer error says that the App got no token.
    pub(crate) fn run<T>(&self, command: impl Fn(&Repo) -> Transfer<T>) -> Result<Transfer<T>> {
        let Some(installation) = self.load_installation().map_err(failed_login)? else {
            return Ok(command(&self.repo));
        };
        installation
            .with_token(
                |token| command(&self.repo.with_app_token(token)),
                |outcome| matches!(outcome, Err(TransportError::Denied { .. })),
            )
            .map_err(failed_login)
    }

    /// Returns `text` without the token that Git sends. Sends nothing.
    pub(crate) fn redact(&self, text: &str) -> String {
        if let Ok(Some(installation)) = self.load_installation() {
            return installation.redact(text);
        }
        let saved = self.read_file().unwrap_or_default();
        match Identity::token_in(&saved) {
            "" => text.to_owned(),
            token => text.replace(token, "***"),
        }
    }

    /// Returns `None` unless the file names an App.
    fn load_installation(&self) -> api::Result<Option<Arc<Installation>>> {
        let Some(text) = self.read_file() else {
            return Ok(None);
        };
        let mut known = self.app.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = &*known
            && known.text == text
        {
            return Ok(Some(known.installation.clone()));
        }
        let Some(app) = Identity::app_in(&text)? else {
            return Ok(None);
        };
        let address = Address::parse(&self.url, Kind::GitHub)?;
        let network = network_of(self.repo.environment());
        let installation = Arc::new(Installation::new(&address, app, &network)?);
        *known = Some(KnownApp {
            text,
            installation: installation.clone(),
        });
        Ok(Some(installation))
    }

    /// If the file cannot be read, Git sends no token either, and reports that.
    fn read_file(&self) -> Option<Zeroizing<String>> {
        let text = std::fs::read_to_string(self.token_file.as_ref()?).ok()?;
        Some(Zeroizing::new(text))
    }
}

fn failed_login(error: api::Error) -> Error {
    let message = format!("The App cannot log in: {error}.");
    Error::new(code_of_api_error(&error), message)
}
