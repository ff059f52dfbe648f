//! `start --import`: takes over an exported panel (`ledger-spec/steps.md`, "Moved panels").
//!
//! The panel is built and checked in a draft directory before this machine claims it. So a file or
//! a machine that cannot work leaves the move open.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use git_quorum_core::id::LedgerNonce;
use git_quorum_repository::repo::{PANEL_KEY, Repo, remove_all};
use git_quorum_repository::signer::new_nonce;
use git_quorum_repository::{failpoint, quote};
use git_quorum_team::background::lock;
use git_quorum_team::error::path_setting;
use git_quorum_team::file::create_private_directory;
use git_quorum_team::session::{Session, pinned_ledger};
use git_quorum_team::setup::settings::remember;
use git_quorum_team::{Code, Error, Result};

use super::claim::Claims;
use super::departure::{cancel, finish_moves, leave_for_forge, move_of_clone};
use super::export_file::{BUNDLE, Export, Header, MOVED, damaged, path_of_copy};
use super::lfs;
use super::settings::{self, lacks_owner_key};
use crate::service::panel::Report;
use crate::service::state::{Move, MoveStage, PanelHome, SignedSettings, for_repair};
use crate::start::attach::check_remote_is_free;
use crate::start::document::difference;
use crate::start::request::{Site, Start, usage};
use crate::start::running::has_failure;
use crate::start::{copies, own_clone};

/// Does what a move asks of `start`. Returns whether this run has brought the panel here. Fails if
/// the clone's panel has left.
pub(crate) fn prepare(site: &Site<'_>, request: &Start) -> Result<bool> {
    finish_moves(site.home, site.host)?;
    if let Some(file) = &request.import {
        import(site, file)?;
        return Ok(true);
    }
    let Some((ledger, record)) = move_of_clone(site)? else {
        if request.cancel_export {
            let message = "This clone has no exported panel.";
            return Err(usage(message, "run the command where you have exported it"));
        }
        return Ok(false);
    };
    let panel = site.home.panel(ledger);
    match record.stage {
        MoveStage::Arrived => renew_environment(site, &panel)?,
        MoveStage::Exported if request.cancel_export => cancel(site, ledger, record)?,
        // The other machine is lost, so a successor with new keys goes on.
        MoveStage::Gone | MoveStage::Importing if request.again && !panel.repository().exists() => {
        }
        MoveStage::Exported | MoveStage::Gone => {
            // The export has done this only for the clone in which it ran.
            leave_for_forge(site, ledger)?;
            record.ensure_may_sign()?;
        }
        MoveStage::Importing => record.ensure_may_sign()?,
    }
    Ok(request.cancel_export && site.has_owner())
}

fn import(site: &Site<'_>, file: &Path) -> Result<()> {
    let export = Export::open(file)?;
    let Header { ledger, id, .. } = export.header;
    if pinned_ledger(site.repo)?.is_some_and(|pinned| pinned != ledger) {
        return Err(of_another_project(file));
    }
    check_remote_is_free(site.repo)?;
    let panel = site.home.panel(ledger);
    let draft = site.home.draft(&format!("import-{ledger}"));
    // Two clones of this user may import at once.
    let _turn = lock::wait_for(&draft.0.with_extension("lock"))?;
    match Move::read(&panel)? {
        Some(record) if record.id == id && record.stage == MoveStage::Arrived => {}
        Some(record) if record.id == id && record.stage == MoveStage::Exported => {
            cancel(site, ledger, record)?;
        }
        Some(record) if record.id == id && record.stage == MoveStage::Importing => {
            take_over(site, (export, file), &draft, record)?;
        }
        _ if panel.repository().exists() => {
            let message = "This machine has that panel already, so nothing was imported.";
            return Err(usage(message, "to run it: git quorum start"));
        }
        earlier => {
            let record = Move {
                id,
                claimant: claimant_after(earlier)?,
                stage: MoveStage::Importing,
            };
            take_over(site, (export, file), &draft, record)?;
        }
    }
    failpoint::point("move.arrived");
    Ok(site.repo.set_config(PANEL_KEY, &ledger.to_string())?)
}

/// Returns the claimant for a new import. An interrupted import of another file may have claimed
/// its move, and only the same claimant can finish that one later.
fn claimant_after(earlier: Option<Move>) -> Result<LedgerNonce> {
    match earlier {
        Some(record) if !record.may_sign() => Ok(record.claimant),
        _ => Ok(new_nonce()?),
    }
}

/// A draft that is removed in any case, because it holds keys.
struct Discarded<'a>(&'a PanelHome);

impl Drop for Discarded<'_> {
    fn drop(&mut self) {
        if let Err(error) = remove_all(&self.0.0) {
            tracing::warn!(%error, "the draft of the import stays");
        }
    }
}

/// Builds the panel, claims it, and puts it in its place.
fn take_over(
    site: &Site<'_>,
    (export, file): (Export, &Path),
    draft: &PanelHome,
    record: Move,
) -> Result<()> {
    let panel = site.home.panel(export.header.ledger);
    let _draft = Discarded(draft);
    let mut session = build(site, (export, file), draft)?;
    claim(site, (&panel, draft), record, &mut session)?;
    put_in_place(draft, &panel)?;
    record.advance(&panel, MoveStage::Arrived)?;
    Report::request(&panel.0)
}

