//! `git quorum stop`: ends the service, or undoes `start`.

use std::path::PathBuf;

use git_quorum_team::Answer;
use git_quorum_team::background::{BackgroundWatcher, Stopped, WatchCommand};
use git_quorum_team::session::watch_report::forget_end;

use crate::cli::reply::{never, reply};
use crate::cli::run_options::host;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, environment, panel, shell};

/// End the watcher or the service, or undo `start`
///
/// In a clone with a watcher in the background, it ends only that watcher.
///
/// Otherwise it ends the service, which runs the panels of all your repositories. While the service
/// is down, nothing lands there. `git quorum start` in any of them starts it again.
#[derive(Debug, clap::Args)]
pub(crate) struct StopArgs {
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

pub(crate) const EXAMPLES: Examples = &[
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

pub(crate) const DATA: Data = Data::of::<Stopped>();

pub(crate) fn run(args: StopArgs) -> CommandResult {
    if args.remove {
        return panel::remove(args.owner_key.as_deref());
    }
    if let Some(file) = &args.export {
        return panel::export(args.owner_key.as_deref(), file);
    }
    let data = environment::data_directory()?;
    let host = host(false)?;
    // Outside of a repository, the command is about the service.
    if let Ok(repo) = shell::open_repo() {
        let watcher = BackgroundWatcher::last_of(&repo, &data, &host);
        // A clone that has left its team may have a panel now.
        if watcher.runs() || (watcher.is_known() && !panel::has_directory(&repo)?) {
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
    panel::stop_service()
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
