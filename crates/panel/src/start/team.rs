//! `start` in the clone of a team's member: runs reviewers here, and proposes them as members.

use std::rc::Rc;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::wording::with_commas;
use git_quorum_team::charter::propose::{ProposeCharter, propose_charter};
use git_quorum_team::file::create_private_directory;
use git_quorum_team::session::Session;
use git_quorum_team::{Note, Result, WriteOptions, Writer, choose_remote};

use super::amend::edited;
use super::charter::Wishes;
use super::detect;
use super::document::Document;
use super::document::difference;
use super::main_branch::main_branch;
use super::own_clone;
use super::request::{RequestOptions, Site, Start, usage};
use super::running::{renew_after_failure, save_settings};
use super::update::{Updated, put_in_use};
use crate::service::state::{SignedSettings, for_repair};

/// Sets up the panel. Also returns the proposal that the team must approve, if one is needed.
pub(super) fn update(
    site: &Site<'_>,
    request: &Start,
    ledger: EntryId,
) -> Result<(Updated, Option<EntryId>)> {
    check_is_about_reviewers(request)?;
    let options = WriteOptions {
        key: site.owner_key.map(Into::into),
        ..WriteOptions::default()
    };
    let session = Session::open(site.repo.clone(), site.context)?;
    let mut writer = Writer::open(session, site.context, &options)?;
    let charter = writer.session().charter()?.1.clone();
    if !charter.version().has_comments {
        let message = "A panel needs a ledger of format version 2 or later.";
        return Err(usage(
            message,
            "propose that first: git quorum charter upgrade",
        ));
    }
    let panel = site.home.panel(ledger);
    let signed = for_repair(SignedSettings::read(&panel.settings()))?;
    let signed = signed.as_ref().map(SignedSettings::text);
    let mut document = Document::read(&panel, signed)?;
    check_runs_here(request, &document.reviewers()?)?;
    let mut request = request.clone();
    if request.reviewers.is_empty() && signed.is_none() {
        detect::add_reviewers(site, &mut request)?;
        request.setup = None;
    }
    document.apply(site, &request, false)?;
    if Some(&*document.text()) != signed {
        document.record_environment(site)?;
        document.check(site, &panel)?;
    } else if site.has_owner() {
        renew_after_failure(site, &panel, &mut document)?;
    }
    let Some(remote) = choose_remote(site.repo, None)? else {
        let next = "add the team's remote: git remote add origin URL";
        return Err(usage("This clone has no remote.", next));
    };
    let changes = difference(signed.unwrap_or_default(), &document.text());
    if Some(&*document.text()) != signed {
        site.confirm(&changes)?;
        create_private_directory(&panel.0)?;
        let identity = git_quorum_team::Identity::resolve(site.repo, &options)?;
        let (_, signer) = identity.signer(writer.session(), site.context)?;
        save_settings(site, (ledger, &panel), &document, &signer)?;
    }
    own_clone::ensure(site, (ledger, &panel), &remote)?;
    let wishes = Wishes {
        commit: None,
        panel: &panel,
        document: &document,
        authors: Vec::new(),
        owners: &[],
        check: None,
        follows_settings: false,
    };
    let mut proposal = None;
    let edits = wishes.edits(&charter)?;
    if !edits.is_empty() {
        let request = ProposeCharter {
            next: edited(edits, &[]),
            title: format!(
                "Let programs review: {:.150}",
                with_commas(document.reviewers()?)
            ),
            text: String::new(),
            approve: true,
        };
        proposal = Some(propose_charter(&mut writer, &request)?.view.proposal.id);
    }
    let mut notes = Vec::new();
    if !charter.forge().branches.is_empty() {
        let warning = "These reviewers read no pull request, because they do not watch the forge. \
                       For reviewers on other machines: git quorum machines -h";
        notes.push(Note::Install(warning.to_owned()));
    }
    site.service().start(request.port, &mut notes)?;
    // A team may protect only patterns.
    let branch =
        main_branch(site, writer.session(), request.protect.as_deref()).unwrap_or_default();
    put_in_use(site, &panel, &branch)?;
    let updated = Updated {
        document,
        charter,
        changes,
        notes,
        changes_mode: false,
        ci: Rc::default(),
    };
    Ok((updated, proposal))
}

pub(super) fn check_is_about_reviewers(request: &Start) -> Result<()> {
    let is_about_ledger =
        request.check.is_some() || !request.authors.is_empty() || !request.owners.is_empty();
    let is_about_forge = request.mirror.is_some()
        || request.pull_requests.is_some()
        || request.app.is_some()
        || request.requests != RequestOptions::default();
    if is_about_ledger || request.again || is_about_forge {
        let message = "This is a team's ledger, so `start` adds only reviewers.";
        return Err(usage(
            message,
            "propose other changes: git quorum charter -h",
        ));
    }
    Ok(())
}

/// Fails if an option is about a reviewer of another panel, which these settings cannot reach.
fn check_runs_here(request: &Start, reviewers: &[MemberName]) -> Result<()> {
    let mut removed = request.removed_reviewers.iter();
    if let Some(name) = removed.find(|name| !reviewers.contains(name)) {
        let message = format!("No reviewer {name} runs on this machine.");
        let next = format!(
            "take it out of the settings of its panel, and propose its removal: \
             git quorum charter remove-member {name}"
        );
        return Err(usage(message, &next));
    }
    if let Some(name) = request.logins.first()
        && reviewers.is_empty()
        && request.reviewers.is_empty()
    {
        let message = format!("No reviewer {name} runs on this machine.");
        return Err(usage(message, "log it in on the machine of its panel"));
    }
    Ok(())
}
