//! What `start` does so that a restored panel signs nothing twice.

use git_quorum_repository::repo::{Environment, Repo};
use git_quorum_team::Result;

use super::request::Site;
use crate::service::forge::MirrorSettings;
use crate::service::panel::Report;
use crate::service::restore::{Gap, ensure_may_sign, look_for_rival, meet_clone, take_in_rival};
use crate::service::state::{PanelHome, Rival, StateFile};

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

/// Lets a panel take in what a rival has published, before a successor replaces it.
pub(super) fn recover_from_rival(site: &Site<'_>, panel: &PanelHome) -> Result<()> {
    let Some((clone, mirror)) = published_on(site, panel)? else {
        return Ok(());
    };
    stop_for_rival(site, panel, (&clone, &mirror))?;
    if StateFile::RIVAL.path(&panel.0).exists() {
        take_in_rival(panel, &clone, &mirror, site.context)?;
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
    ensure_may_sign(&panel.0, mirror.as_ref(), site.context, git)?;
    // These votes can come before the service has polled the forge.
    if let Some((clone, mirror)) = published_on(site, panel)? {
        stop_for_rival(site, panel, (&clone, &mirror))?;
    }
    Rival::ensure_none(&panel.0)
}

/// Asks the forge for a rival. If there is one, records it, and ends a panel that runs.
fn stop_for_rival(
    site: &Site<'_>,
    panel: &PanelHome,
    (clone, mirror): (&Repo, &MirrorSettings),
) -> Result<()> {
    let Some(rival) = look_for_rival(panel, clone, mirror, site.context)? else {
        return Ok(());
    };
    StateFile::RIVAL.write(&panel.0, &rival)?;
    Report::request(&panel.0)
}

/// Returns the panel's clone, with the variables of its login, and its mirror. `None` unless the
/// panel publishes its ledger.
fn published_on(site: &Site<'_>, panel: &PanelHome) -> Result<Option<(Repo, MirrorSettings)>> {
    let session = site.session_of(panel)?;
    let settings = match site.signed_settings(panel, &session) {
        Ok(Some(settings)) => settings,
        // `start --again` must also replace a panel whose settings cannot be used.
        Ok(None) | Err(_) => return Ok(None),
    };
    let git = Environment::scrubbed(site.host.environment.clone());
    match &settings.mirror {
        Some(mirror) if mirror.publish_ledger && !mirror.paused => {
            let clone = Repo::discover_with(&panel.clone_directory(), settings.git(&git)?)?;
            Ok(Some((clone, mirror.clone())))
        }
        _ => Ok(None),
    }
}
