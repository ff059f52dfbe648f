//! `git quorum watch`: does what `git quorum sync` does, again and again, and prints a line for
//! each thing that happens. `git quorum team watch` runs the same code with other defaults.

mod background;
mod caretaker;
mod confirmed;
mod courier;
mod event;
mod first_run;
mod joining;
mod journal;
mod options;
mod shared_events;
mod subject;
mod supervisor;

use git_quorum_repository::interrupt;
use git_quorum_repository::repo::Repo;
use git_quorum_team::background::WatchCommand;
use git_quorum_team::changes::standing::reader::LANDING_ACCOUNT_KEY;
use git_quorum_team::host::Host;
use git_quorum_team::runtime::jobs::ci::{CI_EXPOSURE, token_file};
use git_quorum_team::runtime::jobs::{Confine, Protection};
use git_quorum_team::runtime::shared_polls::SharedPolls;
use git_quorum_team::runtime::watch::WatchedEvent;
use git_quorum_team::session::settings_record::{TOKEN_FILE_KEY, apart_from_authors};
use git_quorum_team::session::test_settings::UNCONFINED_TESTS;
use git_quorum_team::session::watch_report::record_end;
use git_quorum_team::{Code, Note, Result, Session};

use crate::cli::output::note_if_possible;
use crate::cli::panel::ModelThread;
use crate::cli::run_options::host;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, Reply, notes, shell};
pub(super) use background::Summary;
pub(in crate::cli) use background::wait_for_clone;
pub(super) use confirmed::earlier_options;
pub(super) use event::{TaskEvent, TeamEvent, WaitingEvent, WithdrawnEvent};
pub(super) use options::WatchOptions;
use subject::{bookmark_name, describe};
use supervisor::Supervisor;

/// Sync and vote in a loop, and print what happens.
///
/// One line for each proposal, review, comment, question, withdrawal, decision and landing, and for
/// your superseded work. It goes on where it has stopped the last time.
/// With --json, each line is an envelope. The command casts the votes that are
/// due, and never judges a proposal. If the remote is unreachable or the disk is full, it says so
/// once and tries again. SIGINT (Ctrl-C), SIGTERM and SIGHUP end it with exit status 0, also in the
/// background of a script. Under nohup, SIGHUP does not.
///
/// It works in this directory only, and needs no member. `git quorum team watch` has the same options,
/// but works for all members of the clone, and tests and lands by default.
#[derive(Debug, clap::Args)]
#[command(
    group = clap::ArgGroup::new("for_checks").multiple(true).requires("checks").args(["confine", "unconfined", "environment", "check_timeout"]),
    mut_arg("members", |it| it
        .action(clap::ArgAction::Set)
        .env("GIT_QUORUM_MEMBER")
        .help("The member to write as [default: quorum.member of this clone]")),
)]
pub(crate) struct WatchArgs {
    #[command(flatten)]
    pub(super) options: WatchOptions,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum watch",
        "Vote as soon as votes are due, and see what happens.",
    ),
    (
        "git quorum watch --land --json",
        "The same for a program, and land what is decided.",
    ),
    (
        "git quorum watch --land --genesis ID --background",
        "Be the landing account on a hosted forge, also after a reboot.",
    ),
    (
        "git quorum watch --once",
        "What is new since the last watch.",
    ),
];

pub(crate) const DATA: Data =
    Data::any_of::<WatchedEvent, Summary, TaskEvent, WithdrawnEvent, WaitingEvent>();

pub(crate) fn run(args: WatchArgs) -> CommandResult {
    run_as(WatchCommand::Watch, args.options)
}

pub(super) fn run_as(command: WatchCommand, options: WatchOptions) -> CommandResult {
    if !options.once && !options.background {
        expect_signal();
    }
    let repo = shell::open_repo()?;
    if !options.detached {
        return watch(command, options, &repo);
    }
    interrupt::leave_session();
    let result = watch(command, options, &repo);
    // After a signal, the failure is only that of interrupted work.
    interrupt::end_if_asked();
    // If the lock of the clone's watcher is taken, another process still is that watcher.
    if let Err(failure) = &result
        && failure.code != Code::Locked.as_str()
    {
        let why = format!(
            "{} To start it again: {command} --background",
            failure.message
        );
        record_end(&repo, &why);
    }
    result
}

/// Does what `team watch --background` does, without a trial of the tests. Returns the notes.
pub(in crate::cli) fn start_team_watcher(repo: &Repo) -> std::result::Result<Vec<Note>, Failure> {
    let command = WatchCommand::TeamWatch;
    let options = WatchOptions::usual();
    let subjects = joining::join_and_find(command, &options, repo)?;
    Ok(background::hand_over(command, &options, repo, &subjects, None)?.notes)
}

