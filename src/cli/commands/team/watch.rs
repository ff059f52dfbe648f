//! `git quorum team watch`: runs `watch` for every member of a team, each in a thread.

use std::path::PathBuf;

use super::background::{self, Summary};
use super::supervisor::{Supervisor, TeamEvent};
use crate::charter::MemberName;
use crate::cli::commands::install::this_program;
use crate::cli::commands::watch::{LoopArgs, summary};
use crate::cli::output::note_if_possible;
use crate::cli::run_options::host;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, Reply, environment, notes, shell};
use crate::client::charter::workflow::parse_names;
use crate::client::runtime::shared_polls::SharedPolls;
use crate::client::setup::join::Join;
use crate::client::setup::team::{enrol, member_directories};
use crate::client::{Code, Note, Session, WriteOptions};
use crate::interrupt;
use crate::repo::Repo;
use crate::reviewer::settings::Words;
use crate::service::daemon::{BackgroundWatcher, WatcherOptions};
use crate::service::panel::Notifier;
use crate::wording::with_and;

/// Vote, run the checks and land changes for the members whose keys this clone has.
///
/// This runs `git quorum watch --land --checks` for the member of this clone, for those of its
/// worktrees, and in each directory that `git quorum team new` made. It prints each event only
/// once, even if several members see it. It never approves a change: the members do that
/// themselves.
///
/// After `git quorum join --as NAME --request`, it first joins with that key, and installs the hooks.
/// In a new clone, it finds the key that you have made for this team.
///
/// It reports a failure once, and tries again with growing pauses. It follows a member's new key and a
/// moved worktree. It exits with an error when it has no member left, or needs a newer program. Ctrl-C
/// ends it with exit status 0.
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
    /// Run in the background, and start again after a reboot. Given alone, it reuses your earlier
    /// options. `git quorum stop` ends it.
    #[arg(long, conflicts_with = "once")]
    background: bool,
    /// Be the watcher that --background has started.
    #[arg(long, hide = true, conflicts_with_all = ["background", "once"])]
    detached: bool,
    /// A command that gets each event as JSON on standard input.
    #[arg(long, value_name = "COMMAND")]
    notify: Option<String>,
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
    /// Returns the options that a watcher in the background needs. It has joined by then.
    fn for_background(&self) -> WatcherOptions {
        let mut options = self.each.for_background();
        let arguments = &mut options.arguments;
        arguments.extend(self.members.iter().map(|it| format!("--as={it}")));
        arguments.extend(self.key.iter().map(|it| format!("--key={}", it.display())));
        arguments.extend(self.notify.iter().map(|it| format!("--notify={it}")));
        arguments.extend(self.remote.iter().map(|it| format!("--remote={it}")));
        if self.local {
            arguments.push("--local".to_owned());
        }
        options
    }

    /// Starts the thread for `--notify`. The command runs at the top of the working tree.
    fn notifier(&self, repo: &Repo) -> Result<Option<Notifier>, Failure> {
        let Some(line) = &self.notify else {
            return Ok(None);
        };
        let words: Words = line.parse().map_err(|why| {
            Failure::of_code(Code::Usage, format!("--notify: {why}.")).hint("correct the command")
        })?;
        let directory = repo.work_dir().to_owned();
        Ok(Some(Notifier::start(&words, directory, &host(false)?)?))
    }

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
        "git quorum team watch --background --notify ~/bin/tell-me",
        "Keep it running across reboots, and hear of each proposal.",
    ),
    (
        "git quorum team watch --confine --check-timeout 600",
        "Keep the checks away from the keys, and give each ten minutes.",
    ),
];

pub const DATA: Data = Data::either::<TeamEvent, Summary>();

pub fn run(mut args: TeamWatchArgs) -> CommandResult {
    let repo = shell::open_repo()?;
    let context = shell::context();
    let named = parse_names(&args.members)?;
    args.key = args.key.as_deref().map(shell::absolute).transpose()?;
    if !args.background {
        args.each.expect_signal();
    }
    if args.detached {
        interrupt::leave_session();
    }
    let notifier = args.notifier(&repo)?;
    join_team(&repo, &named, &args)?;
    let session = Session::open(repo.clone(), &context)?;
    let directories = member_directories(&session, &named)?;
    if !directories.iter().all(|it| it.is_tree_of(&repo)) {
        args.key = None;
    }
    let mut exposure = None;
    if !session.charter()?.1.rules().checks.is_empty() && !shell::is_json() {
        let checker = args.each.checker(&repo, args.key.as_deref())?;
        exposure = Some(checker.exposure(&repo)?);
    }
    if args.background {
        let options = args.write_options(None);
        return background::start(
            &session,
            &directories,
            &options,
            args.for_background(),
            exposure,
        );
    }
    if let Some(exposure) = exposure {
        note_if_possible(exposure);
    }
    drop(session);
    let _claim = if args.detached {
        Some(BackgroundWatcher::of(&repo, &environment::home()?, &host(false)?).claim()?)
    } else {
        None
    };
    let members = Vec::from_iter(directories.iter().map(|it| it.member.clone()));
    if !args.each.once && !args.detached && !shell::is_json() {
        note_if_possible(format!(
            "Watching for {} until you press Ctrl-C. This approves nothing: `git quorum next` lists what to review.",
            with_and(&members)
        ));
    }
    let supervisor = Supervisor {
        each: &args.each,
        options: args.write_options(None),
        polls: SharedPolls::default(),
    };
    let watched = supervisor.run(&repo, directories, notifier)?;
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
