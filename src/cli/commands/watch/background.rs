//! `--background`: hands the watcher to a service manager, and says what runs. Also has the steps that
//! only the watcher in the background takes.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::signer::PassphraseSource;
use git_quorum_team::background::{
    BackgroundWatcher, Manager, WatchCommand, WatcherOptions, linger_command,
};
use git_quorum_team::detection::test_variables::test_variables;
use git_quorum_team::host::Host;
use git_quorum_team::runtime::watch::Watched;
use git_quorum_team::session::settings::configured_member;
use git_quorum_team::session::watch_report::forget_end;
use git_quorum_team::{Answer, Code, Exit, Identity, Note, Result, Session};
use schemars::JsonSchema;
use serde::Serialize;

use super::options::WatchOptions;
use super::subject::{Subject, describe};
use crate::cli::output::note_if_possible;
use crate::cli::reply::{never, reply};
use crate::cli::run_options::{host, host_with};
use crate::cli::{CommandResult, environment, shell};

/// How often a watcher looks for a clone that is missing.
const CLONE_POLL: Duration = Duration::from_secs(1);

/// What a watcher prints at its end.
#[derive(Serialize, JsonSchema)]
pub(in crate::cli::commands) struct Summary {
    #[serde(flatten)]
    watched: Watched,
    /// What keeps the watcher running. Absent without `--background`.
    #[serde(skip_serializing_if = "Option::is_none")]
    service: Option<Manager>,
}

/// `exposure` says what tests can reach under these `options`.
pub(super) fn start(
    command: WatchCommand,
    options: &WatchOptions,
    repo: &Repo,
    subjects: &[Subject],
    exposure: Option<String>,
) -> CommandResult {
    let started = hand_over(command, options, repo, subjects, exposure)?;
    let text = format!(
        "{} in the background, until you run `git quorum stop` here.\noutput: {}",
        describe(subjects),
        started.view.output
    );
    let answer = started.map(|it| Summary {
        watched: Watched { events: 0 },
        service: Some(it.manager),
    });
    reply(answer, |_| text, never)
}

/// A watcher that runs in the background.
pub(super) struct Started {
    manager: Manager,
    /// Where its output is.
    output: String,
}

pub(super) fn hand_over(
    command: WatchCommand,
    options: &WatchOptions,
    repo: &Repo,
    subjects: &[Subject],
    exposure: Option<String>,
) -> Result<Answer<Started>> {
    let session = Session::open(repo.clone(), &shell::context())?;
    for subject in subjects {
        check_key(&session, subject, options)?;
    }
    let host = host(false)?;
    let data = environment::data_directory()?;
    let last = BackgroundWatcher::last_of(repo, &data, &host);
    let mut watcher = BackgroundWatcher::of(repo, &data, &host);
    watcher.options = options.for_background(command);
    let is_given_alone = watcher.options.arguments.is_empty();
    let mut notes = Vec::new();
    match last.remembered_options() {
        Ok(earlier) if earlier.command != command && last.is_known() => {
            notes.push(Note::ToDo(format!(
                "A clone has one watcher in the background, so this one replaces `{}`.",
                earlier.command
            )));
        }
        earlier if is_given_alone => {
            watcher.options = WatcherOptions {
                command,
                ..earlier?
            };
        }
        _ => {}
    }
    watcher.options.test_variables = Some(variables_to_record(&host, repo)?);
    if is_given_alone && !watcher.options.arguments.is_empty() {
        notes.push(note_on_options(&watcher.options));
    } else {
        notes.extend(exposure.map(Note::ToDo));
    }
    let manager = watcher.start(&last, &mut notes)?;
    let linger = watcher
        .lacks_lingering(manager)
        .then(|| linger_command(&host));
    notes.extend(note_on_reboots(command, manager, linger));
    let output = watcher.output(manager);
    Ok(Answer::yes(Started { manager, output }).notes(notes))
}

/// Returns what tests get in this shell, without the values that are no text.
fn variables_to_record(host: &Host, repo: &Repo) -> Result<BTreeMap<String, String>> {
    let mut recorded = BTreeMap::new();
    for (name, value) in test_variables(host, repo)? {
        if let (Ok(name), Ok(value)) = (name.into_string(), value.into_string()) {
            recorded.insert(name, value);
        }
    }
    Ok(recorded)
}