fn watch(command: WatchCommand, mut options: WatchOptions, repo: &Repo) -> CommandResult {
    options.key = options.key.as_deref().map(shell::absolute).transpose()?;
    options.notify_command()?;
    for command in options.resume_commands()? {
        // In the background, a missing program must not stop the votes.
        if !options.detached {
            command.check(&host(false)?)?;
        }
    }
    if options.detached && !options.environment.is_empty() {
        // The arguments have only the names of the variables.
        options.environment = background::remembered(repo)?.environment;
    }
    let subjects = joining::join_and_find(command, &options, repo)?;
    if !subjects.iter().all(|it| it.is_in(repo)) {
        options.key = None;
    }
    if options.no_land {
        for subject in &subjects {
            subject
                .open(repo)?
                .set_config(LANDING_ACCOUNT_KEY, "true")?;
        }
    }
    let shell = if options.detached {
        background::recorded_shell(repo)?
    } else {
        host(false)?
    };
    // A member whose directory is gone must not stop the others. Her own watcher reports that.
    for tree in subjects
        .iter()
        .filter_map(|subject| subject.open(repo).ok())
    {
        options.read.record(&tree)?;
        if options.confine.choice() == Confine::Always {
            options.keep_confining(&shell, &tree)?;
        }
    }
    let unconfirmed = confirmed::apply_record(command, &mut options, repo, &subjects)?;
    let repo = &apart_from_authors(repo.clone())?;
    let notifier = options.notifier(repo)?;
    let is_team = command == WatchCommand::TeamWatch;
    let mut exposure = None;
    if (is_team || (options.checks && options.background)) && !shell::is_json() {
        exposure = exposure_of_tests(&options, &shell, repo)?;
    }
    if !options.once && !options.detached && !options.no_trial {
        first_run::try_checks(&options, &shell, repo, &subjects);
    }
    if options.background {
        let started = background::start(command, &options, repo, &subjects, exposure)?;
        return Ok(started.with_notes(Vec::from_iter(unconfirmed.iter().map(notes::describe))));
    }
    for note in &unconfirmed {
        note_if_possible(notes::describe(note));
    }
    if let Some(exposure) = exposure {
        note_if_possible(exposure);
    }
    let _claim = if options.detached {
        Some(background::claim(repo)?)
    } else {
        None
    };
    if is_team && !options.once && !options.detached && !shell::is_json() {
        note_if_possible(format!(
            "{} until you press Ctrl-C. This approves nothing: `git quorum next` lists what to review.",
            describe(&subjects)
        ));
    }
    let _models = if options.once {
        None
    } else {
        let mut of_agents = host(false)?;
        // She has given these to the tests, and not to her agents or her models.
        of_agents
            .environment
            .retain(|(name, _)| !options.environment.contains(name));
        courier::start(&options, repo, of_agents.clone())?;
        Some(ModelThread::start(repo, of_agents))
    };
    let supervisor = Supervisor {
        options: &options,
        shell: &shell,
        polls: SharedPolls::default(),
        bookmark: bookmark_name(&subjects, &options, repo),
    };
    let watched = supervisor.run(repo, subjects, notifier)?;
    let text = if watched.events == 0 {
        "nothing new"
    } else {
        ""
    };
    Reply::new(&watched, text)
}

/// Says what tests can reach, or why none will run. `None` if the charter has no check.
fn exposure_of_tests(options: &WatchOptions, host: &Host, repo: &Repo) -> Result<Option<String>> {
    let session = Session::open(repo.clone(), &shell::context())?;
    let (_, charter) = session.charter()?;
    if charter.rules().checks.is_empty() {
        return Ok(None);
    }
    if !charter.has_local_checks() {
        return Ok(Some(match token_file(repo) {
            Ok(_) => CI_EXPOSURE.to_owned(),
            Err(error) => format!(
                "{} To name one: git config {TOKEN_FILE_KEY} FILE",
                error.message
            ),
        }));
    }
    Ok(Some(
        match options.launcher(host, repo)?.protector.protection(repo)? {
            Protection::Unavailable(_) if !charter.approval_of_changes().is_quorum() => {
                UNCONFINED_TESTS.to_owned()
            }
            protection => protection.describe(),
        },
    ))
}

/// Makes a signal the usual end of the command.
fn expect_signal() {
    let ignores_hangup = interrupt::expect_end();
    if ignores_hangup {
        let text = "SIGHUP does not end this command, because it was started so. SIGTERM ends it.";
        note_if_possible(text.to_owned());
    }
}
