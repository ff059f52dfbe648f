//! Changes what differs between a request and a panel whose ledger exists.

use std::rc::Rc;

use git_quorum_core::charter::{Charter, RefName};
use git_quorum_core::id::EntryId;
use git_quorum_repository::quote;
use git_quorum_team::changes::forge::ending_approvals::{ended_by_charter, ended_by_settings};
use git_quorum_team::charter::propose::plan_charter;
use git_quorum_team::file::remove_if_present;
use git_quorum_team::session::Session;
use git_quorum_team::setup::install::{Install, install};
use git_quorum_team::{Code, Error, Note, Result};

use super::amend::{amend, edited, upgrade};
use super::attach::{Link, attach, authors};
use super::authority::{is_on_record, record_maintainers};
use super::charter::{Wishes, check_of};
use super::copies::{relocate, restore_modes};
use super::document::{Document, difference};
use super::forge::branches::BranchChange;
use super::forge::ci::{self, CiSurvey};
use super::forge::connection::Connection;
use super::forge::mode::{ModeChange, check_same_mode};
use super::forge::rename::Rename;
use super::forge::token::TOKEN_FILE;
use super::forge::{maintainers, request_table};
use super::lost_entries::recover;
use super::main_branch::main_branch;
use super::moving::settings::lacks_owner_key;
use super::owner::{self, Owner};
use super::owners::further_owners;
use super::request::{Site, Start, usage};
use super::running::{renew_after_failure, save_settings};
use crate::service::panel::settings::Settings;
use crate::service::restore::Gap;
use crate::service::state::{
    Address, Label, Move, PanelHome, SignedSettings, check_signature, for_repair,
};

/// A panel after an update.
pub(super) struct Updated {
    pub document: Document,
    pub charter: Charter,
    /// What has changed, a line each.
    pub changes: Vec<String>,
    pub notes: Vec<Note>,
    /// Whether the branch has entered or left pull-request mode.
    pub changes_mode: bool,
    /// The project's CI. It is empty in direct mode.
    pub ci: Rc<CiSurvey>,
}

