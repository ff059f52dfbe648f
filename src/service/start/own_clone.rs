//! The clone in the directory of a panel. It holds nothing that cannot be made again.

use std::fs;

use super::request::Site;
use super::running::last_record;
use crate::client::file::create_private_directory;
use crate::client::session::Session;
use crate::client::setup::join::{Join, join};
use crate::client::{Error, Result};
use crate::id::EntryId;
use crate::repo::remove_all;
use crate::service::panel::Report;
use crate::service::state::PanelHome;

/// The settings that the clone of a panel takes from the user's clone.
pub(super) const COPIED: [&str; 2] = ["core.sshCommand", "quorum.runner"];

/// Clones `remote` for a panel whose clone is missing or damaged, whole or not at all. A damaged
/// one is set aside.
pub(super) fn ensure(
    site: &Site<'_>,
    (ledger, panel): (EntryId, &PanelHome),
    remote: &str,
) -> Result<()> {
    let (path, draft) = (panel.clone_directory(), panel.0.join("clone.new"));
    // Without a whole `.git`, Git finds any repository above the directory.
    let session = site
        .open(&path)
        .and_then(|clone| Session::open(clone, site.context));
    if let Ok(session) = session
        && session.ledger() == ledger
        // Reading all objects takes long, so it needs a reason.
        && (last_record(panel)?.failures.is_empty() || session.repo.passes_fsck()?)
    {
        return Ok(());
    }
    create_private_directory(&panel.0)?;
    let damaged = panel.0.join("clone.damaged");
    for old in [&draft, &damaged] {
        remove_all(old).map_err(|error| Error::file(old, error))?;
    }
    let clone = site.repo.clone_remote(remote, &draft, &COPIED)?;
    if panel.repository().exists() {
        clone.set_config("remote.origin.url", "../repo.git")?;
    }
    let request = Join {
        genesis: Some(ledger.to_string()),
        ..Join::default()
    };
    join(&site.open(&draft)?, site.context, &request)?;
    if path.exists() {
        fs::rename(&path, &damaged).map_err(|error| Error::file(&path, error))?;
    }
    fs::rename(&draft, &path).map_err(|error| Error::file(&path, error))?;
    Report::request(&panel.0)
}
