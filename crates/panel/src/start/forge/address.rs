//! Finds the address of the forge: where the owner's own `git push` sends the protected branch.

use git_quorum_repository::quote;
use git_quorum_repository::repo::{Repo, public_address};
use git_quorum_team::error::path_setting;
use git_quorum_team::{Note, Result};

use crate::start::detect::{self, forge_remote};
use crate::start::names::REMOTE;
use crate::start::request::usage;

/// Returns the addresses to which `git push` sends a branch. `None` means the usual branch.
pub(crate) fn push_addresses(repo: &Repo, branch: Option<&str>) -> Result<Vec<String>> {
    let branch = match branch {
        Some(name) => name.to_owned(),
        None => detect::branch(repo, None)?.0.to_string(),
    };
    let remote = match repo.push_remote(&branch)? {
        Some(name) if name != REMOTE && name != "." => Some(name),
        _ => forge_remote(repo)?,
    };
    let Some(remote) = remote else {
        return Ok(Vec::new());
    };
    let addresses = repo.push_addresses(&remote)?;
    addresses.iter().map(|it| lasting(repo, it)).collect()
}

/// Returns the address for a mirror. Of several addresses it is the first, as for Git.
pub(crate) fn forge_address(repo: &Repo, branch: Option<&str>) -> Result<String> {
    let first = push_addresses(repo, branch)?.into_iter().next();
    let next = "add it first: git remote add origin URL";
    first.ok_or_else(|| usage("This clone has no remote origin.", next))
}

/// Returns an address without a password, as any directory would find it.
pub(crate) fn lasting(repo: &Repo, address: &str) -> Result<String> {
    match repo.work_dir().join(address).canonicalize() {
        Ok(path) => path_setting(&path),
        Err(_) if address.starts_with("http") => Ok(public_address(address)),
        Err(_) => Ok(address.to_owned()),
    }
}

/// Names the addresses that `git push` reaches and the mirror does not.
pub fn note_on_mirror(repo: &Repo, branch: &str, mirror: &str) -> Result<Option<Note>> {
    let mut others = push_addresses(repo, Some(branch))?;
    let advice = if others.iter().any(|it| it == mirror) {
        "Update those with `git push`."
    } else {
        "To move the mirror, the owner runs: git quorum start --mirror"
    };
    others.retain(|it| it != mirror);
    if others.is_empty() {
        return Ok(None);
    }
    let (mirror, others) = (quote::line(mirror), quote::line(&others.join(", ")));
    Ok(Some(Note::Install(format!(
        "The mirror pushes only to {mirror}, and `git push` goes to {others}. {advice}"
    ))))
}

/// Says that the remotes of a clone get nothing, if `start` could not choose among them.
pub(crate) fn note_on_remotes(repo: &Repo) -> Result<Option<Note>> {
    let mut remotes = repo.remotes()?;
    remotes.remove(REMOTE);
    Ok(remotes.first().map(|name| {
        let name = quote::shell_word(name);
        Note::Install(format!(
            "No remote gets what lands. To choose one: git config remote.pushDefault {name} && \
             git quorum start --mirror"
        ))
    }))
}
