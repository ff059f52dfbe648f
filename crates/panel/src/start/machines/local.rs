//! `start` on one of several machines. It changes only what belongs to that machine.

use std::rc::Rc;

use git_quorum_core::charter::{AccountId, Charter, MemberName};
use git_quorum_core::id::EntryId;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_team::session::machines::witnesses;
use git_quorum_team::{Error, Note, Result, Session, parse_name};
use schemars::JsonSchema;
use serde::Serialize;
use toml_edit::value;

use super::amendment::team_document;
use super::ticket::Ticket;
use super::{models, operator, rules};
use crate::service::panel::team_settings::{replace_shared, settings_in_effect, shared_part};
use crate::service::restore::Gap;
use crate::service::state::{
    MachineState, PanelHome, SignedSettings, check_signature, for_repair, own_witness,
};
use crate::start::charter::key_in;
use crate::start::copies::restore_modes;
use crate::start::document::{Document, difference};
use crate::start::forge::connection::Connection;
use crate::start::forge::request_table;
use crate::start::locate::Situation;
use crate::start::lost_entries::recover;
use crate::start::main_branch::main_branch;
use crate::start::request::{RequestOptions, Site, Start, usage};
use crate::start::running::{renew_after_failure, save_settings};
use crate::start::update::{Updated, connect, note_on_unsigned_edits, survey_ci};

const CHANGE_FOR_ALL: &str =
    "an owner changes it for all machines: git quorum machines settings -h";

/// The machine on which `start` has run.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct OwnMachine {
    /// The name of the machine and of its reviewer.
    pub name: MemberName,
    /// What the charter says about it.
    pub state: MachineState,
    /// The argument of `machines admit`. `None` once the machine is admitted, and if this run has
    /// not asked the forge.
    pub ticket: Option<String>,
}

/// Fails if a request is meant for a machine or its ledger has machines, and this is none of them.
pub(crate) fn check_situation(
    site: &Site<'_>,
    request: &Start,
    situation: Situation,
) -> Result<()> {
    match situation {
        Situation::Lost(ledger) | Situation::Team(ledger) if !request.again => {
            refuse_outsider(site, ledger)?;
        }
        Situation::Own(ledger) if request.machine.is_some() && site.is_machine(ledger)? => {
            return Ok(());
        }
        _ => {}
    }
    if request.machine.is_some() {
        return Err(usage(
            "--machine names a machine that joins.",
            "add --join LEDGER",
        ));
    }
    Ok(())
}

fn refuse_outsider(site: &Site<'_>, ledger: EntryId) -> Result<()> {
    if witnesses(site.home_session(ledger)?.charter()?.1)
        .next()
        .is_none()
    {
        return Ok(());
    }
    let next = format!(
        "an owner manages them from here: git quorum machines -h\n\
         to add this machine, run in a new clone: \
         git quorum start --join {ledger} --reviewer NAME --token-file FILE"
    );
    Err(usage(
        "The panels of this ledger run on other machines.",
        &next,
    ))
}

