//! Whether a panel is one of a team's machines (`ledger-spec/team-settings.md`).

use git_quorum_core::charter::{Charter, Member};
use git_quorum_team::session::machines::is_witness;
use git_quorum_team::{Result, Session, public_key};
use schemars::JsonSchema;
use serde::Serialize;

use super::home::PanelHome;
use super::signed::{SignedSettings, Signers};

/// What the charter says about a machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MachineState {
    /// It has joined, and no owner has admitted it yet.
    Waiting,
    /// It reviews and votes.
    Admitted,
    /// It signs nothing any more.
    Removed,
}

impl MachineState {
    /// Returns `None` for an ordinary panel.
    pub fn of(panel: &PanelHome, charter: &Charter) -> Option<Self> {
        let has_machines = charter.members().iter().any(is_witness);
        if !panel.repository().exists() || !(has_machines || panel.operator_key().exists()) {
            return None;
        }
        let mut former = charter.removed().iter();
        if own_witness(panel, charter).is_some() {
            Some(Self::Admitted)
        } else if !has_machines && charter.voters().any(|it| panel.has_key(&it.name, it.key)) {
            None
        } else if former.any(|it| panel.has_key(&it.name, it.key)) {
            Some(Self::Removed)
        } else {
            Some(Self::Waiting)
        }
    }
}

/// Returns the witness whose key a panel has.
pub(crate) fn own_witness<'a>(panel: &PanelHome, charter: &'a Charter) -> Option<&'a Member> {
    let mut members = charter.members().iter();
    members.find(|it| is_witness(it) && panel.has_key(&it.name, it.key))
}

/// Fails unless a panel may run with these settings. A ledger whose home is elsewhere has no owner
/// here, so it passes `false` for `needs_owner`.
pub(crate) fn check_signature(
    signed: &SignedSettings,
    panel: &PanelHome,
    session: &Session,
    needs_owner: bool,
) -> Result<()> {
    let mut operator = None;
    if MachineState::of(panel, session.charter()?.1).is_some() {
        // The first machine has no such key until its settings change.
        operator = public_key(&panel.operator_key()).ok();
    }
    signed.check(
        &panel.settings(),
        session,
        Signers {
            needs_owner,
            operator,
        },
    )
}
