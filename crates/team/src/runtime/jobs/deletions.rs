//! The report on the deletion of a ref, which has no files to test (`ledger-spec/steps.md`, "Running
//! checks").

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::CheckReport;

use crate::changes::versions::open::is_pending;
use crate::session::watch_mark::CheckOf;

pub fn is_deletion(tally: &Tally, id: EntryId) -> bool {
    tally.ref_change(id).is_some_and(|it| it.to.is_none())
}

/// Returns the checks with a command that are due from a member on deletions.
pub(super) fn due_on_deletions(tally: &Tally, member: &MemberName) -> Vec<CheckOf> {
    let mut checks = Vec::new();
    for proposal in tally.unsettled() {
        if is_deletion(tally, proposal.id)
            && is_pending(tally, proposal.id)
            && let Some(report) = tally.report(proposal.id)
        {
            for due in tally.due_checks(&report) {
                if due.has_command && due.holders.contains(member) {
                    checks.push((proposal.id, due.name));
                }
            }
        }
    }
    checks
}

pub fn nothing_to_test(proposal: EntryId, name: MemberName) -> CheckReport {
    CheckReport {
        evidence: Vec::new(),
        // A pass without a log reads as a pass by hand.
        log: Some(Digest::of(b"")),
        name,
        passed: true,
        proposal,
        text: "The deletion of a ref has nothing to test.".to_owned(),
    }
}