/// Brings settings, gate, service and clone up to date.
pub(crate) fn update(
    site: &Site<'_>,
    request: &Start,
    forge: Option<&Connection>,
    ledger: EntryId,
) -> Result<(Updated, OwnMachine)> {
    check_options(request)?;
    let panel = site.home.panel(ledger);
    recover(site, &panel, Gap::Forked)?;
    let session = site.session_of(&panel)?;
    let charter = session.charter()?.1;
    let state = MachineState::of(&panel, charter).unwrap_or(MachineState::Waiting);
    if state == MachineState::Removed && request.join.is_some() {
        return Err(directory_is_used(&panel));
    }
    let stored = for_repair(SignedSettings::read(&panel.settings()))?;
    let valid = stored.filter(|it| check_signature(it, &panel, &session, true).is_ok());
    if let Some(valid) = &valid {
        restore_modes(site, &panel, valid).map_err(|error| Error::file(&panel.0, error))?;
    }
    let run = Run {
        site,
        request,
        forge,
        panel: &panel,
        session: &session,
        state,
        signed: valid.as_ref().map(SignedSettings::text),
    };
    let mut document = run.present_settings()?;
    let name = run.name(&document)?;
    run.check_account(&name)?;
    if state != MachineState::Removed {
        run.apply(&mut document, &name)?;
    }
    let ticket = run.ticket(&document, &name)?;
    let changes = run.save(&document)?;

    let mut notes = Vec::from_iter(note_on_unsigned_edits(&panel, run.signed, &document));
    let branch = main_branch(site, &session, None)?;
    let address = site.service().start(request.port, &mut notes)?;
    // The clone must not take the operator's key for the owner's.
    let keyless = Site {
        owner_key: None,
        command_line: site.command_line.clone(),
        ..*site
    };
    notes.extend(connect(
        &keyless,
        ledger,
        &address,
        &branch,
        (charter, &document),
    )?);
    let text = settings_in_effect(&panel, &session, &document.text())?;
    let in_effect = Document::parse(Some(&text), &panel)?;
    notes.extend(run.warnings(&in_effect)?);
    let updated = Updated {
        document: in_effect,
        charter: charter.clone(),
        changes,
        notes,
        changes_mode: false,
        ci: Rc::new(survey_ci(site, &session, &text, &branch, request)?),
    };
    Ok((
        updated,
        OwnMachine {
            name,
            state,
            ticket,
        },
    ))
}

/// One run of `start` on a machine.
struct Run<'a> {
    site: &'a Site<'a>,
    request: &'a Start,
    forge: Option<&'a Connection>,
    panel: &'a PanelHome,
    session: &'a Session,
    state: MachineState,
    /// The text of its settings, if they have a valid signature.
    signed: Option<&'a str>,
}

