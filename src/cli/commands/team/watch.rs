//! `git quorum team watch`: runs `watch` for every member of a team, each in a thread.

use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;

use schemars::JsonSchema;
use serde::Serialize;

use crate::charter::MemberName;
use crate::cli::commands::install::this_program;
use crate::cli::commands::watch::{LoopArgs, WatchedEvent, summary};
use crate::cli::output::{note_if_possible, print_one};
use crate::cli::table::{Data, Examples};
use crate::cli::texts::event::goes_on;
use crate::cli::{CommandResult, Failure, Reply, hints, notes, shell};
use crate::client::charter::workflow::parse_names;
use crate::client::runtime::watch::{EventKind, News, Watched, watch_with_requests};
use crate::client::setup::join::Join;
use crate::client::setup::team::{MemberDirectory, enrol, member_directories};
use crate::client::{Code, Error, Note, Session, WriteOptions};
use crate::interrupt;
use crate::repo::Repo;
use crate::store::lazily_despite_damage;
use crate::wording::with_and;

/// Vote, run the checks and land changes for the members whose keys this clone has.
///
/// This runs `git quorum watch --land --checks` for the member of this clone, for those of its
/// worktrees, and in each directory that `git quorum team new` made. It prints what happens once. It
/// never approves a change: the members do that themselves.
///
/// After `git quorum join --as NAME --request`, it first joins with that key, and installs the hooks.
///
/// If one member cannot go on, the command says why, and continues for the others. Ctrl-C ends it
/// with exit status 0.
///
/// Git runs the hooks of each directory with your rights. If you have given the members' clones to
/// containers, run this command inside each container instead.
#[derive(Debug, clap::Args)]
pub struct TeamWatchArgs {
    /// The ledger id, as a member gave it to you. You need it only the first time.
    #[arg(long, value_name = "ID")]
    genesis: Option<String>,
    /// Watch only for this member. Repeat for each.
    #[arg(long = "as", value_name = "NAME")]
    members: Vec<String>,
    /// The key file of this clone's only member [default: the one that it has made or joined with].
    #[arg(long, value_name = "FILE", env = "GIT_QUORUM_KEY")]
    key: Option<PathBuf>,
    /// Has no effect, because a team always lands what is decided.
    #[arg(long = "land")]
    _land: bool,
    /// Has no effect, because a team always runs its checks.
    #[arg(long = "checks")]
    _checks: bool,
    #[command(flatten)]
    each: LoopArgs,
    /// The remote to sync with [default: quorum.remote, or origin, or the only one].
    #[arg(long, value_name = "NAME", conflicts_with = "local")]
    remote: Option<String>,
    /// Use no network: neither fetch nor push.
    #[arg(long)]
    local: bool,
}

impl TeamWatchArgs {
    fn write_options(&self, member: Option<&MemberName>) -> WriteOptions {
        WriteOptions {
            member: member.map(MemberName::to_string),
            key: self.key.clone(),
            agent: false,
            remote: self.remote.clone(),
            local: self.local,
        }
    }
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum team watch --genesis ID",
        "Join the team that has your key, and keep voting and testing.",
    ),
    (
        "git quorum team watch",
        "Keep this running while the agents work.",
    ),
    (
        "git quorum team watch --confine --check-timeout 600",
        "Keep the checks away from the keys, and give each ten minutes.",
    ),
];

/// Something that happened in a team.
#[derive(Debug, Serialize, JsonSchema)]
struct TeamEvent {
    #[serde(flatten)]
    seen: WatchedEvent,
    /// The member whose watch reports it.
    watcher: MemberName,
}

pub const DATA: Data = Data::either::<TeamEvent, Watched>();

/// What the thread of a member sends to the thread that prints.
enum Report {
    Event(Box<TeamEvent>),
    Note(Box<Note>),
    Stopped(MemberName, Box<Error>),
}

pub fn run(mut args: TeamWatchArgs) -> CommandResult {
    let repo = shell::open_repo()?;
    let context = shell::context();
    let named = parse_names(&args.members)?;
    args.key = args.key.as_deref().map(shell::absolute).transpose()?;
    args.each.expect_signal();
    join_team(&repo, &named, &args)?;
    let session = Session::open(repo.clone(), &context)?;
    let directories = member_directories(&session, &named)?;
    if !directories.iter().all(|it| it.is_tree_of(&repo)) {
        args.key = None;
    }
    if !session.charter()?.1.rules().checks.is_empty() && !shell::is_json() {
        note_if_possible(
            args.each
                .checker(&repo, args.key.as_deref())?
                .exposure(&repo)?,
        );
    }
    drop(session);
    let members = Vec::from_iter(directories.iter().map(|it| it.member.clone()));
    if !args.each.once && !shell::is_json() {
        note_if_possible(format!(
            "Watching for {} until you press Ctrl-C. This approves nothing: `git quorum next` lists what to review.",
            with_and(&members)
        ));
    }
    let (sender, reports) = channel();
    let watched = thread::scope(|scope| {
        for directory in &directories {
            let sender = sender.clone();
            scope.spawn(|| run_member(directory, &repo, &args, sender));
        }
        drop(sender);
        print_reports(reports, members, args.each.once)
    })?;
    Reply::new(&watched, summary(&watched))
}

