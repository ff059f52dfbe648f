//! Which remote a clone syncs with.

use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::{REMOTE_KEY, Repo};

use crate::{Code, Error, Result};

/// The name that `start` gives to the remote of its panel.
pub const PANEL_REMOTE: &str = "quorum";

/// The remote to sync with: the one asked for, the setting `quorum.remote`, `origin`,
/// or the only one. `None` if the repository has no remote.
///
/// # Errors
/// When there are several remotes and none is chosen, or when the chosen one does not exist.
pub fn choose_remote(repo: &Repo, asked: Option<&str>) -> Result<Option<String>> {
    if let Some(name) = asked {
        return Ok(Some(name.to_owned()));
    }
    let names = repo.remotes()?;
    let setting = repo.config(REMOTE_KEY)?;
    if let Some(name) = usual_remote(repo)? {
        return Ok(Some(name));
    }
    let choose = match names.first() {
        Some(first) => choose_default(first),
        None => Hint::words("git remote add, or git config quorum.remote NAME"),
    };
    let message = match setting {
        Some(name) => {
            format!("The setting quorum.remote names {name:?}, but there is no such remote.")
        }
        None if names.is_empty() => return Ok(None),
        None => {
            let listed = Vec::from_iter(names).join(", ");
            format!("This clone has several remotes ({listed}), and none is chosen.")
        }
    };
    Err(Error::new(Code::NoRemote, message).hint(choose))
}

/// The remote that this clone syncs with, as far as its settings say. `None` if they
/// name no remote that exists, or if there are several and none is chosen.
pub fn usual_remote(repo: &Repo) -> Result<Option<String>> {
    match repo.ledger_remote()? {
        Some(name) if repo.remote_exists(&name)? || is_address(&name) => Ok(Some(name)),
        _ => Ok(None),
    }
}

/// Returns the remote whose forge runs the CI for checks. Fails if the clone has none.
pub fn remote_for_ci(repo: &Repo) -> Result<String> {
    choose_remote(repo, None)?.ok_or_else(|| {
        let message = "This clone has no remote, so no forge can test its changes.";
        Error::new(Code::Usage, message).hint("add the forge: git remote add origin URL")
    })
}

/// Whether a text can only be the address of a remote, not its name.
pub(crate) fn is_address(text: &str) -> bool {
    let is_path = ["/", "./", "../"]
        .iter()
        .any(|start| text.starts_with(start));
    is_path || text.contains(':')
}

fn choose_default(name: &str) -> Hint {
    let command = format!("git config quorum.remote {}", shell_word(name));
    Hint::both(
        format!("choose a default: {command}; or for this command: --remote NAME"),
        command,
    )
}
