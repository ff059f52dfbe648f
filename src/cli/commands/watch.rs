//! `git quorum watch`: does what `git quorum sync` does, again and again, and prints a line for
//! each thing that happens.

use std::ffi::OsString;
use std::ops::ControlFlow;
use std::path::Path;
use std::time::Duration;

use schemars::JsonSchema;
use serde::Serialize;

use crate::cli::output::{note, note_if_possible, print_one};
use crate::cli::reply::{never, reply};
use crate::cli::run_options::{TIMEOUT, check_options};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::table::{Data, Examples};
use crate::cli::texts::event::goes_on;
use crate::cli::texts::request::event_text;
use crate::cli::{CommandResult, Reply, confining, notes};
use crate::client::changes::forge::request::{RequestView, Requests};
use crate::client::runtime::jobs::Checker;
use crate::client::runtime::shared_polls::SharedPolls;
use crate::client::runtime::watch::{Event, News, Watch, Watched, watch_with_requests};
use crate::client::{Result, WriteOptions};
use crate::interrupt;
use crate::repo::Repo;
use crate::service::daemon::WatcherOptions;

/// The longest pause between two syncs unless an option sets it, in seconds.
const INTERVAL: u64 = 10;

/// Sync and vote in a loop, and print what happens.
///
/// One line for each proposal, review, comment, question, decision and landing, and for your
/// superseded work. With --json, each line is an envelope. The command casts the votes that are
/// due, and never judges a proposal. If the remote is unreachable or the disk is full, it says so
/// once and tries again. SIGINT (Ctrl-C), SIGTERM and SIGHUP end it with exit status 0, also in the
/// background of a script. Under nohup, SIGHUP does not.
#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("for_checks").multiple(true).requires("checks").args(["confine", "environment", "check_timeout"]))]
pub struct WatchArgs {
    /// Move protected refs to the decided commits. Needs no member, and goes on after a refusal.
    #[arg(long)]
    land: bool,
    /// Run the commands that the charter names for checks, in turns with the other members, and
    /// report them. Without quorum.runner or --confine, only on changes that a quorum has approved.
    #[arg(long)]
    checks: bool,
    #[command(flatten)]
    each: LoopArgs,
    #[command(flatten)]
    write: WriteArgs,
}

/// The options that `watch` and `team watch` share.
#[derive(Debug, clap::Args)]
pub(super) struct LoopArgs {
    /// The longest pause between two syncs, in seconds. After news, pauses are shorter.
    #[arg(long, value_name = "S", default_value_t = INTERVAL, value_parser = clap::value_parser!(u64).range(1..=86_400))]
    interval: u64,
    /// Sync once, print what is new, and exit.
    #[arg(long)]
    pub once: bool,
    /// Confine the checks, as in `git quorum check`. Unapproved changes run only if the kernel
    /// blocks socket files too (Linux 7.1).
    #[arg(long)]
    confine: bool,
    /// A variable for the checks, as in `git quorum check`. Repeat for each.
    #[arg(long = "env", value_name = "NAME[=VALUE]")]
    environment: Vec<OsString>,
    /// How many seconds each check may run.
    #[arg(long, value_name = "SECONDS", default_value_t = TIMEOUT)]
    check_timeout: u64,
}

impl LoopArgs {
    pub fn request(&self, land: bool) -> Watch {
        Watch {
            interval: Duration::from_secs(self.interval),
            land,
            once: self.once,
        }
    }

    /// Returns the options that differ from their defaults, for a watcher in the background.
    pub fn for_background(&self) -> WatcherOptions {
        let mut options = WatcherOptions::default();
        if self.interval != INTERVAL {
            options
                .arguments
                .push(format!("--interval={}", self.interval));
        }
        if self.confine {
            options.arguments.push("--confine".to_owned());
        }
        if self.check_timeout != TIMEOUT {
            options
                .arguments
                .push(format!("--check-timeout={}", self.check_timeout));
        }
        for variable in self.environment.iter().map(|it| it.to_string_lossy()) {
            options.arguments.push(format!("--env={variable}"));
            if !variable.contains('=') {
                options.variables.push(variable.into_owned());
            }
        }
        options
    }

    /// Returns what runs the checks of the member in `repo`. `key` is the value of `--key`.
    pub fn checker(&self, repo: &Repo, key: Option<&Path>) -> Result<Checker> {
        let checker = Checker::new(check_options(&self.environment, self.check_timeout))
            .confined(confining::if_asked(self.confine, repo, key)?);
        if self.environment.is_empty() {
            Ok(checker)
        } else {
            Ok(checker.only_approved())
        }
    }

    /// Makes a signal the usual end of the command, unless it syncs only once.
    pub fn expect_signal(&self) {
        if self.once {
            return;
        }
        let ignores_hangup = interrupt::expect_end();
        if ignores_hangup {
            let text =
                "SIGHUP does not end this command, because it was started so. SIGTERM ends it.";
            note_if_possible(text.to_owned());
        }
    }
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum watch",
        "Vote as soon as votes are due, and see what happens.",
    ),
    (
        "git quorum watch --land --json",
        "The same for a program, and land what is decided.",
    ),
    (
        "git quorum watch --once",
        "What is new since the last sync.",
    ),
];

/// Something that happened.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct WatchedEvent {
    #[serde(flatten)]
    pub event: Event,
    /// The pull request of the proposal. Absent if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    request: Option<RequestView>,
}

impl WatchedEvent {
    pub fn new(event: Event, requests: &Requests) -> Self {
        let request = event.change_id.and_then(|id| requests.get(&id)).cloned();
        Self { event, request }
    }

    pub fn text(&self) -> String {
        event_text(&self.event, self.request.as_ref())
    }
}

pub const DATA: Data = Data::either::<WatchedEvent, Watched>();

pub fn run(args: WatchArgs) -> CommandResult {
    let context = shell::context();
    args.each.expect_signal();
    let repo = shell::open_repo()?;
    let options = WriteOptions::from(args.write);
    let checker = if args.checks {
        Some(args.each.checker(&repo, options.key.as_deref())?)
    } else {
        None
    };
    let request = args.each.request(args.land);
    let polls = SharedPolls::default();
    let answer = watch_with_requests(
        &repo, &context, &options, request, checker, polls, print_news,
    )?;
    reply(answer, summary, never)
}

/// The last line of the output. Empty if events were printed.
pub(super) fn summary(watched: &Watched) -> &'static str {
    if watched.events == 0 {
        "nothing new"
    } else {
        ""
    }
}

/// Prints an event or a note. Breaks when nobody reads any more.
fn print_news(news: News, requests: &Requests) -> ControlFlow<()> {
    // A signal also makes git fail. Exit before that failure is printed as an event.
    interrupt::end_if_asked();
    goes_on(match news {
        News::Note(found) => note(notes::describe(&found)),
        News::Event(event) => {
            let seen = WatchedEvent::new(event, requests);
            match Reply::new(&seen, seen.text()) {
                Ok(reply) => print_one("watch", &reply, shell::is_json()),
                Err(_) => Ok(()),
            }
        }
    })
}
