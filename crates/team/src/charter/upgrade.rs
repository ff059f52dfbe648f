//! Proposing the upgrade of a ledger to a later format version (`ledger-spec/versions.md`).

use std::time::Duration;

use git_quorum_core::charter::{Charter, ProposedCharter, Version};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::CharterProposal;
use git_quorum_repository::backoff::time_between;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::store::{GateProbe, probe_gate};
use git_quorum_repository::wording::charter_changes;

use super::propose::{CharterPlan, submit};
use crate::Code;
use crate::answer::Answer;
use crate::changes::proposing::propose::Proposed;
use crate::error::{Error, Result};
use crate::note::Note;
use crate::session::Session;
use crate::session::remote::Remote as _;
use crate::session::writer::Writer;

/// The versions that a hint suggests. Version 4 adds nothing to direct mode.
const SUGGESTED: [Version; 3] = [Version::THREE, Version::FIVE, Version::SIX];

/// How long a command waits for the votes on an approved upgrade, and how often it looks for them.
const VOTES_WITHIN: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(250);

/// An upgrade to propose.
#[derive(Debug, Clone)]
pub struct ProposeUpgrade {
    /// A description for reviewers, at most 16384 bytes.
    pub text: String,
    /// Whether the proposer approves the proposal at once.
    pub approve: bool,
    /// Whether to go on although no gate responds to the probe.
    pub confirmed: bool,
}

/// Says what the next upgrade on the way to `goal` would change. Signs nothing, and asks no remote.
pub fn plan_upgrade(session: &Session, goal: Version) -> Result<Answer<CharterPlan>> {
    let (_, in_force) = session.charter()?;
    let charter = next_step(in_force, goal)?;
    let plan = CharterPlan::between(in_force, &charter);
    Ok(Answer::yes(plan).notes(what_follows(charter.version(), goal)))
}

/// Probes the gate, proposes the next upgrade on the way to `goal`, approves it, and pushes. The gate
/// must know `goal`. The same proposal again adds nothing.
pub fn propose_upgrade(
    writer: &mut Writer,
    request: &ProposeUpgrade,
    goal: Version,
) -> Result<Answer<Proposed>> {
    let (base, in_force) = writer.session().charter()?;
    let charter = next_step(in_force, goal)?;
    let changes = charter_changes(in_force, &charter);
    let follows = what_follows(charter.version(), goal);
    check_gate(writer, goal, request.confirmed)?;
    let proposal = CharterProposal {
        base,
        title: format!("Upgrade to format version {}", charter.version().number),
        text: request.text.clone(),
        charter: ProposedCharter::Known(Box::new(charter)),
    };
    Ok(submit(writer, proposal, changes, request.approve)?.notes(follows))
}

/// Proposes each upgrade on the way to `goal`, and waits for its votes. Returns the upgrade that still
/// lacks approvals or votes, or `None` once the ledger has that version.
pub fn upgrade_to(
    writer: &mut Writer,
    request: &ProposeUpgrade,
    goal: Version,
) -> Result<Option<Answer<Proposed>>> {
    while writer.session().charter()?.1.version() < goal {
        let proposed = propose_upgrade(writer, request, goal)?;
        if !await_votes(writer, proposed.view.id)? {
            return Ok(Some(proposed));
        }
    }
    Ok(None)
}

/// Returns whether a proposal is decided in time. Does not wait for people.
fn await_votes(writer: &mut Writer, id: EntryId) -> Result<bool> {
    let clock = writer.clock();
    let start = clock.now();
    loop {
        let tally = &writer.session().loaded.tally;
        if tally.is_decided(id) {
            return Ok(true);
        }
        if !tally.is_reviewed(id) || time_between(start, clock.now()) > VOTES_WITHIN {
            return Ok(false);
        }
        clock.sleep(POLL);
        writer.refresh()?;
        writer.finish(&[])?;
    }
}

/// Returns the version in which a ledger began, if `team new` creates that one and it has all of
/// `goal`. Scripts for earlier releases upgrade a new team to version 3 or 4.
pub fn began_in_default(session: &Session, goal: Version) -> Option<Version> {
    let first = session.loaded.first_charter()?.version();
    let is_default = [Version::THREE, Version::FIVE, Version::SIX].contains(&first);
    (is_default && (Version::THREE..=first).contains(&goal)).then_some(first)
}

/// Returns the charter of the next upgrade on the way to `goal`.
fn next_step(in_force: &Charter, goal: Version) -> Result<Charter> {
    let version = in_force.version();
    if version < goal
        && let Some(charter) = in_force.next_upgrade()
    {
        return Ok(charter);
    }
    let has = format!("The ledger has format version {} already", version.number);
    let message = if version < Version::HIGHEST {
        format!("{has}.")
    } else {
        format!("{has}, the latest that this program knows.")
    };
    let hint = match SUGGESTED.into_iter().find(|it| version < *it) {
        Some(later) => Hint::after(
            &format!("for version {}, run", later.number),
            command(later),
        ),
        None => Hint::words("`git quorum charter show` shows its rules"),
    };
    Err(Error::new(Code::NothingToPropose, message).hint(hint))
}

fn what_follows(proposed: Version, goal: Version) -> Option<Note> {
    (proposed < goal).then_some(Note::UpgradeFollows(goal.number))
}

/// Returns the command that proposes the next upgrade on the way to `goal`.
fn command(goal: Version) -> String {
    if goal == Version::LATEST {
        return "git quorum charter upgrade".to_owned();
    }
    format!("git quorum charter upgrade --format {}", goal.number)
}

/// Fails unless the gate knows the new version, or the member has confirmed that there is none.
fn check_gate(writer: &Writer, goal: Version, confirmed: bool) -> Result<()> {
    let session = writer.session();
    if let Some(remote) = writer.remote() {
        match probe_gate(&session.repo, &session.loaded.refs, remote.name(), goal)? {
            GateProbe::Ready => return Ok(()),
            GateProbe::TooOld => return Err(gate_too_old(remote.name(), goal)),
            GateProbe::Silent => {}
        }
    }
    if confirmed {
        return Ok(());
    }
    let message = "No gate has confirmed that it knows the new format, so nothing was signed. An \
                   upgrade cannot be undone, and older programs stop working with the ledger.";
    let hint = Hint::after(
        "update git-quorum for all members, servers and CI jobs, then run",
        format!("{} --yes", command(goal)),
    );
    Err(Error::new(Code::NotConfirmed, message).hint(hint))
}

fn gate_too_old(remote: &str, goal: Version) -> Error {
    let message = format!(
        "The gate of {} does not know the new format. It would refuse the votes that decide the \
         upgrade, so nothing was signed.",
        quote::line(remote)
    );
    let hint = Hint::after("update git-quorum on the server, then run", command(goal));
    Error::new(Code::UpgradeNeeded, message).hint(hint)
}
