//! `git quorum watch`: does what `git quorum sync` does, again and again, and prints a line for
//! each thing that happens.

use std::ffi::OsString;
use std::io::ErrorKind::{QuotaExceeded, StorageFull};
use std::ops::ControlFlow;
use std::time::Duration;

use crate::cli::output::{Printer, note, print_one};
use crate::cli::reply::{never, reply};
use crate::cli::running::{TIMEOUT, check_options};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Reply, notes};
use crate::client::runtime::jobs::Checker;
use crate::client::runtime::watch::{Event, EventKind, News, Watch, Watched, watch_and_check};
use crate::{interrupt, quote};

/// Exchange entries and vote again and again, and print what happens.
///
/// One line for each proposal, review, comment, question, decision and landing, and for your work
/// that lost. With --json, each line is an envelope. The command casts the votes that are due, and
/// never judges a proposal. If the remote is away or the disk is full, it says so once and tries
/// again. SIGINT (Ctrl-C), SIGTERM and SIGHUP end it with exit status 0, also in the background of a
/// script. Under nohup, SIGHUP does not.
#[derive(Debug, clap::Args)]
pub struct WatchArgs {
    /// The longest pause between two exchanges, in seconds. After news, pauses are shorter.
    #[arg(long, value_name = "S", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=86_400))]
    interval: u64,
    /// Move protected refs to their decisions. Needs no member, and goes on after a refusal.
    #[arg(long)]
    land: bool,
    /// Exchange once, print what is new, and end.
    #[arg(long)]
    once: bool,
    /// Run the commands that the charter names for checks, in turns with the other members, and
    /// report them. Without quorum.runner, only on changes that a quorum has approved.
    #[arg(long)]
    checks: bool,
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
        "What is new since the last exchange.",
    ),
];

pub const DATA: Data = Data::either::<Event, Watched>();

pub fn run(args: WatchArgs) -> CommandResult {
    let context = shell::context();
    let request = Watch {
        interval: Duration::from_secs(args.interval),
        land: args.land,
        once: args.once,
    };
    if !args.once && interrupt::expect_end() {
        let text = "SIGHUP does not end this command, because it was started so. SIGTERM ends it.";
        let _ = note(text.to_owned());
    }
    let repo = shell::open_repo()?;
    let checker = args.checks.then(|| {
        let checker = Checker::new(check_options(&args.environment, args.check_timeout));
        if args.environment.is_empty() {
            checker
        } else {
            checker.only_approved()
        }
    });
    let answer = watch_and_check(
        &repo,
        &context,
        &args.write.into(),
        request,
        checker,
        print_news,
    )?;
    reply(answer, watched_text, never)
}

/// Prints an event or a note. Breaks when nobody reads any more.
fn print_news(news: News) -> ControlFlow<()> {
    // A signal also makes git fail. Exit before that failure is printed as an event.
    interrupt::end_if_asked();
    let as_json = shell::printer() == Printer::Silent;
    let printed = match news {
        News::Note(found) => note(notes::describe(&found)),
        News::Event(event) => match Reply::new(&event, event_text(&event)) {
            Ok(reply) => print_one("watch", &reply, as_json),
            Err(_) => Ok(()),
        },
    };
    match printed {
        // A log on a full disk loses a line. The member must go on voting.
        Err(error) if !matches!(error.kind(), StorageFull | QuotaExceeded) => {
            ControlFlow::Break(())
        }
        _ => ControlFlow::Continue(()),
    }
}

fn event_text(event: &Event) -> String {
    let id = event.change_id.map_or(String::new(), |id| id.short());
    let title = format!("{id} \"{}\"", event.title);
    let by = match &event.member {
        Some(member) => format!(" by {member}"),
        None => String::new(),
    };
    let reason = &event.reason;
    match event.kind {
        EventKind::Proposed if !reason.is_empty() => format!("{reason}{by}: {title}"),
        EventKind::Proposed => format!("proposed{by}: {title}"),
        EventKind::Approved => format!("approved{by}: {title}"),
        EventKind::Checking => format!("checking {title}: {}", quote::continued(reason)),
        EventKind::Checked => format!("checked {title}: {}", quote::continued(reason)),
        EventKind::Unchecked => format!("could not check {title}: {}", quote::continued(reason)),
        EventKind::Rejected if reason.is_empty() => format!("rejected{by}: {title}"),
        EventKind::Rejected => format!("rejected{by}: {title} ({})", quote::line(reason)),
        EventKind::Commented => format!("comment{by}: {title} ({})", quote::line(reason)),
        EventKind::Asked => format!("asked{by}: {title}"),
        EventKind::Decided => format!("decided: {title}"),
        EventKind::Landed => format!("landed: {title}"),
        EventKind::Contained => format!("contained in its ref already: {title}"),
        EventKind::Lost => {
            let what = event
                .obstacle
                .clone()
                .unwrap_or_else(|| format!("is {reason}"));
            format!("your proposal {what}: {title}; `git quorum next` says more")
        }
        EventKind::Failing => format!(
            "your proposal fails a check: {title} ({}); `git quorum next` says more",
            quote::line(reason)
        ),
        EventKind::Failed => format!("failed, and is tried again: {}", quote::continued(reason)),
        EventKind::Recovered => "works again".to_owned(),
    }
}

fn watched_text(watched: &Watched) -> Text {
    match watched.events {
        0 => Text::from("nothing new"),
        _ => Text::default(),
    }
}
