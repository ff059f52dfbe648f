//! The token for the forge: where `start` gets it, and where a panel keeps it.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use git_quorum_forge::{Address, Kind, Token};
use zeroize::Zeroizing;

use super::access::{forge_error, token_advice};
use crate::client::file::{create_private_directory, directory_of, replace};
use crate::client::{Code, Error, Result};
use crate::quote;
use crate::reader::read_text;
use crate::reviewer::installation::find_program;
use crate::setup::request::{Site, require_yes, usage};

/// Where a panel keeps the token, in its directory. The settings have only this path.
pub(crate) const TOKEN_FILE: &str = "forge/token";

/// The largest file with a token, in bytes.
const TOKEN_BYTES: usize = 4096;

/// `TOKEN` or `USER:TOKEN`. Git needs the user on some forges, and the API never does.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Credential(Zeroizing<String>);

impl Credential {
    /// Reads the first line of a file.
    pub fn read(file: &Path) -> Result<Self> {
        let text = read_text(file, TOKEN_BYTES).map_err(|it| Error::input(it, Code::Usage))?;
        let credential = Self::of(&Zeroizing::new(text));
        if credential.token().is_err() {
            let message = format!("The first line of {} is not a token.", quote::path(file));
            return Err(usage(message, "put only TOKEN or USER:TOKEN on that line"));
        }
        Ok(credential)
    }

    fn of(text: &str) -> Self {
        let line = text.lines().next().unwrap_or_default();
        Self(Zeroizing::new(line.trim().to_owned()))
    }

    /// Offers the token of `gh` to the person. Fails if there is none, or she declines.
    pub fn ask(site: &Site<'_>, url: &str, kind: Kind) -> Result<Self> {
        if let Some(person) = site.person
            && let Some(credential) = Gh::find(site, url).and_then(|gh| gh.credential())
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

    pub fn token(&self) -> Result<Token> {
        let secret = self.0.split_once(':').map_or(&**self.0, |(_, it)| it);
        Token::new(secret).map_err(|error| forge_error("use the token", &error))
    }

    /// Returns whether a file holds this credential. A file that cannot be read does not.
    pub fn is_in(&self, file: &Path) -> bool {
        Self::read(file).is_ok_and(|found| found == *self)
    }

    /// Writes a file that only the user can read.
    pub fn write(&self, file: &Path) -> Result<()> {
        create_private_directory(directory_of(file))?;
        replace(file, Zeroizing::new(format!("{}\n", *self.0)).as_bytes())
    }
}

/// GitHub's command line program, and the host of a remote.
pub(crate) struct Gh {
    program: PathBuf,
    host: String,
}

impl Gh {
    /// Returns `None` if `gh` is not installed, or the remote is no repository on a forge.
    pub fn find(site: &Site<'_>, url: &str) -> Option<Self> {
        let page = Address::parse(url, Kind::GitHub).ok()?.web_url();
        Some(Self {
            program: find_program("gh", site.top(), site.host).ok()?,
            host: page.split('/').nth(2)?.to_owned(),
        })
    }

    /// Returns `None` unless `gh` is logged in to the host.
    pub fn credential(&self) -> Option<Credential> {
        let output = Command::new(&self.program)
            .args(["auth", "token", "--hostname", &self.host])
            // `gh` prints these for any host, and the token must not reach another forge.
            .env_remove("GH_ENTERPRISE_TOKEN")
            .env_remove("GITHUB_ENTERPRISE_TOKEN")
            .stdin(Stdio::null())
            .output()
            .ok()?;
        let credential = Credential::of(&Zeroizing::new(String::from_utf8(output.stdout).ok()?));
        (output.status.success() && credential.token().is_ok()).then_some(credential)
    }
}