impl Run<'_> {
    fn charter(&self) -> Result<&Charter> {
        Ok(self.session.charter()?.1)
    }

    /// Nobody trusts a machine that waits, so anybody there may change it.
    fn may_sign(&self) -> bool {
        self.state == MachineState::Waiting || self.site.has_owner()
    }

    fn present_settings(&self) -> Result<Document> {
        match self.signed {
            // An agent may start the service again, whatever the file says.
            Some(text) if !self.may_sign() => Document::parse(Some(text), self.panel),
            Some(_) => Document::read(self.panel, self.signed),
            None => {
                let own = replace_shared(&Document::read(self.panel, None)?.text(), "")?;
                Document::parse(Some(&own), self.panel)
            }
        }
    }

    fn name(&self, document: &Document) -> Result<MemberName> {
        let asked = name_in(self.request)?;
        let Some(witness) = own_witness(self.panel, self.charter()?) else {
            let known = document.reviewers()?.into_iter().next();
            return asked.or(known).ok_or_else(needs_one_reviewer);
        };
        let name = &witness.domain;
        if asked.is_some_and(|it| it != *name) {
            // A machine that could not run has never learnt of its removal.
            if self.request.join.is_some() {
                return Err(directory_is_used(self.panel));
            }

            let message = format!("This machine has one reviewer, and its name is {name}.");
            let next = format!("to give it another program, add: --machine {name}");
            return Err(usage(message, &next));
        }
        Ok(name.clone())
    }

    fn check_account(&self, name: &MemberName) -> Result<()> {
        let charter = self.charter()?;
        match (self.forge, own_witness(self.panel, charter)) {
            _ if self.state == MachineState::Removed => Ok(()),
            (None, None) => rules::check_name_is_free(charter, name),
            (Some(forge), None) => check_applicant(self.site, self.session, name, forge),
            (Some(forge), Some(witness))
                if charter.forge().member_with(&account_of(forge)?) != Some(&witness.name) =>
            {
                let message = format!(
                    "The token is not of the account that the charter lists for {name}, so the \
                     other machines would not recognize its posts."
                );
                Err(usage(message, "create a new token for that account"))
            }
            (_, Some(_)) => Ok(()),
        }
    }

    /// Applies the options, and creates the keys of a machine that waits.
    fn apply(&self, document: &mut Document, name: &MemberName) -> Result<()> {
        let witness = match own_witness(self.panel, self.charter()?) {
            Some(witness) => witness.name.clone(),
            None => rules::witness_of(name)?,
        };
        if self.state == MachineState::Waiting {
            document
                .table(&["reviewers"])?
                .retain(|it, _| it == name.as_str());
            key_in(&self.panel.key(name))?;
            key_in(&self.panel.key(&witness))?;
        }
        let request = with_reviewer_named(self.request, name, document)?;
        request_table::apply(document, self.site, (&request, self.forge), None, false)?;
        if !document.has_pull_requests() || !document.publishes_ledger() {
            let message = "The settings of a machine need [pull_requests] and `publish_ledger`.";
            return Err(usage(
                message,
                "undo your edit, or repeat the command with --join",
            ));
        }
        document.set_mirror_member(witness.as_str())?;
        if Some(&*document.text()) != self.signed {
            self.refuse_shared_edits(document)?;
            document.record_environment(self.site)?;
            document.check(self.site, self.panel)
        } else if self.may_sign() {
            renew_after_failure(self.site, self.panel, document)
        } else {
            Ok(())
        }
    }

    /// The panel would ignore such an edit, and the person should know that.
    fn refuse_shared_edits(&self, document: &Document) -> Result<()> {
        let before = shared_part(self.signed.unwrap_or_default())?;
        let edits = difference(&before, &shared_part(&document.text())?);
        if edits.is_empty() {
            return Ok(());
        }
        let message = format!(
            "Undo this edit of {}, because the setting belongs to the whole team:{}",
            quote::path(self.panel.settings()),
            Untrusted(&edits.join("\n")).barred()
        );
        Err(usage(message, CHANGE_FOR_ALL))
    }

    /// Signs the settings if they have changed. Returns the changes, a line each.
    fn save(&self, document: &Document) -> Result<Vec<String>> {
        let text = document.text();
        let mut changes = difference(self.signed.unwrap_or_default(), &text);
        if self.forge.is_some_and(|it| !it.is_token_in(self.panel)) {
            changes.push("The panel gets a new login for the forge.".to_owned());
        }
        if !self.panel.is_in_use() {
            changes.push("The service runs this panel.".to_owned());
        }
        if changes.is_empty() && Some(&*text) == self.signed {
            return Ok(changes);
        }
        if self.state != MachineState::Waiting {
            operator::confirm(self.site, self.panel, self.charter()?, &changes)?;
        } else if self.signed.is_none() {
            changes = vec!["This machine has new keys and settings.".to_owned()];
        }
        if let Some(forge) = self.forge {
            forge.give_token_to(self.panel)?;
        }
        let signer = operator::signer(self.panel)?;
        save_settings(
            self.site,
            (self.session.ledger(), self.panel),
            document,
            &signer,
        )?;
        Ok(changes)
    }

    fn ticket(&self, document: &Document, name: &MemberName) -> Result<Option<String>> {
        let (MachineState::Waiting, Some(forge)) = (self.state, self.forge) else {
            return Ok(None);
        };
        let ticket = Ticket {
            name: name.clone(),
            account: account_of(forge)?,
            voter: key_in(&self.panel.key(name))?,
            witness: key_in(&self.panel.key(&rules::witness_of(name)?))?,
            model: models::of_panel(document).remove(name.as_str()),
        };
        Ok(Some(ticket.text(self.session.ledger())))
    }

    fn warnings(&self, in_effect: &Document) -> Result<Vec<Note>> {
        let mut all = models::of_team(&team_document(self.site, self.session)?);
        all.extend(models::of_panel(in_effect));
        Ok(models::warnings(&all))
    }
}

