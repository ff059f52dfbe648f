//! The token or the App's key for the forge: where `start` gets it, and where a panel keeps it.

use std::path::Path;

use git_quorum_forge::{self as api, Address, Forge, Kind};
use git_quorum_forge_ci::access::{Gh, Identity};
use git_quorum_repository::quote;
use git_quorum_repository::repo::Environment;
use git_quorum_team::file::{create_private_directory, directory_of, replace};
use git_quorum_team::host::find_program;
use git_quorum_team::{Code, Error, Result};
use zeroize::Zeroizing;

use super::access::{forge_error, token_advice};
use crate::start::request::{AppOptions, Site, require_yes, usage};

/// Where a panel keeps the token, in its directory. The settings have only this path.
pub(crate) const TOKEN_FILE: &str = "forge/token";

/// The text of an [`Identity`]. Git needs the user beside a token on some forges.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Credential(Zeroizing<String>);

impl Credential {
    pub(crate) fn read(file: &Path) -> Result<Self> {
        let credential = Self::of(&read_secret(file)?);
        match Identity::parse(&credential.0) {
            Ok(_) => Ok(credential),
            Err(error) if Identity::is_of_app(&credential.0) => Err(bad_key(file, &error)),
            Err(_) if credential.0.contains("PRIVATE KEY") => {
                let message = format!("{} holds a private key, not a token.", quote::path(file));
                Err(usage(
                    message,
                    "for an App, use --app-id and --app-key-file",
                ))
            }
            Err(_) => {
                let message = format!("The first line of {} is not a token.", quote::path(file));
                Err(usage(message, "put only TOKEN or USER:TOKEN on that line"))
            }
        }
    }

    pub(crate) fn of_app(app: &AppOptions) -> Result<Self> {
        let text = Identity::text_of_app(app.id, &read_secret(&app.key_file)?);
        Identity::parse(&text).map_err(|error| bad_key(&app.key_file, &error))?;
        Ok(Self::of(&text))
    }

    /// Returns `None` unless `gh` is logged in to the host.
    pub(crate) fn of_gh(gh: &Gh) -> Option<Self> {
        let credential = Self::of(&gh.token()?);
        Identity::parse(&credential.0).is_ok().then_some(credential)
    }

    fn of(text: &str) -> Self {
        let used = if Identity::is_of_app(text) {
            text
        } else {
            text.lines().next().unwrap_or_default()
        };
        Self(Zeroizing::new(used.trim().to_owned()))
    }

    /// Offers the token of `gh` to the person. Fails if there is none, or she declines.
    pub(crate) fn ask(site: &Site<'_>, url: &str, kind: Kind) -> Result<Self> {
        if let Some(person) = site.person
            && let Some(credential) = find_gh(site, url).and_then(|gh| Self::of_gh(&gh))
        {
            let warning = "The token of gh acts as you in all your repositories. \
                           --token-file FILE can give a narrower one.";
            let question = "Let the panel keep a copy of the token of gh? [y/N] ";
            if require_yes(&person.ask(&[warning.to_owned()], question)?).is_ok() {
                return Ok(credential);
            }
        }
        let message = "The panel needs a token for the forge's API, and has none.";
        Err(usage(message, &token_advice(kind)))
    }

    /// Returns the forge's API. Sends nothing.
    pub(crate) fn connect(&self, address: &Address, git: &Environment) -> Result<Box<dyn Forge>> {
        Identity::parse(&self.0)
            .and_then(|identity| identity.connect(address, git))
            .map_err(|error| forge_error("use the forge's address", &error))
    }

    /// Returns whether a file holds this credential. A file that cannot be read does not.
    pub(crate) fn is_in(&self, file: &Path) -> bool {
        Self::read(file).is_ok_and(|found| found == *self)
    }

    /// Writes a file that only the user can read.
    pub(crate) fn write(&self, file: &Path) -> Result<()> {
        create_private_directory(directory_of(file))?;
        replace(file, Zeroizing::new(format!("{}\n", *self.0)).as_bytes())
    }
}

fn read_secret(file: &Path) -> Result<Zeroizing<String>> {
    Identity::read_secret(file).map_err(|error| Error::input(error, Code::Usage))
}

fn bad_key(file: &Path, error: &api::Error) -> Error {
    let next = "generate a private key in the App's settings on GitHub, and pass that file to \
                --app-key-file";
    usage(format!("{}: {error}.", quote::path(file)), next)
}

/// Returns `None` if `gh` is not installed, or the remote is no repository on a forge.
pub(crate) fn find_gh(site: &Site<'_>, url: &str) -> Option<Gh> {
    Gh::new(find_program("gh", site.top(), site.host).ok()?, url)
}
