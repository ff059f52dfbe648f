//! Tells the owner that a panel is about to be replaced or removed. Whoever has a terminal can do
//! both without her key.

use git_quorum_team::file::json_line;
use git_quorum_team::host::Notifier;
use git_quorum_team::runtime::events::{Event, EventKind};
use git_quorum_team::{Result, Session};

use super::request::Site;
use crate::service::panel::PanelEvent;
use crate::service::state::directory::append_to_log;

/// Logs an event in the panel of a ledger, and waits until its command `notify` has got it.
pub(super) fn announce(
    site: &Site<'_>,
    session: &Session,
    kind: EventKind,
    reason: String,
) -> Result<()> {
    let panel = site.home.panel(session.ledger());
    let event = PanelEvent::now(&site.name(), site.context, Event::of_remote(kind, reason));
    let line = json_line(&event)?.trim_end().to_owned();
    append_to_log(&panel.0, &line);
    let Some(settings) = site.signed_settings(&panel, session)? else {
        return Ok(());
    };
    let Some(words) = &settings.notify else {
        return Ok(());
    };
    // A command that is gone must not keep the owner from replacing lost keys.
    let failures = match Notifier::start(words, panel.0, &settings.host(site.host)) {
        Ok(notifier) => {
            notifier.send(line);
            notifier.finish()
        }
        Err(error) => vec![error.message],
    };
    for failure in failures {
        site.tell(&failure);
    }
    Ok(())
}