/// Returns the request with the machine's name for its reviewer. No option can give a preset
/// another name, so that goes into the settings here.
fn with_reviewer_named(
    request: &Start,
    name: &MemberName,
    document: &mut Document,
) -> Result<Start> {
    let mut named = request.clone();
    for text in &mut named.reviewers {
        if let Some((_, program)) = text.split_once('=') {
            *text = format!("{name}={program}");
            continue;
        }
        let table = document.table(&["reviewers", name.as_str()])?;
        if text != name.as_str() && table.get("preset").and_then(|it| it.as_str()) != Some(text) {
            // The secrets of another program must not reach this one.
            table.clear();
            table.insert("preset", value(&*text));
            named.logins.push(name.clone());
        }
        *text = name.to_string();
    }
    Ok(named)
}

/// Fails if an option would change the charter or the team's settings.
pub(super) fn check_options(request: &Start) -> Result<()> {
    if request.requests != RequestOptions::default() || !request.branches.is_empty() {
        let message = "Branches, CI, maintainers and automatic merges belong to the whole team, so \
                       `start` does not change them on a machine.";
        return Err(usage(message, CHANGE_FOR_ALL));
    }
    let refused = [
        ("--check", request.check.is_some()),
        ("--reviews-per-day", request.reviews_per_day.is_some()),
        ("--author", !request.authors.is_empty()),
        ("--owner", !request.owners.is_empty()),
        ("--remove-reviewer", !request.removed_reviewers.is_empty()),
        ("--no-mirror", request.mirror == Some(false)),
        ("--no-publish-ledger", request.publish_ledger == Some(false)),
        ("--no-pull-requests", request.pull_requests == Some(false)),
    ];
    let Some((option, _)) = refused.into_iter().find(|(_, is_given)| *is_given) else {
        return Ok(());
    };
    let message =
        format!("{option} concerns the whole team, and `start` changes only this machine.");
    Err(usage(
        message,
        "leave it out; for what an owner can change: git quorum machines -h",
    ))
}

/// Returns the name that the options give to the machine.
pub(super) fn name_in(request: &Start) -> Result<Option<MemberName>> {
    match (request.reviewers.as_slice(), &request.machine) {
        ([], _) => Ok(None),
        ([_], Some(name)) => Ok(Some(name.clone())),
        ([text], None) => parse_name(text.split_once('=').map_or(text, |it| it.0)).map(Some),
        _ => Err(needs_one_reviewer()),
    }
}

/// Fails if the ledger already shows that no owner could admit this machine.
pub(super) fn check_applicant(
    site: &Site<'_>,
    session: &Session,
    name: &MemberName,
    forge: &Connection,
) -> Result<()> {
    let charter = session.charter()?.1;
    rules::check_name_is_free(charter, name)?;
    let account = account_of(forge)?;
    if let Some(user) = charter.forge().member_with(&account) {
        return Err(rules::account_is_taken(&account, name, user));
    }
    rules::check_is_no_maintainer(&account, name, &team_document(site, session)?.maintainers())
}

pub(super) fn account_of(forge: &Connection) -> Result<AccountId> {
    let account = forge.access.account.as_ref();
    account.and_then(|it| it.id.parse().ok()).ok_or_else(|| {
        let message = "The forge does not say which account the token belongs to.";
        usage(
            message,
            "pass the token of an ordinary account: --token-file FILE",
        )
    })
}

pub(super) fn needs_one_reviewer() -> Error {
    let message =
        "A machine has exactly one reviewer. With two votes, its loss would stop the team.";
    usage(message, "name one, such as: --reviewer codex")
}

pub(super) fn directory_is_used(panel: &PanelHome) -> Error {
    let message = format!(
        "{} holds a former panel of this ledger, which cannot join.",
        quote::path(&panel.0)
    );
    let next = "run `git quorum stop`, move that directory away, and join from a new clone";
    usage(message, next)
}
