//! Deletes the branches of tests that nobody waits for.

use std::collections::BTreeMap;
use std::time::Instant;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_repository::store::charter_in_force;

use super::branch::ScratchBranch;
use crate::changes::checks::retry::requested_runs;
use crate::changes::versions::open::is_pending;
use crate::error::Result;
use crate::session::writer::Writer;

/// The branches that a member has on the forge, as far as this process knows.
#[derive(Default)]
pub struct ScratchBranches {
    /// When this process first waited for each.
    known: BTreeMap<ScratchBranch, Instant>,
    /// Whether the remote was asked for those that an earlier process has left.
    is_listed: bool,
}

impl ScratchBranches {
    /// Notes a branch that is about to be pushed. Returns when it was first noted.
    pub(super) fn note(&mut self, branch: &ScratchBranch) -> Instant {
        *self
            .known
            .entry(branch.clone())
            .or_insert_with(Instant::now)
    }

    /// Deletes the branches of versions on which no report is due from the member, except for the one
    /// that is `running`. After the first call, it uses the network only if there is such a branch.
    pub fn delete_unused(&mut self, writer: &Writer, running: Option<EntryId>) -> Result<()> {
        let Some(remote) = writer.remote_in_use() else {
            return Ok(());
        };
        let session = writer.session();
        let member = writer.member();
        if !self.is_listed && session.charter()?.1.ci_checks().next().is_some() {
            for branch in ScratchBranch::all_on(&session.repo, remote, member)? {
                self.note(&branch);
            }
            self.is_listed = true;
        }
        let tally = &session.loaded.tally;
        let mut unused = Vec::from_iter(self.known.keys().cloned());
        unused.retain(|branch| {
            let mut versions = tally.dag().ids_beginning_with(&branch.version).into_iter();
            !versions.any(|id| running == Some(id) || is_report_due(tally, member, id))
        });
        for branch in unused {
            // A forge may refuse to delete what was never pushed.
            if branch.value_on(&session.repo, remote)?.is_some() {
                branch.set(&session.repo, remote, None)?;
            }
            self.known.remove(&branch);
        }
        Ok(())
    }
}

/// Returns whether a check by the forge's CI is due from a member on a version.
fn is_report_due(tally: &Tally, member: &MemberName, version: EntryId) -> bool {
    let retries = requested_runs(tally, version);
    if retries.iter().any(|it| it.tester == *member) {
        return true;
    }
    let Some(charter) = charter_in_force(tally) else {
        return false;
    };
    let Some(report) = tally.report(version) else {
        return false;
    };
    let mut due = tally.due_checks(&report).into_iter();
    is_pending(tally, version)
        && due.any(|it| it.holders.contains(member) && charter.ci_of(&it.name).is_some())
}