/// Brings settings, charter, gate, service and clone up to date. `is_new` says that the owner has
/// just created the ledger, or that the panel has just arrived on this machine.
pub(super) fn update(
    site: &Site<'_>,
    (request, forge): (&Start, Option<&Connection>),
    ledger: EntryId,
    is_new: bool,
) -> Result<Updated> {
    let panel = site.home.panel(ledger);
    recover(site, &panel, Gap::Forked)?;
    let session = site.session_of(&panel)?;
    let charter = session.charter()?.1.clone();
    let (branch, rename) = choose_branch(site, (&panel, &session), request)?;
    let stored = for_repair(SignedSettings::read(&panel.settings()))?;
    let signed = stored
        .as_ref()
        .filter(|it| check_signature(it, &panel, &session, true).is_ok());
    if let Some(signed) = signed {
        restore_modes(site, &panel, signed).map_err(|error| Error::file(&panel.0, error))?;
    }
    let signed = signed.map(SignedSettings::text);
    // An agent may start the service again. Edits that it cannot sign must not keep it from that.
    let mut document = match signed {
        Some(text) if !site.has_owner() => Document::parse(Some(text), &panel)?,
        _ => Document::read(&panel, signed)?,
    };
    if let Some(stored) = &stored
        && signed.is_none()
    {
        document = Document::parse(Some(&relocate(site, &document.text(), stored)?), &panel)?;
    }
    let check = request.check.as_deref().or(check_of(&charter));
    let survey = match (forge, signed) {
        (Some(forge), _) => Rc::clone(&forge.ci),
        (None, Some(text)) if document.has_pull_requests() => {
            Rc::new(survey_ci(site, &session, text, &branch, request)?)
        }
        (None, _) => Rc::default(),
    };
    let choice = ci::choose(site, Some(&document), request, &survey)?;
    request_table::apply(
        &mut document,
        site,
        (request, forge),
        choice.as_ref(),
        check.is_some(),
    )?;
    if rename.is_some() {
        document.set_mirror_branch(RefName::shorten(&branch))?;
    }
    let lacks_owner_key = lacks_owner_key(site, &panel)?;
    let is_edited = Some(&*document.text()) != signed;
    if is_edited {
        site.require_owner("change the panel")?;
        document.record_environment(site)?;
        document.check(site, &panel)?;
    } else if site.has_owner() && !lacks_owner_key {
        renew_after_failure(site, &panel, &mut document)?;
    }
    let old_branch = rename.as_ref().map_or(&*branch, |it| it.old.as_str());
    let mut mode = None;
    let mut further = BranchChange::default();
    let mut notes = Vec::new();
    match forge {
        Some(forge) => {
            let branches = (old_branch, branch.as_str());
            mode = ModeChange::plan(site, (&panel, &session), branches, (&document, forge))?;
            further = BranchChange::plan(&session, &request.branches, forge, panel.is_untried())?;
            if !document.has_pull_requests() {
                further.check_none_stays(&charter, old_branch)?;
            }
        }
        None => notes.extend(check_same_mode(&charter, &document, is_edited)?),
    }
    // Links may have changed since her last run. Nobody else can sign that.
    let landed = if site.has_owner() && (is_edited || !is_new) && !lacks_owner_key {
        session.ref_value(&branch)?
    } else {
        None
    };
    // Nobody proposes in the clone on a server, so it needs no author, which the owner would sign.
    let new_authors = if lacks_owner_key && request.authors.is_empty() {
        Vec::new()
    } else {
        authors(site.repo, Some(&charter), &request.authors)?
    };
    let wishes = Wishes {
        panel: &panel,
        document: &document,
        authors: new_authors,
        owners: &request.owners,
        check,
        follows_settings: is_edited || forge.is_some(),
        commit: landed.map(|commit| (&session.repo, commit)),
    };
    let mut edits = wishes.edits(&charter)?;
    edits.extend(rename.iter().flat_map(|it| it.edits(&charter)));
    edits.extend(further.edits(&charter)?);
    let text = document.text();
    let mut changes = difference(signed.unwrap_or_default(), &text);
    if !edits.is_empty() {
        changes.extend(
            plan_charter(&session, &edited(edits.clone(), &[]))?
                .view
                .changes,
        );
    }
    changes.extend(mode.iter().flat_map(|it| it.lines(&charter)));
    changes.extend(further.lines());
    if let Some(forge) = forge
        && !forge.is_token_in(&panel)
        && text.contains(TOKEN_FILE)
    {
        let login = forge.access.login_name();
        changes.push(format!("The panel gets a new {login} for the forge."));
    }
    if Document::parse(signed, &panel)?.publishes_ledger()
        && !document.publishes_ledger()
        && (Move::read(&panel)?.is_some() || !further_owners(&charter).is_empty())
    {
        changes.push(
            "Members who work through the forge are CUT OFF, because they reach the panel only \
             through its published ledger."
                .to_owned(),
        );
    }
    if !panel.is_in_use() && !is_new {
        changes.push("The service runs this panel.".to_owned());
    }
    // A list that an older version has left out of the ledger waits until the owner signs anyway.
    let records_maintainers = !is_on_record(&session, &document)
        && (is_edited || !request.requests.maintainers.is_empty());
    if records_maintainers {
        changes.push("The ledger records who the maintainers are.".to_owned());
    }
    let tally = &session.loaded.tally;
    // The first list of maintainers needs a charter that is not the genesis.
    let restates_charter = records_maintainers && tally.charter_in_force() == ledger;
    if !edits.is_empty() || !further.forge_edits().is_empty() || restates_charter {
        changes.extend(ended_by_charter(tally, &charter));
    }
    if is_edited {
        changes.extend(ended_by_settings(tally, &document.maintainers(), false));
    }
    let is_only_renewal = !is_edited && edits.is_empty() && forge.is_none() && panel.is_in_use();
    if !changes.is_empty() || is_edited {
        site.require_owner("change the panel")?;
        if !request.requests.maintainers.is_empty() {
            site.tell(maintainers::TRUST);
        }
        match site.confirm(&changes) {
            // The panel goes on without her passphrase.
            Err(declined) if is_only_renewal && declined.code == Code::NotConfirmed => {
                (document, changes) = (Document::parse(signed, &panel)?, Vec::new());
            }
            confirmed => {
                confirmed?;
                let owner = Owner::unlock(site, &panel, &charter)?;
                if let Some(mode) = &mode {
                    if mode.begins_period() {
                        // The gate runs the service's program, which must know the new format.
                        site.service().start(request.port, &mut notes)?;
                        upgrade(site, &panel, &owner)?;
                    }
                    mode.prepare(site, &panel)?;
                }
                if let Some(rename) = &rename {
                    rename.copy_branch(site, &panel, &charter)?;
                }
                let mut forge_edits = further.forge_edits();
                forge_edits.extend(mode.as_ref().and_then(ModeChange::edit));
                amend(site, (&panel, &owner), edits, &forge_edits)?;
                further.copy_into(site, &panel)?;
                if let Some(mode) = &mode {
                    mode.follow_forge(site, &panel)?;
                }
                if records_maintainers {
                    record_maintainers(site, &panel, &owner, &document)?;
                }
                save_token(&panel, &document, forge)?;
                save_settings(site, (ledger, &panel), &document, &owner.signer)?;
                further.hold_green_statuses()?;
            }
        }
    } else if site.owner_key.is_some() {
        // The clone will remember the path.
        Owner::unlock(site, &panel, &charter)?;
    }

    notes.extend(rename.map(|Rename { old, new }| {
        Note::Install(format!(
            "{new} has taken the place of {old}. Propose open changes again, and correct AGENTS.md."
        ))
    }));
    let address = site.service().start(request.port, &mut notes)?;
    let charter = site.session_of(&panel)?.charter()?.1.clone();
    if panel.is_untried() {
        put_in_use(site, &panel, &branch)?;
    } else {
        let rules = (&charter, &document);
        notes.extend(connect(site, ledger, &address, &branch, rules)?);
    }
    notes.extend(note_on_unsigned_edits(&panel, signed, &document));
    Ok(Updated {
        charter,
        document,
        changes,
        notes,
        changes_mode: mode.is_some(),
        ci: survey,
    })
}

