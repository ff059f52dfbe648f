//! The health of this clone's panel, for the commands that show it beside their own result.

use schemars::JsonSchema;
use serde::Serialize;

use super::output::note_if_possible;
use super::run_options::host;
use super::{environment, shell};
use crate::client::changes::attention::takeover::rival_notices;
use crate::client::changes::attention::{Need, lost_settings};
use crate::client::changes::forge::roster::MachineRoster;
use crate::client::session::machines::witnesses;
use crate::client::session::published::Geneses;
use crate::client::{Answer, Note, Participant, Result, Session, WriteOptions};
use crate::repo::Repo;
use crate::service::health::{PanelHealth, PanelState};
use crate::service::own_machine;
use crate::start;

/// A view, and the health of the clone's panel.
#[derive(Debug, Serialize, JsonSchema)]
pub struct WithPanel<V> {
    #[serde(flatten)]
    pub view: V,
    /// The health of the panel. Absent if this user has no panel for the clone.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub panel: Option<PanelHealth>,
}

impl<V> WithPanel<V> {
    pub fn answer(answer: Answer<V>, panel: Option<PanelHealth>) -> Answer<Self> {
        answer.map(|view| Self { view, panel })
    }
}

/// Returns `None` if this user has no panel for the clone, or may not read its files. A sandbox can
/// hide them, and the command must work there too.
pub fn read(repo: &Repo) -> Option<PanelHealth> {
    let health = environment::home().and_then(|home| PanelHealth::of_clone(repo, &home));
    health.unwrap_or_else(|error| {
        tracing::info!(%error, "the health of the panel is not known");
        None
    })
}

/// Returns `None` unless the ledger has several machines.
pub fn roster(session: &Session) -> Result<Option<MachineRoster>> {
    // A user without a home directory has no panel.
    let panel = environment::home()
        .ok()
        .map(|it| it.panel(session.ledger()));
    own_machine::roster(session, panel.as_ref())
}

/// Warns if the service runs another build than this command. Sizes tell that without reading both.
/// `None` also if a sandbox hides the service's program.
pub fn note_on_update() -> Option<Note> {
    let served = environment::home().ok()?.program().metadata().ok()?;
    let own = std::env::current_exe().ok()?.metadata().ok()?;
    let warning = "The service runs another build of git-quorum. To use this one: git quorum start";
    (served.len() != own.len()).then(|| Note::Install(warning.to_owned()))
}

/// Fetches from the panel. Nothing else keeps the owner's clone up to date, and the panel is on this
/// machine. If the service does not answer, the health says so.
pub fn catch_up(session: &mut Session, panel: Option<&PanelHealth>) -> Result<()> {
    if let Some(PanelState::ServiceDown | PanelState::ServiceFrozen) = panel.map(|it| &it.state) {
        return Ok(());
    }
    let polling = Session::open(session.repo.polling(), &shell::context())?;
    match Participant::observe(polling, &WriteOptions::default()) {
        Ok(observer) => {
            *session = observer.into_session();
            session.refresh_queue()?;
        }
        Err(error) => note_if_possible(format!("This may be out of date. {error}")),
    }
    Ok(())
}

/// Fetches from the forge if the panel is on another machine, and notes what stays unknown. Returns
/// whether it is.
pub fn catch_up_from_forge(session: &mut Session, panel: Option<&PanelHealth>) -> Result<bool> {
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
pub fn conflicts_with_others(session: &Session, panel: Option<&PanelHealth>) -> Result<Vec<Need>> {
    let mut needs = rival_ledgers(session, panel)?;
    needs.extend(lost_settings(&session.loaded.tally, now()));
    Ok(needs)
}

/// The clone of a single panel relies on what that has seen on the forge, because agents run `next`
/// there all the time.
fn rival_ledgers(session: &Session, panel: Option<&PanelHealth>) -> Result<Vec<Need>> {
    let Some(remote) = start::forge_remote(&session.repo)? else {
        return Ok(Vec::new());
    };
    let mut rivals = panel.map_or_else(Vec::new, |it| it.work.rival_ledgers.clone());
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

/// Returns the time by the clock that times a panel's jobs, in seconds since 1970.
pub fn now() -> u64 {
    (shell::context().clock.now() / 1000).unsigned_abs()
}

/// Removes the keys of exported panels that another machine has taken over. No service runs for
/// such a panel, so the everyday commands do that.
pub fn finish_moves() {
    let finished = environment::home().and_then(|home| start::finish_moves(&home, &host(false)?));
    if let Err(error) = finished {
        // The command itself may need no data directory.
        tracing::debug!("{error}");
    }
}
