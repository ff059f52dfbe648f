//! Signs the maintainers of a single panel into its ledger (`ledger-spec/records.md`, section 7).

use git_quorum_team::changes::messages::notice_format::Notice;
use git_quorum_team::evidence::records::maintainers::{Maintainer, maintainer_lists};
use git_quorum_team::{Result, Session, Writer};

use super::amend::restate_first_charter;
use super::document::Document;
use super::owner::Owner;
use super::request::Site;
use crate::service::state::PanelHome;

/// Returns whether the ledger names the same maintainers as the settings.
pub(super) fn is_on_record(session: &Session, document: &Document) -> bool {
    let recorded = maintainer_lists(&session.loaded.tally).pop();
    let listed = document.maintainers().into_iter().map(Maintainer::from);
    listed.eq(recorded.into_iter().flat_map(|it| it.accounts))
}

/// Signs the list, unless it is on record.
pub(super) fn record_maintainers(
    site: &Site<'_>,
    panel: &PanelHome,
    owner: &Owner,
    document: &Document,
) -> Result<()> {
    let session = site.session_of(panel)?;
    if is_on_record(&session, document) {
        return Ok(());
    }
    if session.charter()?.0 == session.ledger() {
        restate_first_charter(site, panel, owner)?;
    }
    let mut writer = Writer::open(site.session_of(panel)?, site.context, &owner.options())?;
    let charter = writer.session().charter()?.0;
    writer.append(
        vec![Notice::Maintainers(document.maintainers()).on(charter)],
        None,
    )?;
    writer.finish(&[])?;
    Ok(())
}
