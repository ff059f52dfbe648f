//! The clone in the directory of a panel. It holds nothing that cannot be made again.

use std::fs;
use std::path::Path;

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{Damage, Repo, remove_all};
use git_quorum_team::file::create_private_directory;
use git_quorum_team::session::Session;
use git_quorum_team::session::settings_record::NEED_SERVICE_KEY;
use git_quorum_team::{Error, Result};

use super::request::Site;
use super::running::last_record;
use crate::service::panel::{Report, unlock_repositories};
use crate::service::state::PanelHome;

/// The settings that the clone of a panel takes from the user's clone.
const COPIED: [&str; 4] = [
    "core.sshCommand",
    "lfs.url",
    "quorum.runner",
    NEED_SERVICE_KEY,
];

/// Clones `remote` for a panel whose clone is missing or damaged, whole or not at all. A damaged
/// one is set aside.
pub(super) fn ensure(
    site: &Site<'_>,
    (ledger, panel): (EntryId, &PanelHome),
    remote: &str,
) -> Result<()> {
    let (path, draft) = (panel.clone_directory(), panel.0.join("clone.new"));
    if panel.repository().exists() {
        // A backup of files drops this directory while it is empty. Git needs it.
        create_private_directory(&panel.repository().join("refs"))?;
    }
    unlock_repositories(panel)?;
    // Without a whole `.git`, Git finds any repository above the directory.
    let session = site
        .open(&path)
        .and_then(|clone| Session::open(clone, site.context));
    if let Ok(session) = session
        && session.ledger() == ledger
        && Damage::find(session.repo.git_dir()).is_none()
        // Reading all objects takes long, so it needs a reason.
        && (last_record(panel)?.failures.is_empty()
            || session.repo.passes_fsck()?)
    {
        return configure(site, panel, &session.repo);
    }
    create_private_directory(&panel.0)?;
    let damaged = panel.0.join("clone.damaged");
    for old in [&draft, &damaged] {
        remove_all(old).map_err(|error| Error::file(old, error))?;
    }
    site.join(&create(site, panel, remote, &draft)?, ledger)?;
    if path.exists() {
        fs::rename(&path, &damaged).map_err(|error| Error::file(&path, error))?;
    }
    fs::rename(&draft, &path).map_err(|error| Error::file(&path, error))?;
    Report::request(&panel.0)
}

/// Clones `remote` into a directory of a panel.
pub(super) fn create(
    site: &Site<'_>,
    panel: &PanelHome,
    remote: &str,
    path: &Path,
) -> Result<Repo> {
    let is_local = panel.repository().exists();
    site.repo
        .clone_for_panel((remote, is_local), path, &COPIED)?;
    let clone = site.open(path)?;
    if is_local {
        // The directory of a new panel will be renamed.
        clone.set_config("remote.origin.url", "../repo.git")?;
    }
    configure(site, panel, &clone)?;
    Ok(clone)
}

/// Fits the repositories of a panel to the user's present settings.
fn configure(site: &Site<'_>, panel: &PanelHome, clone: &Repo) -> Result<()> {
    let is_local = panel.repository().exists();
    if is_local {
        site.open(&panel.repository())?.set_own_settings(true)?;
    }
    if site.has_owner() {
        clone.keep_ssh_command()?;
    }
    clone.include_settings_of(site.repo)?;
    Ok(clone.set_own_settings(is_local)?)
}
