//! The table `[pull_requests]` of a panel's settings. `[mirror]` says how Git reaches the forge.

use std::num::NonZeroU64;
use std::path::PathBuf;
use std::time::Duration;

use git_quorum_core::charter::wildcard;
use git_quorum_forge::{Account, Address, Forge, MergeMethod, Request};
use git_quorum_repository::repo::Environment;
pub(crate) use git_quorum_team::session::service::{CI_CHECK, MAINTAINER_REQUIREMENT};
use git_quorum_team::{Code, Error, Result};
use serde::Deserialize;

use git_quorum_forge_ci::access::Identity;
use git_quorum_forge_ci::workflows::Choice;

/// The name of the commit status that a panel posts.
pub const STATUS: &str = "git-quorum";

/// Seconds between two polls while nothing happens.
const POLL_INTERVAL: u64 = 60;

/// The longest pause between two polls while requests change, or wait for CI.
const ACTIVE_INTERVAL: Duration = Duration::from_secs(10);

/// Seconds after which CI that has no result goes to the owner.
const CI_TIMEOUT: u64 = 2 * 3600;

/// Machines wait for each other for at least so many polls, because they see news a poll apart.
const LEAST_WAIT: u32 = 3;

/// How a panel handles the pull requests of its branches.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RequestSettings {
    /// The forge's API and the repository.
    pub forge: Address,
    /// A file with the [`Identity`] for the API.
    pub token_file: PathBuf,
    /// A gated repository on this machine whose branch follows the forge.
    pub copy: Option<PathBuf>,
    /// The workflow files and statuses that must succeed.
    #[serde(default)]
    pub expect: Vec<String>,
    /// The workflow files and statuses whose results do not matter.
    #[serde(default)]
    pub ignore: Vec<String>,
    /// The workflow files that were switched off when the owner signed.
    #[serde(default)]
    pub disabled: Vec<String>,
    /// Whether neither other CI nor our advice workflow can stand in for the expected workflows.
    #[serde(default)]
    pub require_run: bool,
    /// `None` until the owner has signed a rule. See [`RequestSettings::ci_rule`].
    pub await_ci: Option<CiRule>,
    #[serde(default)]
    pub outside_ci: OutsideCi,
    /// Patterns of the branches whose requests the panel merges.
    #[serde(default)]
    pub auto_merge: Vec<String>,
    /// `None` means the first method that the repository allows.
    pub merge_method: Option<MergeMethod>,
    /// What a review with findings begins with, such as `@copilot`.
    pub mention: Option<String>,
    /// The logins or ids of the accounts that may write, for a forge that does not tell.
    #[serde(default)]
    pub writers: Vec<String>,
    /// The accounts whose approvals and commands count. Only their ids decide.
    #[serde(default)]
    pub maintainers: Vec<Account>,
    /// How long machines wait for each other. It comes from the top of the panel's settings.
    #[serde(skip)]
    pub wait_for_reviewer: Duration,
    poll_interval: Option<NonZeroU64>,
    ci_timeout: Option<NonZeroU64>,
}

/// Which CI a request waits for. Red CI counts under every rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum CiRule {
    /// The names in `expect`, and each workflow whose triggers fire.
    Workflows,
    /// Only the names in `expect`.
    Named,
    Nothing,
}

/// What is known about CI that no workflow file describes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum OutsideCi {
    /// `start` has seen none, and the owner has said nothing.
    #[default]
    Unknown,
    /// `start` has seen some on requests, but the owner has not said which to expect.
    Seen,
    /// `expect` has all that the owner wants to wait for, which may be nothing.
    Named,
}

impl RequestSettings {
    /// Settings of 0.4.0 have no rule, and store `--expect ''` as a missing key.
    pub(crate) fn ci_rule(&self) -> CiRule {
        match self.await_ci {
            Some(rule) => rule,
            None if self.expect.is_empty() => CiRule::Nothing,
            None => CiRule::Named,
        }
    }

    pub(crate) fn ci_choice(&self) -> Choice<'_> {
        Choice {
            named: &self.expect,
            ignored: &self.ignore,
            disabled: &self.disabled,
            ignores_advice: self.require_run,
            awaits_workflows: self.ci_rule() == CiRule::Workflows,
        }
    }

    /// Returns for how long no new CI may have appeared on a head, if outside CI is not named.
    pub(crate) fn settling_time(&self) -> Duration {
        self.active_interval()
    }

    /// Reads the token, and returns the forge's API. Sends nothing.
    ///
    /// The API is reached with the proxy and certificates of `git`, the environment of the panel's Git.
    pub(crate) fn connect(&self, git: &Environment) -> Result<Box<dyn Forge>> {
        let identity = Identity::read(&self.token_file)?;
        identity.connect(&self.forge, git).map_err(|error| {
            Error::new(
                Code::BadConfig,
                format!("Cannot use the forge's API: {error}."),
            )
        })
    }

    pub(crate) fn lists_maintainer(&self, account: &Account) -> bool {
        self.maintainers.iter().any(|it| it.id == account.id)
    }

    /// An item of digits is an id, because anybody can take such a login.
    pub(crate) fn lists_writer(&self, account: &Account) -> bool {
        let names_it = |item: &String| match item.parse::<i64>() {
            Ok(_) => *item == account.id,
            Err(_) => item
                .trim()
                .trim_start_matches('@')
                .eq_ignore_ascii_case(&account.login),
        };
        self.lists_maintainer(account) || self.writers.iter().any(names_it)
    }

    /// Returns whether a request is from a branch of this repository that `auto_merge` names. A `*`
    /// stands for any text, even with slashes.
    pub(crate) fn merges(&self, request: &Request) -> bool {
        let branch = request.branch.as_bytes();
        let matches =
            |pattern: &String| wildcard(pattern.as_bytes(), branch, |it| *it == b'*', u8::eq);
        !request.is_fork && self.auto_merge.iter().any(matches)
    }

    pub(crate) fn poll_interval(&self) -> Duration {
        Duration::from_secs(self.poll_interval.map_or(POLL_INTERVAL, NonZeroU64::get))
    }

    pub(crate) fn active_interval(&self) -> Duration {
        self.poll_interval().min(ACTIVE_INTERVAL)
    }

    pub(crate) fn wait_for_machine(&self) -> Duration {
        self.wait_for_reviewer
            .max(self.poll_interval().saturating_mul(LEAST_WAIT))
    }

    pub(crate) fn ci_timeout(&self) -> Duration {
        Duration::from_secs(self.ci_timeout.map_or(CI_TIMEOUT, NonZeroU64::get))
    }
}
