//! Examines the forge of a panel for `doctor`.

use super::access::Access;
use crate::client::Result;
use crate::client::session::Session;
use crate::client::session::ref_choice::choose_ref;
use crate::reviewer::isolation::Host;
use crate::service::panel::settings::Settings;
use crate::service::state::{Home, SignedSettings, for_repair};

/// Tries each read with the token of a clone's panel. Returns `None` unless the owner has signed
/// settings for pull-request mode.
///
/// # Errors
/// If the token cannot be read. A failed call is part of the result.
pub(crate) fn examine_forge(session: &Session, home: &Home, host: &Host) -> Result<Option<Access>> {
    let file = home.panel(session.ledger()).settings();
    if session.loaded.tally.periods().is_empty() {
        return Ok(None);
    }
    // Settings that nobody has signed must not say where the token goes.
    let settings = match for_repair(SignedSettings::read(&file))? {
        Some(signed) if signed.check(session, true).is_ok() => {
            Settings::parse(signed.text(), &file, host)?
        }
        _ => return Ok(None),
    };
    let (Some(requests), Some(mirror)) = (&settings.pull_requests, &settings.mirror) else {
        return Ok(None);
    };
    let branch = choose_ref(session, mirror.branch.as_deref())?;
    let commit = session.ref_value(branch.as_str())?;
    let forge = requests.connect(&settings.git(session.repo.environment())?)?;
    Ok(Some(Access::try_reads(&*forge, branch.short(), commit)))
}
