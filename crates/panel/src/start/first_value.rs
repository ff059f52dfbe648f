//! Signs where the branch of a new panel starts (`ledger-spec/accounts.md`, section 5).

use git_quorum_team::{Result, Writer};

use super::owner::Owner;
use super::request::Site;
use crate::service::state::PanelHome;

/// Call this when the first trial has passed. Until then, `start` can still replace the branch.
pub(super) fn record(site: &Site<'_>, panel: &PanelHome) -> Result<()> {
    let session = site.session_of(panel)?;
    if !session.loaded.tally.periods().is_empty() {
        return Ok(());
    }
    let genesis = session.ledger();
    let owner = Owner::unlock(site, panel, session.charter()?.1)?;
    let mut writer = Writer::open(session, site.context, &owner.options())?;
    writer
        .session()
        .note_start(writer.member(), genesis, writer.remote_in_use())?;
    for seen in writer.session().unsigned(writer.member())? {
        writer.append_uncounted(seen.on(genesis))?;
    }
    writer.finish(&[])
}
