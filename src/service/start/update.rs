//! Changes what differs between a request and a panel whose ledger exists.

use super::attach::{Link, attach, authors};
use super::charter::{Wishes, check_of};
use super::copies::{relocate, restore_modes};
use super::document::{Document, difference};
use super::lost_entries::{ensure_may_vote, recover};
use super::own_clone;
use super::owner::Owner;
use super::rename::Rename;
use super::request::{Site, Start, usage};
use super::running::{renew_after_failure, save_settings};
use crate::charter::{Charter, RefName, RefPattern};
use crate::client::changes::draft::approval;
use crate::client::changes::overruling::ReviewOptions;
use crate::client::changes::review::review_with;
use crate::client::charter::edit::CharterEdit;
use crate::client::charter::file::parse_pattern;
use crate::client::charter::propose::{NextCharter, ProposeCharter, plan_charter, propose_charter};
use crate::client::error::path_setting;
use crate::client::runtime::sync::sync;
use crate::client::session::Session;
use crate::client::setup::install::{Install, install};
use crate::client::{Code, Error, NextStep, Note, Participant, Result, WriteOptions, Writer};
use crate::id::EntryId;
use crate::quote;
use crate::reader::read_text;
use crate::service::panel::context_of_panel;
use crate::service::restore::Gap;
use crate::service::state::{Address, Label, PanelHome};
use crate::service::state::{SignedSettings, for_repair};

/// How many times each voter syncs at most, until a charter is decided.
const SYNCS: usize = 6;

/// A panel after an update.
pub(super) struct Updated {
    pub document: Document,
    pub charter: Charter,
    /// What has changed, a line each.
    pub changes: Vec<String>,
    pub notes: Vec<Note>,
}

/// Reads the settings file of a panel. If it is gone, its signed copy takes its place.
pub(super) fn read_document(panel: &PanelHome, signed: Option<&str>) -> Result<Document> {
    match read_text(&panel.settings(), 1 << 20) {
        Ok(text) => Document::parse(Some(&text), panel),
        Err(error) if error.is_missing() => Document::parse(signed, panel),
        Err(error) => Err(Error::input(error, Code::BadConfig)),
    }
}

