//! Gets an owner's change of the machines or of their settings into the ledger.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_repository::wording::charter_changes;
use git_quorum_team::changes::forge::ending_approvals::{ended_by_charter, ended_by_settings};
use git_quorum_team::changes::messages::notice_format::{Notice, TeamSettings};
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::forge::{ForgeEdit, with_forge_edits};
use git_quorum_team::charter::propose::{ProposeCharter, propose_charter};
use git_quorum_team::session::machines::{Machine, witnesses};
use git_quorum_team::{
    Answer, Code, Error, Participant, Result, Retry, Session, WriteOptions, Writer,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::{models, rules};
use crate::start::amend::{edited, override_charter};
use crate::start::document::{Document, difference};
use crate::start::owner::Owner;
use crate::start::request::{Site, usage};

/// The pause between two fetches while the machines vote.
const POLL: Duration = Duration::from_secs(2);

/// The machines of a ledger, and what they share.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Team {
    /// The names of the machines.
    pub machines: Vec<MemberName>,
    /// How many of them may be down or lie.
    pub f: usize,
    /// What this run has changed in the charter and the settings, a line each.
    pub changes: Vec<String>,
    /// The team's settings, in TOML.
    pub settings: String,
    /// The version of these settings.
    pub settings_version: u32,
}

/// What an owner wants to change.
pub(super) struct Amendment {
    pub edits: Vec<CharterEdit>,
    pub forge_edits: Vec<ForgeEdit>,
    /// The team's settings afterwards.
    pub settings: Document,
}

impl Amendment {
    /// Returns an amendment that leaves the charter as it is.
    pub(crate) fn of(settings: Document) -> Self {
        Self {
            edits: Vec::new(),
            forge_edits: Vec::new(),
            settings,
        }
    }

    /// Returns the next charter, without its former members. Fails if its machines could not work.
    pub(crate) fn apply(&self, charter: &Charter) -> Result<Charter> {
        let edit = CharterEdit::Several(self.edits.clone());
        let changed = edit.apply(charter, None, |_| Vec::new())?;
        let next = with_forge_edits(changed, &self.forge_edits)?;
        rules::check(&next, &self.settings.maintainers())?;
        Ok(next)
    }

    /// Returns a line for each objection and each approval that would end.
    fn effects_on_requests(
        &self,
        tally: &Tally,
        present: &Charter,
        next: &Charter,
    ) -> BTreeSet<String> {
        let mut lines = ending_objections(tally, present, next);
        if !self.edits.is_empty() {
            lines.extend(ended_by_charter(tally, present));
        }
        let changes_codes = Machine::all_in(present).is_empty() != Machine::all_in(next).is_empty();
        lines.extend(ended_by_settings(
            tally,
            &self.settings.maintainers(),
            changes_codes,
        ));
        lines
    }

    /// Asks the owner, signs, and waits for the machines' votes. Does nothing without a change.
    pub(crate) fn carry_out(
        self,
        site: &Site<'_>,
        session: Session,
        timeout: Duration,
    ) -> Result<Answer<Team>> {
        let (base, charter) = session.charter()?;
        let present = TeamSettings::in_force(&session.loaded.tally);
        let mut changes = difference(
            &team_document(site, &session)?.text(),
            &self.settings.text(),
        );
        if changes.is_empty() && self.edits.is_empty() {
            return describe(site, &session, changes);
        }
        let next = self.apply(charter)?;
        changes.extend(charter_changes(charter, &next));
        changes.extend(self.effects_on_requests(&session.loaded.tally, charter, &next));
        site.require_owner("change the machines or their settings")?;
        site.confirm(&changes)?;
        let owner = Owner::unlock(site, &site.home.panel(session.ledger()), charter)?;
        let mut writer = Writer::open(session, site.context, &owner.options())?;
        let tally = &writer.session().loaded.tally;
        if tally.charter_in_force() != base || TeamSettings::in_force(tally) != present {
            return Err(overtaken());
        }
        if self.edits.is_empty() {
            sign_settings(&mut writer, base, &self.settings)?;
            writer.finish(&[])?;
            // Each owner has her own lane, so a push succeeds beside that of another one.
            fetch_if_possible(&mut writer)?;
            let lost = TeamSettings::lost(&writer.session().loaded.tally);
            if lost.iter().any(|it| it.entry.member == *writer.member()) {
                return Err(overtaken());
            }
            return describe(site, writer.session(), changes);
        }
        let request = ProposeCharter {
            next: edited(self.edits, &self.forge_edits),
            title: "Change the machines".to_owned(),
            text: String::new(),
            approve: false,
        };
        let proposal = propose_charter(&mut writer, &request)?.view.id;
        // Before the override, so that whoever knows the decision also knows its settings.
        sign_settings(&mut writer, proposal, &self.settings)?;
        override_charter(&mut writer, proposal, "The owner has changed the machines.")?;
        site.tell("The machines vote on the new charter.");
        await_next_charter(&mut writer, base, timeout)?;
        if !writer.session().loaded.tally.is_decided(proposal) {
            return Err(overtaken());
        }
        describe(site, writer.session(), changes)
    }
}

