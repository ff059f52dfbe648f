//! `git quorum team watch --background`: hands the watcher to a service manager, and says what runs.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::Serialize;

use crate::cli::reply::{never, reply};
use crate::cli::run_options::host;
use crate::cli::{CommandResult, environment, shell};
use crate::client::runtime::watch::Watched;
use crate::client::setup::team::MemberDirectory;
use crate::client::{Answer, Code, Identity, Note, Result, Session, WriteOptions};
use crate::quote;
use crate::service::daemon::{BackgroundWatcher, Manager, WatcherOptions, linger_command};
use crate::signer::PassphraseSource;
use crate::wording::with_and;

/// What `team watch` prints at its end.
#[derive(Serialize, JsonSchema)]
pub(super) struct Summary {
    #[serde(flatten)]
    watched: Watched,
    /// What keeps the watcher running. Absent without `--background`.
    #[serde(skip_serializing_if = "Option::is_none")]
    service: Option<Manager>,
}

/// `exposure` says what tests can reach under the `given` options.
pub(super) fn start(
    session: &Session,
    directories: &[MemberDirectory],
    options: &WriteOptions,
    given: WatcherOptions,
    exposure: Option<String>,
) -> CommandResult {
    for directory in directories {
        check_key(session, directory, options)?;
    }
    let host = host(false)?;
    let home = environment::home()?;
    let last = BackgroundWatcher::last_of(&session.repo, &home, &host);
    let mut watcher = BackgroundWatcher::of(&session.repo, &home, &host);
    let mut reminder = None;
    if given.arguments.is_empty() {
        watcher.options = last.remembered_options()?;
        reminder = note_on_options(&watcher.options);
    } else {
        watcher.options = given;
    }
    let mut notes = Vec::from_iter(reminder.or(exposure.map(Note::ToDo)));
    let manager = watcher.start(&last, &mut notes)?;
    let linger = watcher
        .lacks_lingering(manager)
        .then(|| linger_command(&host));
    notes.extend(note_on_reboots(manager, linger));
    let output = watcher.output(manager);
    let text = format!(
        "Watching for {} in the background, until you run `git quorum stop` here.\noutput: {output}",
        with_and(directories.iter().map(|it| &it.member))
    );
    let summary = Summary {
        watched: Watched { events: 0 },
        service: Some(manager),
    };
    reply(Answer::yes(summary).notes(notes), |_| text, never)
}

/// Fails if the member's key would not sign in the background, where nobody types a passphrase.
fn check_key(session: &Session, directory: &MemberDirectory, options: &WriteOptions) -> Result<()> {
    let mut context = shell::context();
    let file = environment::passphrase_file();
    context.passphrase =
        Arc::new(file.map_or_else(PassphraseSource::none, |it| PassphraseSource::file(&it)));
    let own = WriteOptions {
        member: Some(directory.member.to_string()),
        ..options.clone()
    };
    let identity = Identity::resolve(&directory.open(&session.repo)?, &own)?;
    match identity.signer(session, &context) {
        Ok(_) => Ok(()),
        Err(error) if error.code == Code::Passphrase => {
            let remedy = "in the background, load the key into an ssh-agent with `ssh-add FILE`, or \
                          let GIT_QUORUM_PASSPHRASE_FILE name a file with the passphrase";
            Err(error.remedied(Some(remedy.to_owned())))
        }
        Err(error) => Err(directory.with_hint_for_here(error, &session.repo)),
    }
}

fn note_on_options(remembered: &WatcherOptions) -> Option<Note> {
    if remembered.arguments.is_empty() {
        return None;
    }
    let words = Vec::from_iter(remembered.arguments.iter().map(|it| quote::shell_word(it)));
    Some(Note::ToDo(format!(
        "It has the options of the last time: {}",
        words.join(" ")
    )))
}

/// Says when the watcher will not be running. `linger` is the command that changes that.
fn note_on_reboots(manager: Manager, linger: Option<String>) -> Option<Note> {
    Some(Note::ToDo(match (manager, linger) {
        (Manager::Detached, Some(command)) => format!(
            "The watcher will not survive a reboot, because systemd runs nothing for this user. Run \
             `{command}` as root, and then this command again."
        ),
        (Manager::Detached, None) => "The watcher will not survive a reboot, because no service \
            manager runs it. After one, run: git quorum team watch --background"
            .to_owned(),
        (_, Some(command)) => format!(
            "The watcher ends when you log out. To keep it, run this, as root if it is refused: \
             {command}"
        ),
        (_, None) => return None,
    }))
}