/// Brings settings, charter, gate, service and clone up to date. `is_new` says that the owner has
/// just created the ledger.
pub(super) fn update(
    site: &Site<'_>,
    request: &Start,
    ledger: EntryId,
    is_new: bool,
) -> Result<Updated> {
    let panel = site.home.panel(ledger);
    own_clone::ensure(site, (ledger, &panel), &path_setting(&panel.repository())?)?;
    recover(site, &panel, Gap::Forked)?;
    let session = site.session_of(&panel)?;
    let charter = session.charter()?.1.clone();
    let (branch, rename) = choose_branch(site, (&panel, &session), request)?;
    let stored = for_repair(SignedSettings::read(&panel.settings()))?;
    let signed = stored
        .as_ref()
        .filter(|it| it.check(&session, true).is_ok());
    if let Some(signed) = signed {
        restore_modes(site, &panel, signed).map_err(|error| Error::file(&panel.0, error))?;
    }
    let signed = signed.map(SignedSettings::text);
    // An agent may start the service again. Edits that it cannot sign must not keep it from that.
    let mut document = match signed {
        Some(text) if !site.has_owner() => Document::parse(Some(text), &panel)?,
        _ => read_document(&panel, signed)?,
    };
    if let Some(stored) = &stored
        && signed.is_none()
    {
        document = Document::parse(Some(&relocate(site, &document.text(), stored)?), &panel)?;
    }
    let check = request.check.as_deref().or(check_of(&charter));
    document.apply(site, request, check.is_some())?;
    if rename.is_some() {
        document.set_mirror_branch(RefName::shorten(&branch))?;
    }
    let is_edited = Some(&*document.text()) != signed;
    if is_edited {
        site.require_owner("change the panel")?;
        document.record_environment(site)?;
        document.check(site, &panel)?;
    } else if site.has_owner() {
        renew_after_failure(site, &panel, &mut document)?;
    }
    // Links may have changed since her last run. Nobody else can sign that.
    let landed = if site.has_owner() && !is_new {
        session.ref_value(&branch)?
    } else {
        None
    };
    let wishes = Wishes {
        panel: &panel,
        document: &document,
        authors: authors(site.repo, Some(&charter), &request.authors)?,
        check,
        commit: landed.map(|commit| (&session.repo, commit)),
    };
    let mut edits = wishes.edits(&charter)?;
    edits.extend(rename.iter().flat_map(|it| it.edits(&charter)));
    let next = next_charter(edits);
    let text = document.text();
    let mut changes = difference(signed.unwrap_or_default(), &text);
    if let Some(next) = &next {
        changes.extend(plan_charter(&session, next)?.view.changes);
    }
    if !panel.is_in_use() && !is_new {
        changes.push("The service runs this panel.".to_owned());
    }
    let is_only_renewal = !is_edited && next.is_none() && panel.is_in_use();
    if !changes.is_empty() || is_edited {
        site.require_owner("change the panel")?;
        match site.confirm(&changes) {
            // The panel goes on without her passphrase.
            Err(declined) if is_only_renewal && declined.code == Code::NotConfirmed => {
                (document, changes) = (Document::parse(signed, &panel)?, Vec::new());
            }
            confirmed => {
                confirmed?;
                let owner = Owner::unlock(site, &panel, &charter)?;
                if let Some(rename) = &rename {
                    rename.copy_branch(site, &panel, &charter)?;
                }
                if let Some(next) = next {
                    amend(site, &panel, &owner, next)?;
                }
                save_settings(site, (ledger, &panel), &document, &owner.signer)?;
            }
        }
    } else if site.owner_key.is_some() {
        // The clone will remember the path.
        Owner::unlock(site, &panel, &charter)?;
    }

    let mut notes = Vec::from_iter(rename.map(|Rename { old, new }| {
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
    if !read_document(&panel, signed).is_ok_and(|it| it.text() == document.text()) {
        let file = quote::path(panel.settings());
        notes.push(Note::Install(format!(
            "{file} has edits that the owner has not signed, so they are not used."
        )));
    }
    Ok(Updated {
        charter,
        document,
        changes,
        notes,
    })
}

pub(super) fn next_charter(edits: Vec<CharterEdit>) -> Option<NextCharter> {
    (!edits.is_empty()).then_some(NextCharter::Edited {
        edit: CharterEdit::Several(edits),
        quorum: None,
    })
}

/// Returns the full name of the branch that a panel will guard. Without `--protect` it stays.
fn choose_branch(
    site: &Site<'_>,
    (panel, session): (&PanelHome, &Session),
    request: &Start,
) -> Result<(String, Option<Rename>)> {
    let (_, charter) = session.charter()?;
    if let Some(Label { branch, .. }) = for_repair(panel.label())? {
        if let Some(rename) = Rename::of(site, session, &branch, request)? {
            return Ok((rename.new.to_string(), Some(rename)));
        }
        if request.protect.is_none() && session.covers(&branch)? {
            return Ok((branch, None));
        }
    }
    let branch = protected_branch(charter, request)?;
    if site.open(&panel.repository())?.read(&branch)?.is_none() {
        let next = format!("propose its first commit: git quorum propose --wait --onto {branch}");
        return Err(usage(format!("The panel has no {branch} yet."), &next));
    }
    Ok((branch, None))
}

/// Returns the full name of the branch that a panel guards.
pub(super) fn protected_branch(charter: &Charter, request: &Start) -> Result<String> {
    let asked = request.protect.as_deref().map(parse_pattern).transpose()?;
    let mut branches = charter.protected().iter().filter(|it| it.exact().is_some());
    let is_meant = |it: &&RefPattern| asked.as_ref().is_none_or(|asked| asked == *it);
    let next = "if the forge has renamed it, run `git fetch --prune origin` and repeat this; \
                otherwise propose it, and approve that as the owner: git quorum charter protect BRANCH";
    match branches.find(is_meant) {
        Some(branch) => Ok(branch.to_string()),
        None => Err(usage("The charter does not protect that branch.", next)),
    }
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
    let author = authors(site.repo, Some(charter), &[])?.into_iter().next();
    let (author, _) = author.ok_or_else(|| Error::internal("The clone has no author."))?;
    let link = Link {
        ledger,
        address,
        author: &author,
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

/// Proposes a charter as the owner, overrides, and casts the votes.
///
/// The service may not be able to cast them: its settings can name a program that is gone.
fn amend(site: &Site<'_>, panel: &PanelHome, owner: &Owner, next: NextCharter) -> Result<()> {
    ensure_may_vote(site, panel)?;
    let session = site.session_of(panel)?;
    let clone = session.repo.clone();
    let voters = Vec::from_iter(session.charter()?.1.voters().map(|it| it.name.clone()));
    let mut writer = Writer::open(session, site.context, &owner.options())?;
    let request = ProposeCharter {
        next,
        title: "Change the panel".to_owned(),
        text: String::new(),
        approve: false,
    };
    let proposal = propose_charter(&mut writer, &request)?.view.proposal.id;
    let node = writer.session().loaded.tally.dag().charter(proposal);
    let mut options = ReviewOptions::default();
    (options.seen, options.overrides) = (node.map(|it| it.digest.to_string()), true);
    let review = approval(proposal, "The owner ran `git quorum start`.");
    review_with(&mut writer, review, &options)?;
    drop(writer);

    let context = context_of_panel(site.context, &panel.0);
    let own = Vec::from_iter(voters.into_iter().filter(|name| panel.key(name).exists()));
    for name in own.iter().cycle().take(SYNCS * own.len()) {
        let session = Session::open(clone.clone(), &context)?;
        if session.loaded.tally.is_decided(proposal) {
            return Ok(());
        }
        let options = WriteOptions {
            member: Some(name.to_string()),
            key: Some(panel.key(name)),
            ..WriteOptions::default()
        };
        sync(&mut Participant::open(session, &context, &options)?)?;
    }
    let message = "The new charter is proposed, and not decided yet.";
    let next = "wait a minute, and repeat the command; after lost keys: git quorum start --again";
    Err(Error::new(Code::NotDecided, message).next(NextStep::Do(next.to_owned())))
}
