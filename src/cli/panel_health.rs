//! What the everyday commands fetch and show if a clone has a panel, on this machine or on another.

use git_quorum_team::changes::attention::takeover::rival_notices;
use git_quorum_team::changes::attention::{Need, lost_settings};
use git_quorum_team::session::machines::witnesses;
use git_quorum_team::session::published::Geneses;
use git_quorum_team::session::remote_choice::PANEL_REMOTE;
use git_quorum_team::{Answer, Result, Session};
use schemars::JsonSchema;
use serde::Serialize;

use super::output::note_if_possible;
use super::panel::{self, Panel};
use super::shell;

/// A view, and the health of the clone's panel.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct WithPanel<V> {
    #[serde(flatten)]
    pub view: V,
    /// The health of the panel. Absent if this user has no panel for the clone.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<panel::Health>")]
    pub panel: Option<Box<dyn Panel>>,
}

impl<V> WithPanel<V> {
    pub(crate) fn answer(answer: Answer<V>, panel: Option<Box<dyn Panel>>) -> Answer<Self> {
        answer.map(|view| Self { view, panel })
    }
}

/// Fetches from the panel. Nothing else keeps the owner's clone up to date, and the panel is on this
/// machine. If the service does not answer, the health says so.
pub(crate) fn catch_up(session: &mut Session, panel: Option<&dyn Panel>) -> Result<()> {
    if panel.is_some_and(|it| it.is_down() || it.is_frozen()) {
        return Ok(());
    }
    shell::fetch(session)
}

/// Fetches from the forge if the panel is on another machine, and notes what stays unknown. Returns
/// whether it is.
pub(crate) fn catch_up_from_forge(
    session: &mut Session,
    panel: Option<&dyn Panel>,
) -> Result<bool> {
    if panel.is_some() || !session.pinned {
        return Ok(false);
    }
    let is_elsewhere = session.has_panel_elsewhere();
    // Without a member, this may be a clone that holds the last copy of a lost panel's ledger.
    if is_elsewhere && session.member()?.is_some() {
        catch_up(session, None)?;
    }
    session.notes.extend(session.note_on_panel_elsewhere()?);
    Ok(is_elsewhere)
}

/// Returns what others have done without this owner: rival ledgers, and settings that displace hers.
pub(crate) fn conflicts_with_others(
    session: &Session,
    panel: Option<&dyn Panel>,
) -> Result<Vec<Need>> {
    let mut needs = rival_ledgers(session, panel)?;
    needs.extend(lost_settings(&session.loaded.tally, shell::now()));
    Ok(needs)
}

/// The clone of a single panel relies on what that has seen on the forge, because agents run `next`
/// there all the time.
fn rival_ledgers(session: &Session, panel: Option<&dyn Panel>) -> Result<Vec<Need>> {
    let Some(remote) = session.repo.usual_remote(PANEL_REMOTE)? else {
        return Ok(Vec::new());
    };
    let mut rivals = panel.map_or_else(Vec::new, |it| it.rival_ledgers().to_vec());
    let has_machines = witnesses(session.charter()?.1).next().is_some();
    if has_machines || session.has_panel_elsewhere() {
        match Geneses::find(&session.repo, Some(&remote)) {
            Ok(geneses) => rivals = geneses.successors(session.ledger()),
            Err(error) => note_if_possible(format!(
                "The forge was not asked for rival ledgers. {error}"
            )),
        }
    }
    Ok(rival_notices(&rivals, &remote))
}
