//! `git quorum watch`: does what `git quorum sync` does, again and again, and prints a line for
//! each thing that happens.

use std::ffi::OsString;
use std::ops::ControlFlow;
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
use crate::client::WriteOptions;
use crate::client::changes::forge::request::{RequestView, Requests};
use crate::client::runtime::jobs::Checker;
use crate::client::runtime::watch::{Event, News, Watch, Watched, watch_with_requests};
use crate::interrupt;

/// Sync and vote in a loop, and print what happens.
///
/// One line for each proposal, review, comment, question, decision and landing, and for your
/// superseded work. With --json, each line is an envelope. The command casts the votes that are
/// due, and never judges a proposal. If the remote is unreachable or the disk is full, it says so
/// once and tries again. SIGINT (Ctrl-C), SIGTERM and SIGHUP end it with exit status 0, also in the
/// background of a script. Under nohup, SIGHUP does not.
#[derive(Debug, clap::Args)]
pub struct WatchArgs {
    /// The longest pause between two syncs, in seconds. After news, pauses are shorter.
    #[arg(long, value_name = "S", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=86_400))]
    interval: u64,
    /// Move protected refs to the decided commits. Needs no member, and goes on after a refusal.
    #[arg(long)]
    land: bool,
    /// Sync once, print what is new, and exit.
    #[arg(long)]
    once: bool,
    /// Run the commands that the charter names for checks, in turns with the other members, and
    /// report them. Without quorum.runner or --confine, only on changes that a quorum has approved.
    #[arg(long)]
    checks: bool,
    /// Confine these commands, as in `git quorum check`. Unapproved changes run only if the kernel
    /// blocks socket files too (Linux 7.1).
    #[arg(long, requires = "checks")]
    confine: bool,
    /// A variable for these commands, as in `git quorum check`. Repeat for each.
    #[arg(long = "env", value_name = "NAME[=VALUE]", requires = "checks")]
    environment: Vec<OsString>,
    /// How many seconds each of them may run.
    #[arg(long, value_name = "SECONDS", default_value_t = TIMEOUT, requires = "checks")]
    check_timeout: u64,
    #[command(flatten)]
    write: WriteArgs,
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
struct WatchedEvent {
    #[serde(flatten)]
    event: Event,
    /// The pull request of the proposal. Absent if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    request: Option<RequestView>,
}

pub const DATA: Data = Data::either::<WatchedEvent, Watched>();

pub fn run(args: WatchArgs) -> CommandResult {
    let context = shell::context();
    let request = Watch {
        interval: Duration::from_secs(args.interval),
        land: args.land,
        once: args.once,
    };
    if !args.once && interrupt::expect_end() {
        let text = "SIGHUP does not end this command, because it was started so. SIGTERM ends it.";
        note_if_possible(text.to_owned());
    }
    let repo = shell::open_repo()?;
    let options = WriteOptions::from(args.write);
    let confinement = confining::if_asked(args.confine, &repo, options.key.as_deref())?;
    let checker = args.checks.then(|| {
        let checker = Checker::new(check_options(&args.environment, args.check_timeout))
            .confined(confinement);
        if args.environment.is_empty() {
            checker
        } else {
            checker.only_approved()
        }
    });
    let answer = watch_with_requests(&repo, &context, &options, request, checker, print_news)?;
    let text = |it: &Watched| if it.events == 0 { "nothing new" } else { "" };
    reply(answer, text, never)
}

/// Prints an event or a note. Breaks when nobody reads any more.
fn print_news(news: News, requests: &Requests) -> ControlFlow<()> {
    // A signal also makes git fail. Exit before that failure is printed as an event.
    interrupt::end_if_asked();
    goes_on(match news {
        News::Note(found) => note(notes::describe(&found)),
        News::Event(event) => {
            let request = event.change_id.and_then(|id| requests.get(&id)).cloned();
            let text = event_text(&event, request.as_ref());
            match Reply::new(&WatchedEvent { event, request }, text) {
                Ok(reply) => print_one("watch", &reply, shell::is_json()),
                Err(_) => Ok(()),
            }
        }
    })
}
