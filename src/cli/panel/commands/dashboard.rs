//! `git quorum dashboard`: serves the dashboard of this clone's ledger on loopback.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use git_quorum_panel::http::Token;
use git_quorum_panel::start::dashboard_of;
use git_quorum_repository::interrupt;
use git_quorum_team::{Error, Session};
use schemars::JsonSchema;
use serde::Serialize;

use crate::cli::output::print_one;
use crate::cli::panel::home::home;
use crate::cli::table::{Data, Examples};
use crate::cli::web::{Site, Source, bind};
use crate::cli::{CommandResult, Failure, Reply, shell};

/// Show changes, and what needs you, in a browser.
///
/// Prints an address on 127.0.0.1, and serves it until SIGINT (Ctrl-C), SIGTERM or SIGHUP. The
/// address holds a random token: whoever has it can read patches, reviews and logs.
///
/// While a page is open, the command fetches the ledger, and the page updates by itself. It signs
/// nothing and lands nothing.
#[derive(Debug, clap::Args)]
pub(crate) struct DashboardArgs {
    /// The port [default: a free one].
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    port: u16,
    /// The longest pause between two fetches, in seconds.
    #[arg(long, value_name = "S", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=86_400))]
    interval: u64,
    /// The directory of the panel that `git quorum serve` runs in this clone. Adds its prompts,
    /// answers and health. The panel fetches, so this command does not.
    #[arg(long, value_name = "DIR")]
    panel: Option<PathBuf>,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum dashboard",
        "Print the address of the dashboard.",
    ),
    (
        "git quorum -C clone dashboard --panel ../panel.d --port 8080",
        "The same for a team's panel, on a port that you can forward.",
    ),
];

/// Where the dashboard is.
#[derive(Debug, Serialize, JsonSchema)]
struct DashboardAddress {
    /// The address of its first page, with the token.
    url: String,
}

pub(crate) const DATA: Data = Data::of::<DashboardAddress>();

pub(crate) fn run(args: DashboardArgs) -> CommandResult {
    let repo = shell::open_repo()?.watched(Default::default());
    if args.port == 0
        && args.panel.is_none()
        && let Ok(home) = home()
        && let Some(url) = dashboard_of(&repo, &home)?
    {
        return Reply::new(DashboardAddress { url: url.clone() }, url);
    }
    // A clone without a ledger fails here, and not in the browser.
    Session::open(repo.clone(), &shell::context())?;
    let panel_directory = args.panel.as_deref().map(shell::absolute).transpose()?;
    if let Some(directory) = &panel_directory {
        std::fs::read_dir(directory).map_err(|error| Error::file(directory, error))?;
    }
    let source = Source::of(&repo, panel_directory);
    let server = bind(args.port, "git quorum dashboard")?;
    let token = Token::random()?;
    let site = Arc::new(Site::new(&token.path()));
    if source.panel_directory.is_none() {
        site.fetch_while_open(repo, Duration::from_secs(args.interval));
    }
    site.live.set_ledgers(vec![source]);

    interrupt::expect_end();
    let url = token.url(server.port());
    let address = Reply::new(DashboardAddress { url: url.clone() }, url)?;
    print_one("dashboard", &address, shell::is_json()).map_err(|_| Failure::silent())?;
    site.serve(server, token)?;
    Ok(Reply::silent())
}
