//! `start --join`: gives this machine a gated copy of a published ledger.

use std::fs;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{PANEL_KEY, remove_all};
use git_quorum_team::background::lock;
use git_quorum_team::file::{create_private_directory, directory_of};
use git_quorum_team::session::published::{Geneses, not_published};
use git_quorum_team::session::settings::configured_member;
use git_quorum_team::session::{Session, pinned_ledger};
use git_quorum_team::setup::settings::remember;
use git_quorum_team::{Code, Error, Result};

use super::{local, operator, rules};
use crate::service::state::MachineState;
use crate::start::attach::check_remote_is_free;
use crate::start::create::ledger_refspecs;
use crate::start::detect::forge_remote;
use crate::start::forge::connection::Connection;
use crate::start::main_branch::main_branch;
use crate::start::request::{Site, Start, usage};

/// Creates the directory of the panel, unless an earlier run has. [`local::update`] does the rest.
pub(crate) fn prepare(site: &Site<'_>, request: &Start, ledger: EntryId) -> Result<Connection> {
    local::check_options(request)?;
    check_remote_is_free(site.repo)?;
    if let Some(pinned) = pinned_ledger(site.repo)?
        && pinned != ledger
    {
        let message = format!("This clone follows the ledger {pinned}, and not {ledger}.");
        let next = "check the id, or join from a new clone";
        return Err(Error::new(Code::OtherLedger, message).hint(next));
    }
    let panel = site.home.panel(ledger);
    let forge = if panel.repository().exists() {
        let session = site.home_session(ledger)?;
        if MachineState::of(&panel, session.charter()?.1).is_none() {
            let message = "The first panel of this ledger runs here, so this machine cannot join.";
            return Err(usage(message, "run the command on another machine"));
        }
        connect(site, request, &session)?
    } else {
        create(site, request, ledger)?
    };
    site.repo.set_config(PANEL_KEY, &ledger.to_string())?;
    Ok(forge)
}

/// Connects to the forge, for the ledger's main branch.
pub(super) fn connect(site: &Site<'_>, request: &Start, session: &Session) -> Result<Connection> {
    let branch = main_branch(site, session, None)?;
    let for_branch = Start {
        protect: Some(RefName::shorten(&branch).to_owned()),
        ..request.clone()
    };
    let settings = site.signed_settings(&site.home.panel(session.ledger()), session)?;
    Connection::open(site, &for_branch, settings.as_ref())
}

fn create(site: &Site<'_>, request: &Start, ledger: EntryId) -> Result<Connection> {
    let panel = site.home.panel(ledger);
    if let Some(member) = configured_member(site.repo)? {
        let message = format!("{member} signs in this clone, and a machine needs its own clone.");
        return Err(usage(
            message,
            "run the command in a new clone of the forge",
        ));
    }
    if panel.0.exists() {
        return Err(local::directory_is_used(&panel));
    }
    let session = fetch_ledger(site, ledger)?;
    if let Some(old) = session.succession()?.map(|it| it.ledger)
        && site.home.panel(old).is_in_use()
    {
        let message = format!(
            "This machine still has a panel for the earlier ledger {}, and the two would compete.",
            old.short()
        );
        return Err(usage(
            message,
            "first run in its clone: git quorum stop --remove",
        ));
    }
    rules::check_mode(session.charter()?.1)?;
    let name = local::name_in(request)?.ok_or_else(local::needs_one_reviewer)?;
    let forge = connect(site, request, &session)?;
    local::check_applicant(site, &session, &name, &forge)?;

    let draft = site.home.draft(&format!("join-{ledger}"));
    // Two clones of this user may join at once.
    let _turn = lock::wait_for(&draft.0.with_extension("lock"))?;
    remove_all(&draft.0).map_err(|error| Error::file(&draft.0, error))?;
    create_private_directory(&draft.0)?;
    let branch = forge.remote.branch.as_str();
    let mut refspecs = ledger_refspecs(site.repo)?;
    refspecs.push(format!("{}:{branch}", forge.tip));
    let bare = site
        .repo
        .copy_to_bare(&draft.repository(), branch, &refspecs)?;
    remember(&bare, ledger, None)?;
    // This key marks the directory as that of a machine.
    operator::signer(&draft)?;
    create_private_directory(directory_of(&panel.0))?;
    fs::rename(&draft.0, &panel.0).map_err(|error| Error::file(&panel.0, error))?;
    Ok(forge)
}

/// Brings the forge's copy of a ledger into the user's clone, without pinning it.
fn fetch_ledger(site: &Site<'_>, ledger: EntryId) -> Result<Session> {
    let Some(remote) = forge_remote(site.repo)? else {
        let next = "add it, and repeat the command: git remote add origin URL";
        return Err(usage("This clone has no remote for the forge.", next));
    };
    let id = ledger.to_string();
    let geneses = Geneses::find(site.repo, Some(&remote))?;
    if geneses.0.is_empty() {
        let message = "The forge has no ledger, and machines reach each other only through it.";
        let next = "the owner runs on the first machine: git quorum start --publish-ledger";
        return Err(Error::new(Code::NoLedger, message).hint(next));
    }
    if !geneses.0.contains_key(&ledger) {
        return Err(not_published(&remote, &id, &geneses));
    }
    // The service fetches later whatever this leaves out.
    geneses.fetch(site.repo, &remote, ledger)?;
    Session::open_named(site.repo.clone(), site.context, Some(&id))
}
