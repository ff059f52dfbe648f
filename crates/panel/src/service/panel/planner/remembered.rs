//! The result for files that an author proposes again after all their attempts have failed
//! (`ledger-spec/steps.md`, "Retries").

use git_quorum_audit::evidence_line::EvidenceLine;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{CheckReport, Statement};
use git_quorum_team::changes::checks::failures::signed_report;
use git_quorum_team::changes::checks::retry::exhausted_copy;

use super::plan::Planning;

/// Has the testers repeat the failures of the same files on a change. Returns whether they do.
pub(super) fn repeat_failures(planning: &mut Planning<'_>, change: EntryId) -> bool {
    let tally = planning.tally;
    let Some(copy) = exhausted_copy(tally, change) else {
        return false;
    };
    let Some(report) = tally.report(change) else {
        return false;
    };
    let due = tally.due_checks(&report);
    let mut repeats = false;
    for result in tally.check_results(copy) {
        let is_due = due
            .iter()
            .any(|it| it.name == result.check && it.holders.contains(&result.member));
        if is_due
            && !result.passed
            && planning.roster.testers.contains_key(&result.member)
            && let Some(failure) = signed_report(tally, copy, &result)
        {
            let repeated = CheckReport {
                proposal: change,
                evidence: vec![EvidenceLine::Remembered(copy).text()],
                ..failure.clone()
            };
            planning.sign(&result.member, Statement::Check(repeated));
            repeats = true;
        }
    }
    repeats
}
