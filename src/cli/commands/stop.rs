//! `git quorum stop`: ends the service, or undoes `start`.

use std::path::{Path, PathBuf};

use crate::background::{BackgroundWatcher, Stopped, WatchCommand};
use crate::cli::person::at_site;
use crate::cli::reply::{never, reply};
use crate::cli::run_options::host;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, environment, shell};
use crate::client::session::watch_report::forget_end;
use crate::client::{Answer, Result, pinned_ledger};
use crate::quote;
use crate::repo::Repo;
use crate::service::daemon::Service;
use crate::service::state::home::Home;
use crate::start::{export, remove, stop};
use crate::wording::with_and;

/// End the watcher or the service, or undo `start`
///
/// In a clone with a watcher in the background, it ends only that watcher.
///
/// Otherwise it ends the service, which runs the panels of all your repositories. While the service
/// is down, nothing lands there. `git quorum start` in any of them starts it again.
#[derive(Debug, clap::Args)]
pub struct StopArgs {
    /// Remove this repository's hooks, remote and panel, and keep its ledger. Asks the owner.
    #[arg(long, group = "as_owner")]
    remove: bool,
    /// Write this repository's panel to a file, for `git quorum start --import` on another machine.
    /// Asks the owner.
    #[arg(long, value_name = "FILE", group = "as_owner")]
    export: Option<PathBuf>,
    /// Prove with this key that you are the owner, so that the command asks nothing. For scripts
    /// and tests.
    #[arg(long, value_name = "FILE", requires = "as_owner")]
    owner_key: Option<PathBuf>,
}

pub const EXAMPLES: Examples = &[
    ("git quorum stop", "End the service until the next `start`."),
    (
        "git quorum stop --remove",
        "Stop using git-quorum in this repository.",
    ),
    (
        "git quorum stop --export ~/app.panel",
        "Begin to move the panel to a server.",
    ),
];

pub const DATA: Data = Data::of::<Stopped>();

pub fn run(args: StopArgs) -> CommandResult {
    if args.remove {
        return at_site(args.owner_key.as_deref(), |site| {
            reply(remove(site)?, removed, never)
        });
    }
    if let Some(file) = &args.export {
        let file = shell::absolute(file)?;
        return at_site(args.owner_key.as_deref(), |site| {
            reply(export(site, &file)?, |_: &Stopped| exported(&file), never)
        });
    }
    let service = Service {
        home: &environment::home()?,
        host: &host(false)?,
    };
    // Outside of a repository, the command is about the service.
    if let Ok(repo) = shell::open_repo() {
        let watcher = BackgroundWatcher::last_of(&repo, service.home, service.host);
        if watcher.runs() || (watcher.is_known() && !has_own_panel(&repo, service.home)?) {
            let view = Stopped {
                ended: watcher.stop()?,
                ..Stopped::default()
            };
            forget_end(&repo);
            // With damaged options, either command says what to do.
            let command = watcher.remembered_options().unwrap_or_default().command;
            return reply(Answer::yes(view), |it| watcher_stopped(it, command), never);
        }
    }
    reply(stop(&service)?, stopped, never)
}

/// A clone that has left its team may have a panel now.
fn has_own_panel(repo: &Repo, home: &Home) -> Result<bool> {
    Ok(pinned_ledger(repo)?.is_some_and(|it| home.panel(it).0.exists()))
}

fn watcher_stopped(view: &Stopped, command: WatchCommand) -> String {
    let state = if view.ended {
        "has ended"
    } else {
        "was not running"
    };
    format!(
        "The watcher of this clone {state}. To start it with the same options: {command} --background"
    )
}

fn stopped(view: &Stopped) -> String {
    let mut text = String::from(if view.ended {
        "The service has ended."
    } else {
        "The service was not running."
    });
    if !view.panels.is_empty() {
        text += &format!(" Nothing lands in {} until: git quorum start", names(view));
    }
    text
}

fn exported(file: &Path) -> String {
    let name = quote::shell_path(Path::new(file.file_name().unwrap_or_default()));
    [
        format!(
            "The panel is in {}, and signs nothing here any more. The file holds its keys, so keep \
             it secret.",
            quote::path(file)
        ),
        format!(
            "Copy it to the new machine, and run in a clone there: git quorum start --import ~/{name}"
        ),
        "This clone works through the forge, where the panel will publish its ledger.".to_owned(),
        "To keep the panel here after all: git quorum start --cancel-export".to_owned(),
    ]
    .join("\n")
}

fn removed(view: &Stopped) -> String {
    let mut lines = vec!["The panel is removed. This clone keeps the ledger.".to_owned()];
    if let Some(directory) = &view.kept {
        let panel = quote::path(directory);
        lines.push(format!(
            "Keys, logins and another copy of the ledger stay in {panel}"
        ));
        if let Ok(copies) = directory.with_file_name("../copies").canonicalize() {
            lines.push(format!(
                "Copies of your scripts and API keys stay in {}",
                quote::path(copies)
            ));
        }
    }
    if !view.edited.is_empty() {
        let files = with_and(&view.edited);
        lines.push(format!(
            "What `start` had committed is removed from {files}. Commit that."
        ));
    }
    if view.ended {
        lines.push("The service has ended.".to_owned());
    } else if !view.panels.is_empty() {
        lines.push(format!("The service still has {}.", names(view)));
    }
    lines.join("\n")
}

fn names(view: &Stopped) -> String {
    with_and(view.panels.iter().map(|name| quote::line(name)))
}
