//! `stop --export`: stops a panel on this machine, and writes it to a file (`ledger-spec/steps.md`,
//! "Moved panels").
//!
//! The command can be repeated after an interruption, or if its file is lost.

use std::path::Path;
use std::str::FromStr as _;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::signer::new_nonce;
use git_quorum_repository::{failpoint, quote};
use git_quorum_team::background::Stopped;
use git_quorum_team::file::remove_if_present;
use git_quorum_team::runtime::events::EventKind;
use git_quorum_team::session::Session;
use git_quorum_team::{Answer, Code, Error, Note, Result};

use super::claim::Claims;
use super::departure::{finish_moves, leave_for_forge, move_of_clone};
use super::export_file::{BUNDLE, Export, Header, MOVED, NewExport, path_of_copy};
use super::lfs;
use crate::service::restore::Gap;
use crate::service::state::signed::unsigned;
use crate::service::state::{Move, MoveStage, PanelHome, SignedSettings, checks_directory};
use crate::start::announce::announce;
use crate::start::command::lock;
use crate::start::document::Document;
use crate::start::environment::is_in_clone;
use crate::start::locate::Situation;
use crate::start::lost_entries::{ensure_may_vote, recover};
use crate::start::main_branch::main_branch;
use crate::start::owner::{Owner, require_key_or_word};
use crate::start::request::{Site, usage};
use crate::start::running::save_settings;
use crate::start::stop::names;

/// Exports the panel of a clone. The clone then works through the forge.
pub fn export(site: &Site<'_>, file: &Path) -> Result<Answer<Stopped>> {
    let _lock = lock(site)?;
    if is_in_clone(site, file) {
        let message = "The file holds the panel's keys, and in this clone it could be committed.";
        let next = "name a file elsewhere: git quorum stop --export ~/app.panel";
        return Err(usage(message, next));
    }
    let ledger = ledger_to_export(site)?;
    let panel = site.home.panel(ledger);
    let session = site.session_of(&panel)?;
    let branch = main_branch(site, &session, None)?;
    let record = move_to_export(site, &panel)?;
    let header = Header {
        ledger,
        id: record.id,
        branch: RefName::from_str(&branch).map_err(|it| Error::internal(it.to_string()))?,
    };
    // Before the panel stops, so that a wrong path changes nothing.
    let new_file = create(file, &header)?;
    if record.may_sign() {
        agree(site, &panel, &session)?;
        record.advance(&panel, MoveStage::Exported)?;
    } else {
        site.require_owner("export the panel")?;
    }
    failpoint::point("move.recorded");
    let mut notes = Vec::new();
    let ended = end_panel(site, &panel, &mut notes)?;
    failpoint::point("move.stopped");
    if let Some(new_file) = new_file {
        write(site, &panel, new_file)?;
    }
    failpoint::point("move.written");
    leave_for_forge(site, ledger)?;
    let view = Stopped {
        ended,
        panels: names(&site.service())?,
        exported: Some(file.to_owned()),
        ..Stopped::default()
    };
    Ok(Answer::yes(view).notes(notes))
}

/// Returns the move of an earlier export that can still be imported, or else a new one.
fn move_to_export(site: &Site<'_>, panel: &PanelHome) -> Result<Move> {
    if let Some(earlier) = Move::read(panel)?
        && earlier.stage == MoveStage::Exported
    {
        // If the forge is away, the same move is the safe choice: at worst, its file is void.
        let claimant = Claims::open(panel, site.host).and_then(|it| it.claimant(earlier.id));
        if !matches!(claimant, Ok(Some(it)) if it == earlier.claimant) {
            return Ok(earlier);
        }
        // An interrupted `start --cancel-export` has claimed it, so no other machine ever can.
        earlier.advance(panel, MoveStage::Arrived)?;
    }
    Ok(Move {
        id: new_nonce()?,
        claimant: new_nonce()?,
        stage: MoveStage::Arrived,
    })
}

fn ledger_to_export(site: &Site<'_>) -> Result<EntryId> {
    finish_moves(site.home, site.host)?;
    if let Some((ledger, record)) = move_of_clone(site)? {
        if record.stage == MoveStage::Exported {
            return Ok(ledger);
        }
        record.ensure_may_sign()?;
    }
    match Situation::of(site)? {
        Situation::Own(ledger) if site.home.panel(ledger).is_untried() => {
            let message = "This panel has never passed its trial, so there is nothing to move.";
            Err(usage(message, "on the new machine, run: git quorum start"))
        }
        Situation::Own(ledger) if site.is_machine(ledger)? => {
            let next = "let the new machine join, and run: \
                        git quorum machines admit TICKET --replace NAME";
            Err(usage("The keys of a team's machine never travel.", next))
        }
        Situation::Own(ledger) => Ok(ledger),
        _ => {
            let message = "The home of this clone's ledger is not on this machine.";
            Err(usage(
                message,
                "run the command where `git quorum start` has set up the panel",
            ))
        }
    }
}