/// Returns the options with which the clone's watcher in the background was last started.
pub(super) fn remembered(repo: &Repo) -> Result<WatchOptions> {
    let host = host(false)?;
    let watcher = BackgroundWatcher::last_of(repo, &environment::data_directory()?, &host);
    WatchOptions::of_arguments(&watcher.remembered_options()?.arguments)
}

/// Returns the shell that has started the watcher in the background, as far as tests see it.
pub(super) fn recorded_shell(repo: &Repo) -> Result<Host> {
    let own = host(false)?;
    let watcher = BackgroundWatcher::of(repo, &environment::data_directory()?, &own);
    // The unit has the usual variables, so a file that is damaged or has none stops nothing.
    match watcher.remembered_options().map(|it| it.test_variables) {
        Ok(Some(recorded)) => {
            let variables = recorded.into_iter().map(|it| (it.0.into(), it.1.into()));
            host_with(variables.collect(), false)
        }
        Ok(None) | Err(_) => Ok(own),
    }
}

/// Makes this process the clone's watcher in the background, until the file is dropped.
pub(super) fn claim(repo: &Repo) -> Result<File> {
    let file =
        BackgroundWatcher::of(repo, &environment::data_directory()?, &host(false)?).claim()?;
    forget_end(repo);
    restart_for_new_agent(repo.clone())?;
    Ok(file)
}

/// Lets this process fail once a new start would give it the ssh-agent that it lacks. Its service
/// manager then starts it again. A watcher can be ended at any moment.
fn restart_for_new_agent(repo: Repo) -> Result<()> {
    let data = environment::data_directory()?;
    let host = host(false)?;
    std::thread::spawn(move || {
        BackgroundWatcher::of(&repo, &data, &host).wait_for_new_agent(&repo);
        let text = "The service manager has another ssh-agent now, so the watcher starts again.";
        note_if_possible(text.to_owned());
        std::process::exit(Exit::Failed as i32);
    });
    Ok(())
}

/// Waits until a directory has a repository. At boot, its disk may come later than the unit.
pub(in crate::cli) fn wait_for_clone(directory: &Path) {
    let is_there = || Repo::is_working_tree(directory) || directory.join("HEAD").is_file();
    if !is_there() {
        note_if_possible(format!(
            "Waiting for the clone in {}.",
            quote::path(directory)
        ));
    }
    while !is_there() {
        std::thread::sleep(CLONE_POLL);
    }
}

/// Fails if the member's key would not sign in the background, where nobody types a passphrase.
fn check_key(session: &Session, subject: &Subject, options: &WatchOptions) -> Result<()> {
    let tree = subject.open(&session.repo)?;
    let write = subject.write_options(options);
    let is_observer = write.member.is_none() && configured_member(&tree)?.is_none();
    if is_observer && !subject.runs_checks(options) {
        return Ok(());
    }
    let mut context = shell::context();
    let file = environment::passphrase_file();
    context.passphrase =
        Arc::new(file.map_or_else(PassphraseSource::none, |it| PassphraseSource::file(&it)));
    let identity = Identity::resolve(&tree, &write)?;
    if identity.is_locked_approver(session, &context)? {
        return Ok(());
    }
    match identity.signer(session, &context) {
        Ok(_) => Ok(()),
        Err(error) if error.code == Code::Passphrase => {
            let hint = "in the background, load the key into an ssh-agent with `ssh-add FILE`, or \
                          let GIT_QUORUM_PASSPHRASE_FILE name a file with the passphrase";
            Err(error.hint(hint))
        }
        Err(error) => Err(subject.with_hint_for_here(error, &session.repo)),
    }
}

fn note_on_options(remembered: &WatcherOptions) -> Note {
    Note::ToDo(format!(
        "It has the options of the last time: {}",
        remembered.shown_arguments().join(" ")
    ))
}

/// Says when the watcher will not be running. `linger` is the command that changes that.
fn note_on_reboots(watch: WatchCommand, manager: Manager, linger: Option<String>) -> Option<Note> {
    Some(Note::ToDo(match (manager, linger) {
        (Manager::Detached, Some(command)) => format!(
            "The watcher will not survive a reboot, because systemd runs nothing for this user. Run \
             `{command}` as root, and then this command again."
        ),
        (Manager::Detached, None) => format!(
            "The watcher will not survive a reboot, because no service manager runs it. After one, \
             your next command in a terminal starts it again, and so does: {watch} --background"
        ),
        (_, Some(command)) => format!(
            "The watcher ends when you log out. To keep it, run this, as root if it is refused: \
             {command}"
        ),
        (_, None) => return None,
    }))
}
