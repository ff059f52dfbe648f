//! Writing the pin, the member, its key and the remote into a repository's own configuration.

use std::path::Path;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{REMOTE_KEY, Repo};

use crate::error::{Result, path_setting};
use crate::session::is_address;

/// The member of a working tree, and its key.
pub struct Membership<'a> {
    /// The member.
    pub member: &'a MemberName,
    /// Its key file, as an absolute path. `None` keeps the setting.
    pub key: Option<&'a Path>,
    /// Whether the ssh-agent signs.
    pub agent: bool,
}

/// Pins a ledger, and stores the member of this working tree if there is one.
pub fn remember(repo: &Repo, ledger: EntryId, membership: Option<Membership<'_>>) -> Result<()> {
    // Checked before anything is written, so that an unusable path changes nothing.
    let key_file = membership.as_ref().and_then(|membership| membership.key);
    let key = key_file.map(path_setting).transpose()?;
    repo.set_config("quorum.ledger", &ledger.to_string())?;
    let Some(membership) = membership else {
        return Ok(());
    };
    let agent = if membership.agent { "true" } else { "false" };
    let mut settings = vec![
        ("quorum.member", membership.member.as_str()),
        ("quorum.agent", agent),
    ];
    // Another working tree can name another key later.
    let shared_key = repo.config("quorum.key")?;
    match (&key, &shared_key) {
        (Some(key), _) => settings.push(("quorum.key", key)),
        (None, Some(key)) if repo.is_linked_worktree() => settings.push(("quorum.key", key)),
        (None, _) => {}
    }
    // Otherwise a working tree that an agent adds from here would sign as the clone's member.
    repo.pass_settings_to_new_worktrees()?;
    Ok(repo.set_config_of_worktree(&settings)?)
}

/// Stores the remote that the caller named, so that later runs sync with it.
pub(crate) fn remember_remote(repo: &Repo, asked: Option<&str>) -> Result<()> {
    let Some(remote) = asked else {
        return Ok(());
    };
    // A plain path could be taken for the name of a remote.
    let is_unambiguous = repo.remote_exists(remote)? || is_address(remote);
    let remote = if is_unambiguous {
        remote.to_owned()
    } else {
        format!("./{remote}")
    };
    Ok(repo.set_config(REMOTE_KEY, &remote)?)
}