/// Begins the file. Returns `None` if an earlier run has written all of it.
fn create(file: &Path, header: &Header) -> Result<Option<NewExport>> {
    if file.symlink_metadata().is_err() {
        return NewExport::create(file, header).map(Some);
    }
    if Export::open(file).is_ok_and(|it| it.header == *header) {
        return Ok(None);
    }
    let message = format!(
        "{} exists already, and is not overwritten.",
        quote::path(file)
    );
    let next = "name another file, or move that one away";
    Err(Error::new(Code::FileExists, message).hint(next))
}

/// Checks that the panel can move, asks the owner, and turns on the publishing of the ledger.
fn agree(site: &Site<'_>, panel: &PanelHome, session: &Session) -> Result<()> {
    let Some(settings) = site.signed_settings(panel, session)? else {
        return Err(unsigned("The owner has not signed the panel's settings"));
    };
    let claims = Claims::open(panel, site.host)?;
    if let Some(key) = settings
        .keys
        .values()
        .find(|it| !it.starts_with(panel.keys()))
    {
        let message = format!("The key {} would stay behind.", quote::path(key));
        return Err(usage(
            message,
            "move it to the panel's keys/, and correct its settings",
        ));
    }
    let signed = SignedSettings::require(&panel.settings())?;
    let mut document = Document::parse(Some(signed.text()), panel)?;
    if Document::read(panel, Some(signed.text()))?.text() != document.text() {
        let message = "The panel's settings have edits that the owner has not signed.";
        return Err(usage(message, "undo them, or sign them: git quorum start"));
    }
    // The new machine knows none of the clones that show whether this panel was restored.
    recover(site, panel, Gap::Behind)?;
    ensure_may_vote(site, panel)?;

    let mut plan = vec![
        "The panel stops here. Its keys, and the secrets that its settings name, go into the file."
            .to_owned(),
        "Your own key and the logins of the reviewers stay here.".to_owned(),
    ];
    if !document.publishes_ledger() {
        plan.push("The panel will publish its ledger on the forge, with all findings.".to_owned());
    }
    let charter = session.charter()?.1;
    require_key_or_word(site, (panel, charter), "export the panel", &plan)?;
    claims.probe()?;
    if !document.publishes_ledger() {
        let owner = Owner::unlock(site, panel, charter)?;
        let mirror = document.table(&["mirror"])?;
        mirror.insert("publish_ledger", toml_edit::value(true));
        save_settings(site, (session.ledger(), panel), &document, &owner.signer)?;
    }
    let reason = "The panel is exported to another machine.".to_owned();
    announce(site, session, EventKind::Removing, reason)
}

/// Makes sure that no thread of the service still signs for a panel. Returns whether the service
/// has ended for good.
fn end_panel(site: &Site<'_>, panel: &PanelHome, notes: &mut Vec<Note>) -> Result<bool> {
    panel.retire()?;
    let service = site.service();
    let was_served = service.stop()?;
    checks_directory::remove(&panel.0)?;
    if was_served && !site.home.panels()?.is_empty() {
        service.start(None, notes)?;
        return Ok(false);
    }
    Ok(was_served)
}

fn write(site: &Site<'_>, panel: &PanelHome, mut file: NewExport) -> Result<()> {
    let bundle = panel.0.join(BUNDLE);
    // Git leaves this file behind if it is killed.
    remove_if_present(&panel.0.join(format!("{BUNDLE}.lock")))?;
    site.open(&panel.repository())?.bundle_all(&bundle)?;
    file.add(Path::new(BUNDLE), &bundle)?;
    remove_if_present(&bundle)?;
    for top in MOVED.map(|name| panel.0.join(name)) {
        if !top.exists() {
            continue;
        }
        for entry in walkdir::WalkDir::new(&top) {
            let path = entry
                .map_err(|it| Error::file(&top, it.into()))?
                .into_path();
            if let Ok(relative) = path.strip_prefix(&panel.0)
                && path.is_file()
            {
                file.add(relative, &path)?;
            }
        }
    }
    for copy in SignedSettings::require(&panel.settings())?.files() {
        file.add(&path_of_copy(copy), copy)?;
    }
    lfs::export(site, panel, &mut file)?;
    file.finish()
}