/// Says so if the settings file differs from the settings in use.
pub(super) fn note_on_unsigned_edits(
    panel: &PanelHome,
    signed: Option<&str>,
    in_use: &Document,
) -> Option<Note> {
    if Document::read(panel, signed).is_ok_and(|it| it.text() == in_use.text()) {
        return None;
    }
    let file = quote::path(panel.settings());
    Some(Note::Install(format!(
        "{file} has edits that the owner has not signed, so they are not used."
    )))
}

/// Reads the project's CI in a run that must also work without the forge. It asks the forge only to
/// check the names in the options, and to show the owner which workflows are disabled.
pub(super) fn survey_ci(
    site: &Site<'_>,
    session: &Session,
    signed: &str,
    branch: &str,
    request: &Start,
) -> Result<CiSurvey> {
    let file = site.home.panel(session.ledger()).settings();
    // This run may be about to repair the settings or the token. If not, the trial reports them.
    let Ok(settings) = Settings::parse(signed, &file, site.host) else {
        return Ok(CiSurvey::default());
    };
    let (Some(requests), Some(tip)) = (&settings.pull_requests, session.ref_value(branch)?) else {
        return Ok(CiSurvey::default());
    };
    let short = RefName::shorten(branch);
    let lists = [&request.requests.expect, &request.requests.ignore];
    let has_names = lists.into_iter().flatten().any(|names| !names.is_empty());
    let of_files = CiSurvey::of_files(&session.repo, requests.forge.kind, short, tip)?;
    if !has_names && !site.has_owner() {
        return Ok(of_files);
    }
    match requests.connect(&settings.git(session.repo.environment())?) {
        Ok(forge) if has_names => CiSurvey::of_forge(&session.repo, &*forge, short, tip),
        Ok(forge) => Ok(of_files.with_states(&*forge)),
        Err(_) => Ok(of_files),
    }
}

/// Gives a panel the token of this run. Removes a token that its settings do not use.
fn save_token(panel: &PanelHome, document: &Document, forge: Option<&Connection>) -> Result<()> {
    if !document.text().contains(TOKEN_FILE) {
        return remove_if_present(&panel.0.join(TOKEN_FILE));
    }
    forge.map_or(Ok(()), |forge| forge.give_token_to(panel))
}

/// Returns the full name of the panel's main branch. Without `--protect` it stays.
fn choose_branch(
    site: &Site<'_>,
    (panel, session): (&PanelHome, &Session),
    request: &Start,
) -> Result<(String, Option<Rename>)> {
    if let Some(Label { branch, .. }) = for_repair(panel.label())? {
        if let Some(rename) = Rename::of(site, session, &branch, request)? {
            return Ok((rename.new.to_string(), Some(rename)));
        }
        if request.protect.is_none() && session.covers(&branch)? {
            return Ok((branch, None));
        }
    }
    let branch = main_branch(site, session, request.protect.as_deref())?;
    if site.open(&panel.repository())?.read(&branch)?.is_none() {
        let next = format!("propose its first commit: git quorum propose --wait --onto {branch}");
        return Err(usage(format!("The panel has no {branch} yet."), &next));
    }
    Ok((branch, None))
}

/// Installs the gate, and attaches the clone. Only behind its gate does the repository get a token.
pub(super) fn connect(
    site: &Site<'_>,
    ledger: EntryId,
    address: &Address,
    branch: &str,
    (charter, document): (&Charter, &Document),
) -> Result<Vec<Note>> {
    let panel = site.home.panel(ledger);
    let gate = Install::Server {
        program: site.home.program(),
        ledger: Some(ledger),
        auto_land: true,
    };
    install(&site.open(&panel.repository())?, &gate)?;
    panel.ensure_token()?;
    put_in_use(site, &panel, branch)?;
    let owner = owner::name_in(site, &panel, charter)?;
    let authors = authors(site.repo, Some(charter), &[])?;
    let author = authors.first().map(|(name, _)| name);
    let link = Link {
        owner: &owner,
        ledger,
        address,
        author: author.filter(|name| charter.member(name).is_some()),
        branch,
        has_mirror: document.mirror().is_some(),
    };
    attach(site, &link)
}

pub(super) fn put_in_use(site: &Site<'_>, panel: &PanelHome, branch: &str) -> Result<()> {
    panel.put_in_use(&Label {
        name: site.name(),
        branch: branch.to_owned(),
    })
}
