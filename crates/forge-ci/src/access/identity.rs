//! Who a panel or a tester is on its forge, as its file with a token says.
//!
//! The first line of that file is `TOKEN`, `USER:TOKEN`, or `app ID`. The private key of a GitHub
//! App follows the last form. So whatever hides, moves or deletes a token does the same to a key.

use std::path::Path;

use git_quorum_forge::{self as api, Address, App, Forge, Network, Token};
use git_quorum_repository::quote;
use git_quorum_repository::reader::{ReadError, read_text};
use git_quorum_repository::repo::Environment;
use git_quorum_team::{Code, Error, Result};
use zeroize::Zeroizing;

/// No token has a space.
const APP_PREFIX: &str = "app ";

/// The largest file with a token or a key, in bytes.
const FILE_BYTES: usize = 8192;

pub enum Identity {
    Token(Token),
    App(App),
}

impl Identity {
    pub fn read(file: &Path) -> Result<Self> {
        let text = Self::read_secret(file).map_err(|error| Error::input(error, Code::BadConfig))?;
        Self::parse(&text).map_err(|error| {
            Error::new(Code::BadConfig, format!("{}: {error}.", quote::path(file)))
        })
    }

    pub fn read_secret(file: &Path) -> std::result::Result<Zeroizing<String>, ReadError> {
        read_text(file, FILE_BYTES).map(Zeroizing::new)
    }

    pub fn parse(text: &str) -> api::Result<Self> {
        match Self::app_in(text)? {
            Some(app) => Ok(Self::App(app)),
            None => Token::new(Self::token_in(text)).map(Self::Token),
        }
    }

    /// Returns the first line without its user.
    pub fn token_in(text: &str) -> &str {
        let line = text.lines().next().unwrap_or_default().trim();
        line.split_once(':').map_or(line, |(_user, token)| token)
    }

    /// Returns `None` if the text is meant for a token.
    pub fn app_in(text: &str) -> api::Result<Option<App>> {
        let (line, key) = text.split_once('\n').unwrap_or((text, ""));
        let Some(digits) = line.strip_prefix(APP_PREFIX) else {
            return Ok(None);
        };
        let Ok(id) = digits.trim().parse() else {
            let reason = "the App ID on the first line is not a number".to_owned();
            return Err(api::Error::Invalid { reason });
        };
        App::new(id, key).map(Some)
    }

    /// Returns whether the text of a file is meant for an App, even if its key is damaged.
    pub fn is_of_app(text: &str) -> bool {
        text.starts_with(APP_PREFIX)
    }

    pub fn text_of_app(id: u64, private_key: &str) -> Zeroizing<String> {
        Zeroizing::new(format!("{APP_PREFIX}{id}\n{private_key}"))
    }

    /// Returns the forge's API, reached with the proxy and certificates of `git`. Sends nothing.
    pub fn connect(self, address: &Address, git: &Environment) -> api::Result<Box<dyn Forge>> {
        match self {
            Self::Token(token) => api::connect_through(address, token, &network_of(git)),
            Self::App(app) => api::connect_as_app(address, app, &network_of(git)),
        }
    }
}

pub fn network_of(git: &Environment) -> Network {
    Network::from_variables(|name| git.get(name).map(ToOwned::to_owned))
}