/// Joins, if that is left to do. Waits while the members decide on this clone's key.
fn join_team(repo: &Repo, named: &[MemberName], args: &TeamWatchArgs) -> Result<(), Failure> {
    let context = shell::context();
    let request = Join {
        genesis: args.genesis.clone(),
        options: args.write_options(named.first()),
    };
    let mut noted = Vec::new();
    loop {
        let mut news = enrol(repo, &context, &request, &this_program()?)?;
        let found = member_directories(&Session::open(repo.clone(), &context)?, named);
        let awaited = found
            .err()
            .filter(|it| it.code == Code::NotDecided && !args.each.once);
        news.extend(
            awaited
                .iter()
                .map(|it| Note::ToDo(format!("{} Waiting for that.", it.message))),
        );
        for note in news.iter().filter(|it| !noted.contains(*it)) {
            note_if_possible(notes::describe(note));
        }
        if awaited.is_none() {
            return Ok(());
        }
        noted = news;
        context.clock.sleep(args.each.request(false).interval);
    }
}

/// Watches for one member, and reports a failure that stops it.
fn run_member(
    directory: &MemberDirectory,
    repo: &Repo,
    args: &TeamWatchArgs,
    sender: Sender<Report>,
) {
    if let Err(error) = lazily_despite_damage(|| watch_for(directory, repo, args, &sender)) {
        // This fails only if the command is ending anyway.
        let _ = sender.send(Report::Stopped(directory.member.clone(), Box::new(error)));
    }
}

fn watch_for(
    directory: &MemberDirectory,
    repo: &Repo,
    args: &TeamWatchArgs,
    sender: &Sender<Report>,
) -> Result<(), Error> {
    let tree = directory.open(repo)?;
    let options = args.write_options(Some(&directory.member));
    let checker = Some(args.each.checker(&tree, args.key.as_deref())?);
    let request = args.each.request(true);
    let context = shell::context();
    watch_with_requests(
        &tree,
        &context,
        &options,
        request,
        checker,
        |news, requests| {
            let report = match news {
                News::Note(note) => Report::Note(Box::new(note)),
                News::Event(event) => Report::Event(Box::new(TeamEvent {
                    seen: WatchedEvent::new(event, requests),
                    watcher: directory.member.clone(),
                })),
            };
            match sender.send(report) {
                Ok(()) => ControlFlow::Continue(()),
                Err(_) => ControlFlow::Break(()),
            }
        },
    )?;
    Ok(())
}

/// Prints reports until all threads have ended. Fails if one of them has failed.
fn print_reports(
    reports: Receiver<Report>,
    mut running: Vec<MemberName>,
    once: bool,
) -> Result<Watched, Failure> {
    let mut watched = Watched { events: 0 };
    let mut noted = Vec::new();
    let mut failure = None;
    // A signal also makes Git fail, and those failures are no news.
    for report in reports.iter().take_while(|_| interrupt::check().is_ok()) {
        match report {
            Report::Note(note) if noted.contains(&note) => {}
            Report::Note(note) => {
                note_if_possible(notes::describe(&note));
                noted.push(note);
            }
            Report::Event(event) => {
                let text = if !is_seen_by_all(event.seen.event.kind) {
                    format!("{}: {}", event.watcher, event.seen.text())
                } else if running.first() == Some(&event.watcher) {
                    event.seen.text()
                } else {
                    continue;
                };
                watched.events += 1;
                let printed = print_one("team", &Reply::new(&event, text)?, shell::is_json());
                if goes_on(printed).is_break() && !once {
                    interrupt::ask_to_end();
                }
            }
            Report::Stopped(member, error) => {
                running.retain(|it| *it != member);
                // The only member's failure is printed as that of the command.
                if !running.is_empty() || failure.is_some() {
                    note_if_possible(format!(
                        "Stopped watching for {member}. {}\n{}",
                        error.message,
                        hints::after(&error).text
                    ));
                }
                failure = Some(Failure::from(*error));
            }
        }
    }
    failure.map_or(Ok(watched), Err)
}

/// Returns whether every member reads such events from the ledger, so that one can speak for all.
fn is_seen_by_all(kind: EventKind) -> bool {
    matches!(
        kind,
        EventKind::Proposed
            | EventKind::Approved
            | EventKind::Rejected
            | EventKind::Commented
            | EventKind::Asked
            | EventKind::Decided
            | EventKind::Landed
            | EventKind::Contained
            | EventKind::NeedsPerson
    )
}
