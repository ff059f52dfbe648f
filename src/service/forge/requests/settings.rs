//! The table `[pull_requests]` of a panel's settings. `[mirror]` says how Git reaches the forge.

use std::num::NonZeroU64;
use std::path::PathBuf;
use std::time::Duration;

use git_quorum_forge::{Address, Forge, MergeMethod, Network, Token, connect_through};
use serde::Deserialize;

use crate::client::{Code, Error, Result};
use crate::quote;
use crate::reader::read_text;
use crate::repo::Environment;

/// The name of the commit status that a panel posts.
pub(crate) const STATUS: &str = "git-quorum";

/// The name of the charter's check that stands for the forge's CI.
pub(crate) const CI_CHECK: &str = "ci";

/// Seconds between two polls while nothing happens.
const POLL_INTERVAL: u64 = 60;

/// The longest pause between two polls while requests change, or wait for CI.
const ACTIVE_INTERVAL: Duration = Duration::from_secs(10);

/// Seconds after which CI that has no result goes to the owner.
const CI_TIMEOUT: u64 = 2 * 3600;

/// The largest file with a token, in bytes.
const TOKEN_BYTES: usize = 4096;

/// How a panel handles the pull requests of its branch.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RequestSettings {
    /// The forge's API and the repository.
    pub forge: Address,
    /// A file with `TOKEN` or `USER:TOKEN` for the API.
    pub token_file: PathBuf,
    /// A gated repository on this machine whose branch follows the forge.
    pub copy: Option<PathBuf>,
    /// The workflow files and statuses that must succeed.
    #[serde(default)]
    pub expect: Vec<String>,
    /// The workflow files and statuses whose results do not matter.
    #[serde(default)]
    pub ignore: Vec<String>,
    /// Patterns of the branches whose requests the panel merges.
    #[serde(default)]
    pub auto_merge: Vec<String>,
    /// `None` means the first method that the repository allows.
    pub merge_method: Option<MergeMethod>,
    /// What a review with findings begins with, such as `@copilot`.
    pub mention: Option<String>,
    /// The ids of the accounts that may write, for a forge that does not tell.
    #[serde(default)]
    pub writers: Vec<String>,
    poll_interval: Option<NonZeroU64>,
    ci_timeout: Option<NonZeroU64>,
}

impl RequestSettings {
    /// Reads the token, and returns the forge's API. Sends nothing.
    ///
    /// The API is reached with the proxy and certificates of `git`, the environment of the panel's Git.
    pub fn connect(&self, git: &Environment) -> Result<Box<dyn Forge>> {
        let text = read_text(&self.token_file, TOKEN_BYTES);
        let text = text.map_err(|error| Error::input(error, Code::BadConfig))?;
        let line = text.lines().next().unwrap_or_default();
        let secret = line.split_once(':').map_or(line, |(_user, token)| token);
        let token = Token::new(secret).map_err(|error| {
            let message = format!("{}: {error}.", quote::path(&self.token_file));
            Error::new(Code::BadConfig, message)
        })?;
        let network = Network::from_variables(|name| git.get(name).map(ToOwned::to_owned));
        connect_through(&self.forge, token, &network).map_err(|error| {
            Error::new(
                Code::BadConfig,
                format!("Cannot use the forge's API: {error}."),
            )
        })
    }

    pub(crate) fn poll_interval(&self) -> Duration {
        Duration::from_secs(self.poll_interval.map_or(POLL_INTERVAL, NonZeroU64::get))
    }

    pub(crate) fn active_interval(&self) -> Duration {
        self.poll_interval().min(ACTIVE_INTERVAL)
    }

    pub(crate) fn ci_timeout(&self) -> Duration {
        Duration::from_secs(self.ci_timeout.map_or(CI_TIMEOUT, NonZeroU64::get))
    }
}
