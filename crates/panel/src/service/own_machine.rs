//! Adds to the list of machines what only the files on this one show.

use git_quorum_team::changes::forge::roster::{LocalFacts, MachineRoster};
use git_quorum_team::session::identity::OWNER_KEY_SETTING;
use git_quorum_team::session::machines::Machine;
use git_quorum_team::{Result, Session, public_key};

use crate::service::state::PanelHome;

/// Returns the machines as a panel here sees them. `None` unless there are several.
pub fn roster(session: &Session, panel: Option<&PanelHome>) -> Result<Option<MachineRoster>> {
    let Some(charter) = session.loaded.charter() else {
        return Ok(None);
    };
    let mut own = None;
    for machine in Machine::all_in(charter) {
        if let Some(panel) = panel
            && panel.key(machine.witness).exists()
        {
            own = Some(LocalFacts {
                machine,
                has_owner_key: has_owner_key(session, panel)?,
            });
        }
    }
    Ok(MachineRoster::of(&session.loaded.tally, charter, own))
}

/// Looks where `start` puts the key, and where the clone's settings name it.
fn has_owner_key(session: &Session, panel: &PanelHome) -> Result<bool> {
    let (_, charter) = session.charter()?;
    let mut owners = Vec::from_iter(charter.members());
    owners.retain(|it| charter.may_override(&it.name));
    let mut files = vec![panel.owner_key()];
    files.extend(session.repo.config_path(OWNER_KEY_SETTING)?);
    files.retain(|it| it.exists());
    Ok(files.iter().any(|file| match public_key(file) {
        Ok(key) => owners.iter().any(|it| it.key == key),
        // A file that this process cannot read may still be her key.
        Err(_) => true,
    }))
}
