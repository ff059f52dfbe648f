//! `stop`: ends the service, or takes one repository out of it.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::PANEL_KEY;
use git_quorum_repository::store::find_ledgers;
use git_quorum_team::background::Stopped;
use git_quorum_team::runtime::events::EventKind;
use git_quorum_team::session::Session;
use git_quorum_team::{Answer, Note, Result, instructions};

use super::announce::announce;
use super::attach::detach;
use super::locate::{Situation, Tie};
use super::machines::operator;
use super::main_branch::main_branch;
use super::moving::departure::move_of_clone;
use super::owner::require_key_or_word;
use super::request::{Site, usage};
use crate::service::daemon::Service;
use crate::service::forge::MirrorState;
use crate::service::forge::requests::STATUS;
use crate::service::state::{SignedSettings, StateFile, checks_directory, own_witness};

/// Ends the service of this user. Nothing lands until the next `start`.
pub fn stop(service: &Service<'_>) -> Result<Answer<Stopped>> {
    let ended = service.stop()?;
    StateFile::STARTED.remove(&service.home.0)?;
    for panel in service.home.panels()? {
        checks_directory::remove(&panel.home.0)?;
    }
    Ok(Answer::yes(Stopped {
        ended,
        panels: names(service)?,
        ..Stopped::default()
    }))
}

pub(super) fn names(service: &Service<'_>) -> Result<Vec<String>> {
    Ok(service.home.panels()?.iter().map(|it| it.name()).collect())
}

/// Undoes `start` in a clone. The ledger stays, in the clone and in the panel's directory.
pub fn remove(site: &Site<'_>) -> Result<Answer<Stopped>> {
    let (mut view, mut note) = (Stopped::default(), None);
    let situation = Situation::of(site)?;
    if works_through_forge(site, situation)? {
        let message =
            "The panel of this clone does not run on this machine, so nothing was removed.";
        let next = "run the command on the panel's machine; after an export that nobody has \
                    imported, first run here: git quorum start --cancel-export";
        return Err(usage(message, next));
    }
    let ledger = match situation {
        Situation::Own(ledger) if site.home.panel(ledger).is_untried() => {
            site.require_owner("remove the panel")?;
            site.repo.unset_config(PANEL_KEY)?;
            ledger
        }
        Situation::Own(ledger) if site.is_machine(ledger)? => {
            note = release_machine(site, ledger)?;
            ledger
        }
        Situation::Own(ledger) | Situation::Lost(ledger) => {
            note = release_clone(site, ledger)?;
            view.edited = instructions::remove(site.repo.work_dir())?;
            ledger
        }
        Situation::Team(ledger) if SignedSettings::exists(&site.home.panel(ledger).settings()) => {
            site.require_owner("remove the panel")?;
            let plan = ["The reviewers stop. They stay in the team's charter.".to_owned()];
            site.confirm(&plan)?;
            let session = Session::open(site.repo.clone(), site.context)?;
            announce(site, &session, EventKind::Removing, plan.concat())?;
            ledger
        }
        Situation::Team(_) => {
            return Err(usage(
                "This clone has no panel.",
                "to take it out of its team: git quorum uninstall --all",
            ));
        }
        _ => {
            return Err(usage(
                "This clone has no panel.",
                "to end the service: git quorum stop",
            ));
        }
    };
    let (panel, service) = (site.home.panel(ledger), site.service());
    panel.retire()?;
    view.panels = names(&service)?;
    view.ended = view.panels.is_empty() && service.stop()?;
    if let Err(error) = checks_directory::remove(&panel.0) {
        // A job may still be ending there. The system cleans its temporary directories.
        tracing::warn!(%error, "the directory of the checks stays");
    }
    view.kept = Some(panel.0).filter(|directory| directory.exists());
    Ok(Answer::yes(view).notes(note))
}

/// Returns whether the panel has moved away, or this is the clone of an owner on another machine.
fn works_through_forge(site: &Site<'_>, situation: Situation) -> Result<bool> {
    if let Some((_, record)) = move_of_clone(site)? {
        return Ok(!record.may_sign());
    }
    Ok(matches!(situation, Situation::Lost(_)) && Tie::of(site.repo)? == Tie::Member)
}

/// Disconnects the clone of one of several machines. The project's files stay, for the others.
fn release_machine(site: &Site<'_>, ledger: EntryId) -> Result<Option<Note>> {
    let panel = site.home.panel(ledger);
    let session = site.home_session(ledger)?;
    let (_, charter) = session.charter()?;
    let mut note = None;
    if let Some(witness) = own_witness(&panel, charter) {
        let warning = format!(
            "The charter still lists the machine {}, which will count as down. An owner can \
             replace or remove it: git quorum machines -h",
            witness.domain
        );
        operator::confirm(site, &panel, charter, std::slice::from_ref(&warning))?;
        announce(site, &session, EventKind::Removing, warning.clone())?;
        note = Some(Note::Install(warning));
    }
    detach(site.repo, &main_branch(site, &session, None)?)?;
    Ok(note)
}

/// Ends the protection of a clone. Says what remains to do on the forge.
fn release_clone(site: &Site<'_>, ledger: EntryId) -> Result<Option<Note>> {
    let panel = site.home.panel(ledger);
    let has_home = panel.repository().exists();
    let session = site.home_session(ledger)?;
    let (_, charter) = session.charter()?;
    let branch = main_branch(site, &session, None)?;
    let short = RefName::shorten(&branch);
    let plan = [format!(
        "{short} will no longer be protected. The ledger stays."
    )];
    require_key_or_word(site, (&panel, charter), "remove the panel", &plan)?;
    announce(site, &session, EventKind::Removing, plan.concat())?;
    // The service may still move the branch, so only a value from before the fetch is sure to arrive.
    let landed = session.repo.read(&branch)?;
    if has_home && find_ledgers(site.repo)?.contains(&ledger) {
        // By its path, because the service may be down.
        let path = git_quorum_team::error::path_setting(&panel.repository())?;
        Session::open(site.repo.clone(), site.context)?.fetch(&path)?;
        site.repo.fetch(&path, std::slice::from_ref(&branch))?;
    }
    detach(site.repo, &branch)?;
    if has_home && let Some(commit) = landed {
        // If her work is in the way, the branch stays where it is.
        let _ = site.repo.fast_forward(&branch, commit)?;
    }
    if !charter.forge().branches.is_empty() {
        return Ok(Some(Note::Install(format!(
            "If the forge requires the status \"{STATUS}\", remove that rule, or no request can be \
             merged. Also revoke the panel's token there."
        ))));
    }
    let latest = session.repo.read(&branch)?;
    // A file that cannot be read must not stop the removal.
    let is_behind = matches!(MirrorState::read(&panel.0), Ok(Some(it)) if it.mirrored != latest);
    let warning = format!("The forge may lack the last landing. Push {short} there yourself.");
    Ok(is_behind.then_some(Note::Install(warning)))
}
