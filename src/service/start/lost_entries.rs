//! What `start` does so that a restored panel signs nothing twice.

use super::request::Site;
use crate::client::Result;
use crate::repo::{Environment, Repo};
use crate::service::panel::Report;
use crate::service::restore::{Gap, ensure_may_sign, meet_clone, take_in_rival};
use crate::service::state::{PanelHome, StateFile};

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

/// Lets a panel that has stopped for a rival take in what that has published.
pub(super) fn recover_from_rival(site: &Site<'_>, panel: &PanelHome) -> Result<()> {
    if !StateFile::RIVAL.path(&panel.0).exists() {
        return Ok(());
    }
    let Some(settings) = site.signed_settings(panel, &site.session_of(panel)?)? else {
        return Ok(());
    };
    let Some(mirror) = &settings.mirror else {
        return Ok(());
    };
    let git = settings.git(&Environment::scrubbed(site.host.environment.clone()))?;
    let clone = Repo::discover_with(&panel.clone_directory(), git)?;
    take_in_rival(panel, &clone, mirror, site.context)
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
