//! What `stop` does with panels.

use std::path::Path;

use git_quorum_panel::service::daemon::Service;
use git_quorum_panel::start;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::with_and;
use git_quorum_team::background::Stopped;
use git_quorum_team::{Result, pinned_ledger};

use super::home::home;
use super::person::at_site;
use crate::cli::reply::{never, reply};
use crate::cli::run_options::host;
use crate::cli::{CommandResult, shell};

/// Ends the service, which runs all panels of this user.
pub(crate) fn stop_service() -> CommandResult {
    let service = Service {
        home: &home()?,
        host: &host(false)?,
    };
    reply(start::stop(&service)?, stopped, never)
}

/// Undoes `start` in this clone.
pub(crate) fn remove(owner_key: Option<&Path>) -> CommandResult {
    at_site(owner_key, |site| {
        reply(start::remove(site)?, removed, never)
    })
}

/// Writes the panel of this clone to a file.
pub(crate) fn export(owner_key: Option<&Path>, file: &Path) -> CommandResult {
    let file = shell::absolute(file)?;
    at_site(owner_key, |site| {
        reply(
            start::export(site, &file)?,
            |_: &Stopped| exported(&file),
            never,
        )
    })
}

/// Returns whether this user has the directory of a panel for the clone's ledger, in use or not.
pub(crate) fn has_directory(repo: &Repo) -> Result<bool> {
    let home = home()?;
    Ok(pinned_ledger(repo)?.is_some_and(|it| home.panel(it).0.exists()))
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
