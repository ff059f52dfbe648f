//! Whoever runs a machine. Her key signs its local settings, and has no place in the charter.

use git_quorum_core::charter::Charter;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::signer::{PassphraseSource, Signer};
use git_quorum_team::{Code, Error, Result};

use crate::service::state::PanelHome;
use crate::start::charter::key_in;
use crate::start::owner::Owner;
use crate::start::request::Site;

/// Opens her key, which is created if it is missing.
pub(super) fn signer(panel: &PanelHome) -> Result<Signer> {
    let file = panel.operator_key();
    key_in(&file)?;
    Ok(Signer::from_file(&file, &PassphraseSource::none())?)
}

/// Fails unless a person agrees to a plan, or a script shows the operator's key or an owner's.
pub(crate) fn confirm(
    site: &Site<'_>,
    panel: &PanelHome,
    charter: &Charter,
    plan: &[String],
) -> Result<()> {
    if !site.has_owner() {
        let message = format!(
            "Only a person may change this machine, and there is no terminal to ask her:{}",
            Untrusted(&plan.join("\n")).barred()
        );
        let next = format!("ask her to run this on her terminal: {}", site.command_line);
        return Err(Error::new(Code::NotConfirmed, message).hint(next));
    }
    let Some(file) = site.owner_key else {
        return site.confirm(plan);
    };
    let own = signer(panel)?.public();
    match Signer::from_file(file, &PassphraseSource::none()) {
        Ok(shown) if shown.public() == own => Ok(()),
        _ => Owner::unlock(site, panel, charter).map(drop),
    }
}
