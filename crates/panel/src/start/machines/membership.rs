//! `machines admit` and `machines remove`.

use std::collections::BTreeSet;
use std::time::Duration;

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_repository::quote;
use git_quorum_repository::wording::with_and;
use git_quorum_team::changes::forge::attendance::Attendance;
use git_quorum_team::session::machines::witnesses;
use git_quorum_team::{Answer, Note, Result, Session};

use super::amendment::{Team, open_ledger, require_machines, team_document};
use super::edits::{FirstMachine, MachineEdits};
use super::settings::set_number;
use super::ticket::Ticket;
use super::{joining, local, models, rules};
use crate::service::panel::team_settings::shared_part;
use crate::service::restore::own_members;
use crate::service::state::{SignedSettings, check_signature};
use crate::start::document::Document;
use crate::start::owner;
use crate::start::request::{Site, Start, usage};

/// The machines that come and go with one charter.
#[derive(Debug, Default)]
pub struct MachineChange {
    pub tickets: Vec<String>,
    pub removed: Vec<MemberName>,
    /// The reviewer that a single panel keeps.
    pub reviewer: Option<MemberName>,
    pub drops_tests: bool,
    /// In seconds.
    pub wait_for_reviewer: Option<u32>,
    /// How long to wait for the decision.
    pub timeout: Duration,
}

/// Changes the machines. Leaves out what an earlier run has done.
pub fn change_machines(site: &Site<'_>, change: &MachineChange) -> Result<Answer<Team>> {
    let session = open_ledger(site)?;
    let charter = session.charter()?.1;
    let mut notes = Vec::new();
    if !change.removed.is_empty() {
        require_machines(charter)?;
        notes.push(Note::Install(format!(
            "On the forge, end the write access of {}, because a token can still post and merge.",
            with_and(&change.removed)
        )));
    }
    let mut edits = if witnesses(charter).next().is_some() {
        MachineEdits::new(charter, team_document(site, &session)?)
    } else {
        let key = owner::file_of(site, &site.home.panel(session.ledger()))?;
        notes.push(Note::Install(format!(
            "This machine can clear anything while it has the owner's key. Move {} to your laptop.",
            quote::path(key)
        )));
        with_first_machine(site, &session, change.reviewer.as_ref())?
    };
    for name in &change.removed {
        edits.remove(name)?;
    }
    for text in BTreeSet::from_iter(change.tickets.iter().map(|it| it.trim())) {
        edits.add(&Ticket::parse(text, session.ledger())?)?;
    }
    if change.drops_tests {
        edits.drop_tests();
    }
    let mut amendment = edits.finish()?;
    if !amendment.edits.is_empty() {
        let missed = missed_machines(&session, charter);
        rules::check_quorum_stays(charter, &amendment.apply(charter)?, &missed)?;
    }
    let top = amendment.settings.table(&[])?;
    set_number(top, "wait_for_reviewer", change.wait_for_reviewer);
    Ok(amendment
        .carry_out(site, session, change.timeout)?
        .notes(notes))
}

/// Returns the machines for which more than f others have waited in vain.
fn missed_machines<'a>(session: &'a Session, charter: &'a Charter) -> Vec<&'a MemberName> {
    let attendance = Attendance::of(&session.loaded.tally, charter);
    let machines = attendance.machines.iter();
    machines
        .filter(|it| attendance.is_missed(it))
        .map(|it| it.name)
        .collect()
}

/// Makes the panel here the first machine, and its settings those of the team.
fn with_first_machine<'a>(
    site: &Site<'_>,
    session: &'a Session,
    kept: Option<&MemberName>,
) -> Result<MachineEdits<'a>> {
    let charter = session.charter()?.1;
    rules::check_mode(charter)?;
    check_no_local_change(session)?;
    let panel = site.home.panel(session.ledger());
    let members = own_members(&panel, session)?;
    if members.is_empty() || !panel.repository().exists() {
        let message = "The first admission needs the settings of the first panel.";
        return Err(usage(message, "run the command on that panel's machine"));
    }
    let signed = SignedSettings::require(&panel.settings())?;
    check_signature(&signed, &panel, session, true)?;
    let document = Document::parse(Some(signed.text()), &panel)?;
    if !document.publishes_ledger() {
        let message = "Machines reach each other only through the ledger on the forge.";
        return Err(usage(
            message,
            "publish it first: git quorum start --publish-ledger",
        ));
    }
    let name = choose_reviewer(&document.reviewers()?, kept)?;
    let first = FirstMachine {
        account: local::account_of(&joining::connect(site, &Start::default(), session)?)?,
        model: models::of_panel(&document).remove(name.as_str()),
        name,
        members,
    };
    let shared = Document::parse(Some(&shared_part(signed.text())?), &panel)?;
    let mut edits = MachineEdits::new(charter, shared);
    edits.add_first(&first)?;
    Ok(edits)
}

/// Other gates would refuse the author's lane, because the commit of such a change is not
/// published.
fn check_no_local_change(session: &Session) -> Result<()> {
    let tally = &session.loaded.tally;
    for id in tally.unfinished().map(|it| it.id) {
        if tally.named_request(id).is_none() && !tally.is_decided(id) && !tally.is_withdrawn(id) {
            let change = id.short();
            let message =
                format!("The local change {change} is open, and other machines cannot read it.");
            let next = format!("wait until it is merged, or run: git quorum withdraw {change}");
            return Err(usage(message, &next));
        }
    }
    Ok(())
}

fn choose_reviewer(reviewers: &[MemberName], kept: Option<&MemberName>) -> Result<MemberName> {
    match (reviewers, kept) {
        ([only], None) => Ok(only.clone()),
        (_, Some(kept)) if reviewers.contains(kept) => Ok(kept.clone()),
        _ => {
            let names = with_and(reviewers);
            let message = format!("This panel runs {names}, and a machine keeps one reviewer.");
            Err(usage(message, "say which: --reviewer NAME"))
        }
    }
}
