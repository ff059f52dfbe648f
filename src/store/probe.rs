//! Finds out whether a remote accepts pushes, and whether its gate knows `lane2/`. Each probe
//! deletes a ref that does not exist, so it leaves nothing behind on any server.

use crate::ledger::LedgerRefs;
use crate::repo::{Expect, PushReport, PushStatus, RefPush, Repo, TransportError};

/// What the probes found.
pub enum GateProbe {
    /// A gate accepts names under `lane2/`.
    Ready,
    /// A gate refuses names under `lane2/`.
    TooOld,
    /// No gate has answered.
    Silent,
}

/// Probes the gate of a remote.
pub fn probe_gate(
    repo: &Repo,
    refs: &LedgerRefs,
    remote: &str,
) -> Result<GateProbe, TransportError> {
    let lane = delete_absent(
        repo,
        remote,
        format!("{}lane2/upgrade-probe", refs.prefix()),
    )?;
    if is_stray(&lane) {
        return Ok(GateProbe::TooOld);
    }
    // A server without a gate accepts the first probe too. Every gate refuses this one.
    let stray = delete_absent(repo, remote, format!("{}upgrade-probe", refs.prefix()))?;
    Ok(if lane.is_ok() && is_stray(&stray) {
        GateProbe::Ready
    } else {
        GateProbe::Silent
    })
}

/// Returns whether the hooks of a remote accept a push that brings no objects.
pub(super) fn accepts_pushes(
    repo: &Repo,
    refs: &LedgerRefs,
    remote: &str,
) -> Result<bool, TransportError> {
    let name = format!("{}lane2/upgrade-probe", refs.prefix());
    Ok(delete_absent(repo, remote, name)?.is_ok())
}

fn delete_absent(repo: &Repo, remote: &str, name: String) -> Result<PushReport, TransportError> {
    let push = RefPush {
        name,
        old: Expect::Absent,
        new: None,
        rewrite: false,
    };
    repo.push(remote, &[push], false)
}

/// Returns whether one of the gate's hooks has refused the name.
fn is_stray(report: &PushReport) -> bool {
    let reasons = report.refs.values().filter_map(|status| match status {
        PushStatus::RemoteRejected(why) => Some(why),
        _ => None,
    });
    reasons
        .chain(&report.remote_lines)
        .any(|text| text.contains("STRAY_NAME"))
}
