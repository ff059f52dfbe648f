//! Shows a person's new tasks on her desktop, with the system's own command.

use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use git_quorum_repository::quote;
use git_quorum_repository::repo::{Ending, IsolatedCommand, Repo};

use crate::changes::agenda::task::Task;
use crate::excerpt::start_of;
use crate::host::{Host, find_program};
use crate::runtime::inbox::identify;
use crate::session::memo::Memo;
use crate::session::speaker::people_here;
use crate::{Result, Session};

/// The setting with which a user turns the notifications off.
const NOTIFICATIONS_KEY: &str = "quorum.desktopNotifications";

/// How many tasks a notification names.
const TASKS_NAMED: usize = 4;

/// The longest line about a task, in characters.
const LINE_CHARS: usize = 160;

/// How long the system's command may take.
const TIME_LIMIT: Duration = Duration::from_secs(10);

/// AppleScript gets the texts as arguments, so that they stay texts.
const APPLE_SCRIPT: &str =
    "on run words\ndisplay notification (item 2 of words) with title (item 1 of words)\nend run";

/// The command that shows notifications.
pub(super) struct Desktop<'a> {
    program: std::path::PathBuf,
    host: &'a Host,
}

impl<'a> Desktop<'a> {
    /// Returns `None` on a machine without a desktop, and if the user wants no notifications.
    pub(super) fn find(repo: &Repo, host: &'a Host) -> Result<Option<Self>> {
        let name = if cfg!(target_os = "macos") {
            "osascript"
        } else if has_session_bus(host) {
            "notify-send"
        } else {
            return Ok(None);
        };
        let repo = repo.with_latest_settings();
        if repo.config(NOTIFICATIONS_KEY)?.is_some() && !repo.is_on(NOTIFICATIONS_KEY)? {
            return Ok(None);
        }
        let program = find_program(name, Path::new("/"), host).ok();
        Ok(program.map(|program| Self { program, host }))
    }

    /// Shows one notification, and remembers its tasks. After a failure they stay new, because she may
    /// not have logged in yet.
    pub(super) fn show(&self, repo: &Repo, tasks: &[NewTask]) {
        let mut top = repo.git_dir();
        if top.ends_with(".git") {
            top = top.parent().unwrap_or(top);
        }
        let project = quote::path(top.file_name().unwrap_or_default());
        let title = match tasks.len() {
            1 => format!("Your turn in {project}"),
            count => format!("{count} turns of yours in {project}"),
        };
        let mut lines = Vec::from_iter(
            tasks
                .iter()
                .take(TASKS_NAMED)
                .map(|task| task.line.as_str()),
        );
        lines.push("To read: git quorum review");
        let body = lines.join("\n");
        let arguments = if cfg!(target_os = "macos") {
            ["-e", APPLE_SCRIPT, &title, &body].map(Into::into)
        } else {
            ["--app-name=git-quorum", "--", &title, &as_plain_text(&body)].map(Into::into)
        };
        let request = IsolatedCommand {
            command: [&[self.program.clone().into()], &arguments[..]].concat(),
            environment: self.host.environment.clone(),
            time_limit: TIME_LIMIT,
            scratch: self.host.options.scratch.clone(),
        };
        let ran = request.filter(Path::new("/"), None, LINE_CHARS, &AtomicBool::new(false));
        if ran.is_ok_and(|ran| ran.ending == Ending::Status(0)) {
            notified(repo).add(tasks.iter().map(|task| task.key.clone()));
        }
    }
}

/// Without a bus, `notify-send` would try to start one.
fn has_session_bus(host: &Host) -> bool {
    let directory = host.variable("XDG_RUNTIME_DIR").map(Path::new);
    host.is_set("DBUS_SESSION_BUS_ADDRESS") || directory.is_some_and(|run| run.join("bus").exists())
}

/// `notify-send` expands backslashes in a body, and the desktop then reads markup.
fn as_plain_text(body: &str) -> String {
    maud::html! { (body) }.into_string().replace('\\', "\\\\")
}

/// A task of which no notification has told yet.
pub(super) struct NewTask {
    key: String,
    line: String,
}

/// Returns the new tasks of the people who work in a clone.
pub(super) fn new_tasks(session: &Session) -> Result<Vec<NewTask>> {
    let known = notified(&session.repo).lines();
    let mut tasks = Vec::new();
    for person in people_here(session)? {
        for task in session
            .agenda(&person, &session.open_without_rivals()?)?
            .tasks
            .shown
        {
            if let Some(digest) = identify(session, &person, &task)
                && !known.contains(&digest.to_string())
            {
                tasks.push(NewTask {
                    key: digest.to_string(),
                    line: line_about(&task),
                });
            }
        }
    }
    Ok(tasks)
}

fn line_about(task: &Task) -> String {
    let mut line = format!("{}: {}", task.kind.label(), task.title);
    if !task.reason.is_empty() {
        line += &format!(" ({})", task.reason);
    }
    quote::line(&start_of(&line, LINE_CHARS))
}

fn notified(repo: &Repo) -> Memo<'_> {
    Memo::named("tasks-notified", repo)
}
