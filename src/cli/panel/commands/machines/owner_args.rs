//! The options and the output that the subcommands of `machines` share.

use std::path::PathBuf;
use std::time::Duration;

use git_quorum_panel::start::{Site, Team};
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::wording::with_and;
use git_quorum_team::{Answer, Result};

use crate::cli::CommandResult;
use crate::cli::panel::person::at_site;
use crate::cli::reply::{never, reply};

#[derive(Debug, clap::Args)]
pub(super) struct OwnerArgs {
    /// Wait this many seconds for the machines to decide on a new charter.
    #[arg(long, value_name = "S", default_value_t = 300)]
    timeout: u64,
    /// Use this key as the owner's, and ask nothing. For scripts and tests.
    #[arg(long, value_name = "FILE")]
    owner_key: Option<PathBuf>,
}

impl OwnerArgs {
    pub(crate) fn timeout(&self) -> Duration {
        Duration::from_secs(self.timeout)
    }

    /// Runs an action as the owner, and prints the team afterwards.
    pub(crate) fn run(
        &self,
        action: impl FnOnce(&Site<'_>) -> Result<Answer<Team>>,
    ) -> CommandResult {
        at_site(self.owner_key.as_deref(), |site| {
            reply(action(site)?, text, never)
        })
    }
}

fn text(team: &Team) -> String {
    let names = with_and(&team.machines);
    let machines = match team.machines.len() {
        1 => format!("{names} is the only machine, so it must be up and honest."),
        count => format!(
            "{count} machines, of which {} may be down or lie: {names}.",
            team.f
        ),
    };
    let settings = Untrusted(team.settings.trim()).barred();
    format!(
        "{machines}\nVersion {} of the team's settings:{settings}",
        team.settings_version
    )
}
