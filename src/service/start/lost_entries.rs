//! What `start` does so that a restored panel signs nothing twice.

use super::request::Site;
use crate::client::Result;
use crate::service::panel::Report;
use crate::service::restore::{Gap, ensure_may_sign, meet_clone};
use crate::service::state::PanelHome;

/// Lets a panel take in the lanes of this clone. Fails if the gap that remains is `worst` or worse.
pub(super) fn recover(site: &Site<'_>, panel: &PanelHome, worst: Gap) -> Result<()> {
    let (repo, clone) = (site.open(&panel.clone_directory())?, site.repo.git_dir());
    let Some(gap) = meet_clone(panel, &repo, clone, site.context)? else {
        return Ok(());
    };
    // A panel that runs must stop.
    Report::request(&panel.0)?;
    if gap >= worst {
        return Err(gap.error(clone));
    }
    Ok(())
}

/// Fails unless `start` may vote for the members of a panel.
pub(super) fn ensure_may_vote(site: &Site<'_>, panel: &PanelHome) -> Result<()> {
    let session = site.session_of(panel)?;
    let mirror = site
        .signed_settings(panel, &session)?
        .and_then(|it| it.mirror);
    let git = session.repo.environment();
    ensure_may_sign(&panel.0, mirror.as_ref(), site.context, git)
}
