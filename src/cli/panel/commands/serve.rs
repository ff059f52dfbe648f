//! `git quorum serve`: runs panels of reviewer programs and testers, and prints their events.

use std::ops::ControlFlow;
use std::path::PathBuf;
use std::time::Duration;

use git_quorum_panel::http::{Request, Response};
use git_quorum_panel::service::daemon::run_service;
use git_quorum_panel::service::panel::{PanelEvent, PanelNews, Serve, serve};
use git_quorum_panel::service::state::{Address, Home};
use git_quorum_repository::interrupt;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Environment;

use crate::cli::output::{note, print_one};
use crate::cli::panel::home::home;
use crate::cli::run_options::host;
use crate::cli::table::{Data, Examples};
use crate::cli::texts::event::goes_on;
use crate::cli::texts::request::event_text;
use crate::cli::web::{Site, Source};
use crate::cli::{CommandResult, Reply, notes, shell};

/// How long jobs may take to end and to remove their files after a signal.
const GRACE: Duration = Duration::from_secs(5);

/// Run reviewer programs and tests, sign for them, vote and land
///
/// A panel is a set of members whose judgement comes from commands. A settings file names them.
/// Its paths start at its own directory:
///
///   clone = "clone"
///   [reviewers.claude]
///   key = "keys/claude"
///   [reviewers.lint]
///   key = "keys/lint"
///   command = "python3 review.py"
///   [testers.ci]
///   key = "keys/ci"
///
/// Jobs are confined, so they cannot open keys or the clone. The command prints a line for each
/// event. SIGINT (Ctrl-C), SIGTERM and SIGHUP end it with exit status 0. docs/reference/panels.md
/// links to all settings, and to the contract for your own program.
#[derive(Debug, clap::Args)]
#[command(verbatim_doc_comment)]
pub(crate) struct ServeArgs {
    /// The settings file of each panel [default: the panels that `git quorum start` has made].
    #[arg(value_name = "FILE")]
    files: Vec<PathBuf>,
    /// How many reviews and checks run at once, in all panels together.
    #[arg(long, value_name = "N", default_value_t = 8, value_parser = clap::value_parser!(u16).range(1..=1000))]
    jobs: u16,
    /// The longest pause between two polls of a remote, in seconds.
    #[arg(long, value_name = "S", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=86_400))]
    interval: u64,
    /// Run jobs with all your rights. They can then read the keys.
    #[arg(long, requires = "files")]
    unconfined: bool,
    /// Leave the session of the terminal. Only `start` passes this.
    #[arg(long, hide = true, conflicts_with = "files")]
    detached: bool,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum serve panel.toml",
        "Review, test and land what authors propose.",
    ),
    (
        "git quorum serve --jobs 16 --json web.toml api.toml",
        "Two panels, with an envelope for each event.",
    ),
];

pub(crate) const DATA: Data = Data::of::<PanelEvent>();

pub(crate) fn run(args: ServeArgs) -> CommandResult {
    if args.detached {
        interrupt::leave_session();
    }
    interrupt::expect_end();
    interrupt::extend_grace(GRACE);
    let files = args.files.iter().map(|file| shell::absolute(file));
    let request = Serve {
        files: files.collect::<Result<_, _>>()?,
        jobs: args.jobs.into(),
        interval: Duration::from_secs(args.interval),
        host: host(args.unconfined)?,
        git: Environment::of_process(),
        is_interrupted: || interrupt::check().is_err(),
    };
    let mut context = shell::context();
    // Several threads would write one line.
    context.progress = Default::default();
    if request.files.is_empty() {
        let home = home()?;
        run_service(
            &context,
            (&home, &request),
            |address| pages(home.clone(), address),
            print_news,
        )?;
    } else {
        serve(&context, &request, print_news)?;
    }
    Ok(Reply::silent())
}

fn print_news(news: PanelNews) -> ControlFlow<()> {
    goes_on(match news {
        PanelNews::Note(found) => note(notes::describe(&found)),
        PanelNews::Event(event) => {
            let what = match &event.health {
                Some(health) => quote::continued(&health.to_string()),
                None => event_text(&event.event, event.request.as_ref()),
            };
            let text = format!("{} {}: {what}", event.time, event.panel);
            let reply = Reply::new(&event, text);
            reply.map_or(Ok(()), |it| print_one("serve", &it, shell::is_json()))
        }
    })
}

/// Returns the handler of a dashboard that shows the panels of the moment.
fn pages(home: Home, address: &Address) -> impl Fn(&str, &Request) -> Response + use<> {
    let site = Site::new(&address.token.path());
    move |path, request| {
        let panels = match home.panels() {
            Ok(panels) => panels,
            Err(error) => return Response::text(500, error.message),
        };
        let found = panels.into_iter().map(|panel| Source {
            name: panel.name(),
            clone: panel.home.clone_directory(),
            panel_directory: Some(panel.home.0),
        });
        let mut sources = Vec::from_iter(found);
        sources.sort_by(|a, b| a.name.cmp(&b.name));
        site.live.set_ledgers(sources);
        site.respond(path, request)
    }
}
