//! The old machine after an export: its clones go on through the forge, and it removes its keys or
//! cancels the move (`ledger-spec/steps.md`, "Moved panels").

use std::fs;
use std::time::Duration;

use git_quorum_core::id::EntryId;
use git_quorum_repository::failpoint;
use git_quorum_repository::repo::{Keeper, PANEL_KEY, remove_all};
use git_quorum_team::error::path_setting;
use git_quorum_team::host::Host;
use git_quorum_team::session::{Session, pinned_ledger};
use git_quorum_team::{Error, Result};

use super::claim::Claims;
use crate::service::panel::Report;
use crate::service::state::{Home, Move, MoveStage, PanelHome, StateFile};
use crate::service::takeover::latest;
use crate::start::attach::attach_to_forge;
use crate::start::main_branch::main_branch;
use crate::start::request::Site;

/// How long an everyday command waits for the forge.
const DEADLINE: Duration = Duration::from_secs(5);

/// What the old machine removes. The owner's key and the reviewers' logins stay.
const REMOVED: [&str; 9] = [
    "keys",
    "forge",
    "clone",
    "warm",
    "caches",
    "cache-copies",
    StateFile::SIGNED_SETTINGS.name,
    StateFile::CLONES.name,
    StateFile::REPORT.name,
];

/// The name under which the repository stays, where nothing takes it for the home of the ledger.
const OLD_REPOSITORY: &str = "before-move.git";

/// Returns the ledger of a clone with the last move of its panel. `None` if that has never moved
/// from or to this machine.
pub(crate) fn move_of_clone(site: &Site<'_>) -> Result<Option<(EntryId, Move)>> {
    let named = site.repo.config(PANEL_KEY)?.and_then(|id| id.parse().ok());
    let Some(known) = named.or(pinned_ledger(site.repo)?) else {
        return Ok(None);
    };
    let ledger = latest(site.home, known)?;
    let record = Move::read(&site.home.panel(ledger))?;
    Ok(record.map(|record| (ledger, record)))
}

/// Lets a clone of an exported panel go on as a member's clone of the forge.
pub(crate) fn leave_for_forge(site: &Site<'_>, ledger: EntryId) -> Result<()> {
    if let Keeper::Team = site.repo.kind()?.keeper {
        return Ok(());
    }
    let mut session = Session::open(site.repo.clone(), site.context)?;
    let repository = site.home.panel(ledger).repository();
    if repository.exists() {
        // The forge may have no ledger until the new machine has published it.
        session.fetch(&path_setting(&repository)?)?;
    }
    let branch = main_branch(site, &session, None)?;
    attach_to_forge(site, &branch)?;
    // Otherwise the next command would report that the service's remote is gone.
    Session::open(site.repo.clone(), site.context)?.forget_former_remotes()
}

/// Removes the keys of each exported panel that another machine has claimed.
pub fn finish_moves(home: &Home, host: &Host) -> Result<()> {
    for ledger in home.ledgers()? {
        let panel = home.panel(ledger);
        if let Err(error) = finish_move(&panel, host) {
            // The forge may be away. The keys sign nothing, and the next command tries again.
            tracing::debug!("{error}");
        }
    }
    Ok(())
}

fn finish_move(panel: &PanelHome, host: &Host) -> Result<()> {
    match Move::read(panel)? {
        Some(record) if record.stage == MoveStage::Exported => {
            let claims = Claims::open(panel, host)?.within(DEADLINE);
            match claims.claimant(record.id)? {
                Some(claimant) if claimant != record.claimant => give_up(panel, record),
                _ => Ok(()),
            }
        }
        // The removal may have been interrupted.
        Some(record) if record.stage == MoveStage::Gone => remove_files(panel),
        _ => Ok(()),
    }
}

/// Runs an exported panel on this machine again. Fails if another machine has claimed it.
pub(crate) fn cancel(site: &Site<'_>, ledger: EntryId, record: Move) -> Result<()> {
    site.require_owner("cancel the export")?;
    let panel = site.home.panel(ledger);
    let claims = Claims::open(&panel, site.host)?;
    if !claims.claim(record, &mut site.session_of(&panel)?)? {
        give_up(&panel, record)?;
        let gone = Move {
            stage: MoveStage::Gone,
            ..record
        };
        return gone.ensure_may_sign();
    }
    record.advance(&panel, MoveStage::Arrived)?;
    Report::request(&panel.0)
}

fn give_up(panel: &PanelHome, record: Move) -> Result<()> {
    record.advance(panel, MoveStage::Gone)?;
    failpoint::point("move.gone");
    remove_files(panel)
}

fn remove_files(panel: &PanelHome) -> Result<()> {
    for path in REMOVED.map(|name| panel.0.join(name)) {
        remove_all(&path).map_err(|error| Error::file(&path, error))?;
    }
    let repository = panel.repository();
    if !repository.exists() {
        return Ok(());
    }
    let old = panel.0.join(OLD_REPOSITORY);
    let renamed = remove_all(&old).and_then(|()| fs::rename(&repository, &old));
    renamed.map_err(|error| Error::file(&repository, error))
}
