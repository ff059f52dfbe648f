//! `git quorum stop`: ends the service, or undoes `start`.

use std::path::PathBuf;

use crate::cli::person::at_site;
use crate::cli::reply::{never, reply};
use crate::cli::run_options::host;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, environment};
use crate::quote;
use crate::service::daemon::Service;
use crate::service::start::{Stopped, remove, stop};
use crate::wording::with_and;

/// End the service, or undo `start` in this repository
///
/// The service runs the panels of all your repositories. While it is down, nothing lands.
/// `git quorum start` in any of them starts it again.
#[derive(Debug, clap::Args)]
pub struct StopArgs {
    /// Remove this repository's hooks, remote and panel, and keep its ledger. Asks the owner.
    #[arg(long)]
    remove: bool,
    /// Show the owner's key, and ask nothing. For scripts and tests.
    #[arg(long, value_name = "FILE", requires = "remove")]
    owner_key: Option<PathBuf>,
}

pub const EXAMPLES: Examples = &[
    ("git quorum stop", "End the service until the next `start`."),
    (
        "git quorum stop --remove",
        "Stop using git-quorum in this repository.",
    ),
];

pub const DATA: Data = Data::of::<Stopped>();

pub fn run(args: StopArgs) -> CommandResult {
    if args.remove {
        return at_site(args.owner_key.as_deref(), |site| {
            reply(remove(site)?, removed, never)
        });
    }
    let service = Service {
        home: &environment::home()?,
        host: &host(false)?,
    };
    reply(stop(&service)?, stopped, never)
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