/// Returns a line for each objection to a request whose member loses its vote.
fn ending_objections(tally: &Tally, present: &Charter, next: &Charter) -> BTreeSet<String> {
    let mut lines = BTreeSet::new();
    for proposal in tally.unfinished() {
        for objection in tally.objections(proposal.id) {
            let member = &objection.member;
            if present.votes(member)
                && !next.votes(member)
                && let Some(request) = tally.request_of(proposal.id)
            {
                let number = request.number;
                lines.insert(format!(
                    "ENDS the objection of {member} to #{number}, which may then be merged. To \
                     keep it blocked, reject or close it first."
                ));
            }
        }
    }
    lines
}

/// Reads the ledger of the user's clone, after a fetch.
pub(super) fn open_ledger(site: &Site<'_>) -> Result<Session> {
    let session = Session::open(site.repo.clone(), site.context)?;
    Ok(Participant::observe(session, &WriteOptions::default())?.into_session())
}

/// Returns the team's settings in force. They are empty before the first admission.
pub(super) fn team_document(site: &Site<'_>, session: &Session) -> Result<Document> {
    let settings = TeamSettings::in_force(&session.loaded.tally).unwrap_or_default();
    Document::parse(Some(&settings.text), &site.home.panel(session.ledger()))
}

pub(super) fn require_machines(charter: &Charter) -> Result<()> {
    if witnesses(charter).next().is_some() {
        return Ok(());
    }
    let next = "`git quorum start` changes a single panel; to add machines: git quorum machines -h";
    Err(usage(
        "No machines have been admitted to this ledger.",
        next,
    ))
}

/// Adds the settings to the proposal of a charter, unless they apply under it already.
fn sign_settings(writer: &mut Writer, charter: EntryId, settings: &Document) -> Result<()> {
    let last = TeamSettings::under(&writer.session().loaded.tally, charter).unwrap_or_default();
    let next = TeamSettings {
        version: last.version.saturating_add(1),
        text: settings.text(),
    };
    if next.text != last.text {
        writer.append(vec![Notice::TeamSettings(next).on(charter)], None)?;
    }
    Ok(())
}

fn await_next_charter(writer: &mut Writer, base: EntryId, timeout: Duration) -> Result<()> {
    let started = Instant::now();
    while writer.session().loaded.tally.charter_in_force() == base {
        if started.elapsed() >= timeout {
            let message = "The new charter is proposed, and not decided yet. It takes effect when \
                           a quorum of the present machines has voted.";
            let next = "see which machine is down with `git quorum status`, and repeat the command";
            return Err(Error::new(Code::NotDecided, message).hint(next));
        }
        std::thread::sleep(POLL);
        fetch_if_possible(writer)?;
    }
    Ok(())
}

/// Ignores a failure that can pass, because the change is pushed already.
fn fetch_if_possible(writer: &mut Writer) -> Result<()> {
    match writer.fetch() {
        Err(error) if error.retry() != Retry::Never => {
            tracing::info!(%error, "the other lanes were not fetched");
            Ok(())
        }
        result => result,
    }
}

fn overtaken() -> Error {
    let message = "The charter or the team's settings have changed meanwhile, through another \
                   owner or an earlier run of this command.";
    let next = "repeat the command, which does only what is left";
    Error::new(Code::Superseded, message).hint(next)
}

fn describe(site: &Site<'_>, session: &Session, changes: Vec<String>) -> Result<Answer<Team>> {
    let charter = session.charter()?.1;
    let settings = TeamSettings::in_force(&session.loaded.tally).unwrap_or_default();
    let team = Team {
        machines: witnesses(charter).map(|it| it.domain.clone()).collect(),
        f: charter.threshold().f,
        changes,
        settings: settings.text,
        settings_version: settings.version,
    };
    let models = models::of_team(&team_document(site, session)?);
    Ok(Answer::yes(team).notes(models::warnings(&models)))
}
