//! `git quorum dashboard`: serves the dashboard of this clone's ledger on loopback.

use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use git_quorum_panel::http::{Request, Response, Server, Token};
use git_quorum_panel::start::dashboard_of;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::interrupt;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::lazily_despite_damage;
use git_quorum_team::client::runtime::follow::follow;
use git_quorum_team::client::{Code, Context, Error, Session};
use schemars::JsonSchema;
use serde::Serialize;

use crate::cli::output::print_one;
use crate::cli::panel::dashboard::{Site, Source};
use crate::cli::panel::home::home;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, Reply, shell};

/// Show changes, and what needs you, in a browser.
///
/// Prints an address on 127.0.0.1, and serves it until SIGINT (Ctrl-C), SIGTERM or SIGHUP. The
/// address holds a random token: whoever has it can read patches, reviews and logs.
///
/// While a page is open, the command fetches the ledger, and the page updates by itself. It signs
/// nothing and lands nothing.
#[derive(Debug, clap::Args)]
pub struct DashboardArgs {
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

pub const EXAMPLES: Examples = &[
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

pub const DATA: Data = Data::of::<DashboardAddress>();

pub fn run(args: DashboardArgs) -> CommandResult {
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
    let source = source(&repo, args.panel)?;
    let (server, token) = (bind(args.port)?, Token::random()?);
    let site = Arc::new(Site::new(&token.path()));
    if source.panel_directory.is_none() {
        let (site, interval) = (site.clone(), Duration::from_secs(args.interval));
        std::thread::spawn(move || fetch_while_open(&site, &repo, interval));
    }
    site.live.set_ledgers(vec![source]);

    interrupt::expect_end();
    let url = token.url(server.port());
    let address = Reply::new(DashboardAddress { url: url.clone() }, url)?;
    print_one("dashboard", &address, shell::is_json()).map_err(|_| Failure::silent())?;
    let handler = move |request| respond(&site, &token, &request);
    let served = server.run(handler, || interrupt::check().is_err());
    served.map_err(|error| Error::internal(format!("The server has failed: {error}.")))?;
    Ok(Reply::silent())
}

fn source(repo: &Repo, panel: Option<PathBuf>) -> Result<Source, Failure> {
    let panel_directory = panel.as_deref().map(shell::absolute).transpose()?;
    if let Some(directory) = &panel_directory {
        std::fs::read_dir(directory).map_err(|error| Error::file(directory, error))?;
    }
    let name = repo.work_dir().file_name().unwrap_or_default();
    Ok(Source {
        name: name.to_string_lossy().into_owned(),
        clone: repo.worktree_git_dir().to_owned(),
        panel_directory,
    })
}

fn bind(port: u16) -> Result<Server, Error> {
    Server::bind(port).map_err(|error| {
        let message = format!("Cannot listen on port {port} of 127.0.0.1: {error}.");
        let next = Hint::after("let the system choose a port", "git quorum dashboard");
        Error::new(Code::BadInput, message).hint(next)
    })
}

fn respond(site: &Site, token: &Token, request: &Request) -> Response {
    let (shown, rest) = request.split_path();
    if !token.matches(shown) {
        return Response::text(403, "Open the address that `git quorum dashboard` printed.");
    }
    site.respond(rest, request)
}

fn fetch_while_open(site: &Site, repo: &Repo, interval: Duration) {
    let context = Context {
        progress: Default::default(),
        ..shell::context()
    };
    let report = |outage| {
        site.live.set_outage(outage);
        if site.live.has_open_page() {
            ControlFlow::Continue(())
        } else {
            ControlFlow::Break(())
        }
    };
    loop {
        site.live.wait_for_page();
        let followed = lazily_despite_damage(|| follow(repo, &context, interval, report));
        if let Err(error) = followed {
            site.live.set_outage(Some(error.message));
            std::thread::sleep(interval);
        }
    }
}
