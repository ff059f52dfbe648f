//! Proposing the upgrade of a ledger to the latest format version (`ledger-spec/version-2.md`).

use super::propose::{CharterPlan, find_existing};
use crate::charter::{Charter, ProposedCharter};
use crate::client::Code;
use crate::client::answer::Answer;
use crate::client::changes::draft::approve;
use crate::client::changes::propose::Proposed;
use crate::client::error::{Error, Result};
use crate::client::session::Session;
use crate::client::session::remote::Remote as _;
use crate::client::session::writer::Writer;
use crate::ledger::{CharterProposal, Statement};
use crate::quote;
use crate::store::{GateProbe, probe_gate};
use crate::wording::charter_changes;

/// An upgrade to propose.
#[derive(Debug, Clone)]
pub struct ProposeUpgrade {
    /// A description for reviewers, at most 16384 bytes.
    pub text: String,
    /// Whether the proposer approves the proposal at once.
    pub approve: bool,
    /// Whether to go on although no gate answers the probe.
    pub confirmed: bool,
}

/// Says what the upgrade would change. Signs nothing, and asks no remote.
pub fn plan_upgrade(session: &Session) -> Result<Answer<CharterPlan>> {
    let (_, in_force) = session.charter()?;
    let threshold = in_force.threshold();
    Ok(Answer::yes(CharterPlan {
        changes: charter_changes(in_force, &upgraded(in_force)?),
        n: threshold.n,
        f: threshold.f,
        q: threshold.q,
    }))
}

/// Probes the gate, proposes the upgrade, approves it, and pushes. The same proposal again adds
/// nothing.
pub fn propose_upgrade(writer: &mut Writer, request: &ProposeUpgrade) -> Result<Answer<Proposed>> {
    let (base, in_force) = writer.session().charter()?;
    let charter = upgraded(in_force)?;
    let changes = charter_changes(in_force, &charter);
    check_gate(writer, request.confirmed)?;
    let existing = find_existing(writer, base, &charter);
    let id = match existing {
        Some(id) => id,
        None => {
            let statement = Statement::ProposeCharter(CharterProposal {
                base,
                title: format!("Upgrade to format version {}", charter.version().number),
                text: request.text.clone(),
                charter: ProposedCharter::Known(Box::new(charter)),
            });
            writer
                .append(vec![statement], None)?
                .ok_or_else(|| Error::internal("The proposal was not appended."))?
        }
    };
    if request.approve {
        approve(writer, id)?;
    }
    writer.finish(&[])?;
    let mut answer = Proposed::answer(writer, id, existing.is_some())?;
    answer.view.changes = changes;
    Ok(answer)
}

fn upgraded(in_force: &Charter) -> Result<Charter> {
    let charter = in_force.upgraded();
    if charter == *in_force {
        let message = format!(
            "The ledger has format version {} already, the latest that this program knows.",
            charter.version().number
        );
        return Err(Error::new(Code::NothingToPropose, message));
    }
    Ok(charter)
}

/// Fails unless the gate knows the new version, or the member has confirmed that there is none.
fn check_gate(writer: &Writer, confirmed: bool) -> Result<()> {
    let session = writer.session();
    if let Some(remote) = writer.remote() {
        match probe_gate(&session.repo, &session.loaded.refs, remote.name())? {
            GateProbe::Ready => return Ok(()),
            GateProbe::TooOld => return Err(gate_too_old(remote.name())),
            GateProbe::Silent => {}
        }
    }
    if confirmed {
        return Ok(());
    }
    let message = "No gate has confirmed that it knows the new format, so nothing was signed. An \
                   upgrade cannot be undone, and older programs stop working with the ledger.";
    let remedy = "update git-quorum for all members, servers and CI jobs, then run: \
                  git quorum charter upgrade --yes";
    Err(Error::new(Code::NotConfirmed, message).remedied(Some(remedy.to_owned())))
}

fn gate_too_old(remote: &str) -> Error {
    let message = format!(
        "The gate of {} does not know the new format. It would refuse the votes that decide the \
         upgrade, so nothing was signed.",
        quote::line(remote)
    );
    let remedy = "update git-quorum on the server, then run: git quorum charter upgrade";
    Error::new(Code::UpgradeNeeded, message).remedied(Some(remedy.to_owned()))
}