/// Makes a whole panel of a file, and checks that it could run here. Returns its ledger.
fn build(site: &Site<'_>, (export, file): (Export, &Path), draft: &PanelHome) -> Result<Session> {
    let Header { ledger, branch, .. } = export.header.clone();
    remove(&draft.0)?;
    create_private_directory(&draft.0)?;
    export.unpack(&draft.0)?;
    failpoint::point("move.unpacked");
    let bundle = draft.0.join(BUNDLE);
    let signed = for_repair(SignedSettings::read(&draft.settings()))?;
    let Some(signed) = signed else {
        return Err(damaged(file, "it lacks the settings"));
    };
    if !bundle.is_file() {
        return Err(damaged(file, "it lacks the ledger"));
    }
    let repository = draft.repository();
    let bare = site
        .repo
        .unbundle_to_bare(&repository, branch.as_str(), &bundle)?;
    if !shares_history(site.repo, &bare, branch.as_str())? {
        return Err(of_another_project(file));
    }
    remember(&bare, ledger, None)?;
    own_clone::ensure(site, (ledger, draft), &path_setting(&repository)?)?;
    lfs::import(site, draft)?;

    let mut new_paths = BTreeMap::new();
    for old in signed.files() {
        let new = copies::copy(site, &draft.0.join(path_of_copy(old)))?;
        new_paths.insert(old.clone(), new);
    }
    let document = settings::adapt(site, (draft, &signed), new_paths)?;
    document.check(site, draft)?;
    settings::save(site, (draft, &signed), &document)?;
    let session = site.session_of(draft)?;
    if site.signed_settings(draft, &session)?.is_none() {
        return Err(damaged(file, "the owner has not signed its settings"));
    }
    Ok(session)
}

/// Returns whether the commit that a clone has checked out is related to a branch of `bare`.
fn shares_history(clone: &Repo, bare: &Repo, branch: &str) -> Result<bool> {
    let (Some(own), Some(landed)) = (clone.resolve("HEAD")?, bare.read(branch)?) else {
        return Ok(false);
    };
    clone.copy_into(bare, &[own.to_string()])?;
    Ok(!bare.merge_bases(own, landed)?.is_empty())
}

fn claim(
    site: &Site<'_>,
    (panel, draft): (&PanelHome, &PanelHome),
    record: Move,
    session: &mut Session,
) -> Result<()> {
    create_private_directory(&panel.0)?;
    record.advance(panel, MoveStage::Importing)?;
    failpoint::point("move.claiming");
    if Claims::open(draft, site.host)?.claim(record, session)? {
        return Ok(());
    }
    record.advance(panel, MoveStage::Gone)?;
    let message = "This file was imported on another machine, or its export was cancelled. Two \
                   panels must not sign with the same keys, so nothing was imported.";
    let next = "export the panel where it runs now; if that machine is lost, the owner runs: \
                git quorum start --again";
    Err(Error::new(Code::Refused, message).hint(next))
}

/// Moves the files one by one, because a panel that returns finds the owner's key and logins there.
fn put_in_place(draft: &PanelHome, panel: &PanelHome) -> Result<()> {
    let mut paths = Vec::from(MOVED.map(|name| (draft.0.join(name), panel.0.join(name))));
    paths.extend([
        (draft.settings(), panel.settings()),
        (draft.clone_directory(), panel.clone_directory()),
        (draft.repository(), panel.repository()),
    ]);
    for (from, to) in paths {
        remove(&to)?;
        if from.exists() {
            fs::rename(&from, &to).map_err(|error| Error::file(&to, error))?;
        }
        failpoint::point("move.placing");
    }
    Ok(())
}

/// Lets the person on a server give a failing panel the variables of her shell, as the owner can.
fn renew_environment(site: &Site<'_>, panel: &PanelHome) -> Result<()> {
    if site.person.is_none() || !lacks_owner_key(site, panel)? || !has_failure(panel)? {
        return Ok(());
    }
    let Some(signed) = for_repair(SignedSettings::read(&panel.settings()))? else {
        return Ok(());
    };
    let document = settings::adapt(site, (panel, &signed), BTreeMap::new())?;
    let changes = difference(signed.text(), &document.text());
    if changes.is_empty() || document.check(site, panel).is_err() {
        return Ok(());
    }
    match site.confirm(&changes) {
        Err(declined) if declined.code == Code::NotConfirmed => return Ok(()),
        confirmed => confirmed?,
    }
    settings::save(site, (panel, &signed), &document)?;
    Report::request(&panel.0)
}

fn remove(path: &Path) -> Result<()> {
    remove_all(path).map_err(|error| Error::file(path, error))
}

fn of_another_project(file: &Path) -> Error {
    let message = format!(
        "{} holds the panel of another repository than this clone, so nothing was imported.",
        quote::path(file)
    );
    usage(
        message,
        "run the command in a new clone of the panel's forge",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_import_keeps_the_claimant_of_an_unfinished_one() {
        let claimant = LedgerNonce::new([2; 16]);
        for (stage, is_kept) in [
            (MoveStage::Importing, true),
            // The import of a void file leads here from `Importing`.
            (MoveStage::Gone, true),
            (MoveStage::Arrived, false),
        ] {
            let earlier = Move {
                id: LedgerNonce::new([1; 16]),
                claimant,
                stage,
            };
            let chosen = claimant_after(Some(earlier)).unwrap();
            assert_eq!(chosen == claimant, is_kept, "{stage:?}");
        }
    }
}
