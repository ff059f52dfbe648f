//! Finds out whether a remote accepts pushes, and whether its gate knows a format version. Each
//! probe deletes a ref that does not exist, so it leaves nothing behind on any server.

use git_quorum_core::charter::Version;
use git_quorum_core::ledger::LedgerRefs;

use crate::repo::{Expect, PushReport, PushStatus, RefPush, Repo, TransportError};

/// What the probes found.
pub enum GateProbe {
    /// A gate accepts the lanes of the version.
    Ready,
    /// A gate refuses the lanes of the version.
    TooOld,
    /// No gate has answered.
    Silent,
}

/// Probes whether the gate of a remote knows a version after the first one.
pub fn probe_gate(
    repo: &Repo,
    refs: &LedgerRefs,
    remote: &str,
    version: Version,
) -> Result<GateProbe, TransportError> {
    let lane = delete_absent(repo, remote, probed_lane(refs, version))?;
    if is_stray(&lane) {
        return Ok(GateProbe::TooOld);
    }
    // A server without a gate accepts the first probe too.
    Ok(if lane.is_ok() && has_gate(repo, refs, remote)? {
        GateProbe::Ready
    } else {
        GateProbe::Silent
    })
}

/// Probes with a name that every gate refuses.
pub fn has_gate(repo: &Repo, refs: &LedgerRefs, remote: &str) -> Result<bool, TransportError> {
    let stray = delete_absent(repo, remote, format!("{}upgrade-probe", refs.prefix()))?;
    Ok(is_stray(&stray))
}

/// Returns whether the hooks of a remote accept a push that brings no objects.
pub(super) fn accepts_pushes(
    repo: &Repo,
    refs: &LedgerRefs,
    remote: &str,
) -> Result<bool, TransportError> {
    let name = probed_lane(refs, Version::TWO);
    Ok(delete_absent(repo, remote, name)?.is_ok())
}

fn probed_lane(refs: &LedgerRefs, version: Version) -> String {
    format!("{}lane{}/upgrade-probe", refs.prefix(), version.number)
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
