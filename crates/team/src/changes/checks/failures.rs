//! The failed checks of a proposal.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{CheckResult, ConditionKind, ProposalReport, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{CheckReport, Statement};
use git_quorum_repository::store::charter_in_force;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::versions::clearance::present_report;

/// A check that a proposal needs, and that failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FailedCheck {
    /// The name of the check.
    pub check: MemberName,
    /// Who reported the failure.
    pub member: MemberName,
}

/// Returns the last reports that say that a check failed. Leaves out checks that the proposal does
/// not need, and those that have passed elsewhere or succeeded early since.
pub(crate) fn failures(report: &ProposalReport) -> Vec<&CheckResult> {
    let mut found = Vec::new();
    for result in &report.checks {
        let is_needed = report.conditions.iter().any(|condition| {
            condition.kind == ConditionKind::Check
                && condition.name.as_ref() == Some(&result.check)
                && !condition.satisfied
                && !condition.succeeded_early.contains(&result.member)
        });
        if is_needed && !result.passed {
            found.push(result);
        }
    }
    found
}

/// Returns the statement behind the result of a check on a version.
pub fn signed_report<'t>(
    tally: &'t Tally,
    version: EntryId,
    result: &CheckResult,
) -> Option<&'t CheckReport> {
    let entry = tally.dag().entry(tally.dag().find(result.entry)?);
    let mut statements = entry.statements.iter().rev();
    statements.find_map(|statement| match statement {
        Statement::Check(it) if it.proposal == version && it.name == result.check => Some(it),
        _ => None,
    })
}

/// Returns the version of a change on which a check has failed, and no other run is due. For a forge
/// proposal this is about its present head, and a later run can still pass.
pub(crate) fn failed_version(tally: &Tally, id: EntryId) -> Option<EntryId> {
    if !tally.is_for_forge(id) {
        return tally.version_that_cannot_pass(id);
    }
    let charter = charter_in_force(tally)?;
    let report = present_report(tally, id)?;
    let mut due = tally.due_checks(&report);
    // An owner runs no check, and can only waive it.
    due.retain(|check| !check.holders.iter().all(|it| charter.is_owner(it)));
    let mut failed = failures(&report).into_iter();
    let is_final = failed.any(|it| due.iter().all(|check| check.name != it.check));
    is_final.then_some(id)
}

/// Returns the [`failures`] of a report as views. A version without results has those of the version
/// that was tested last, because a renewal does not cure a failure.
pub(crate) fn failed_checks(tally: &Tally, report: &ProposalReport) -> Vec<FailedCheck> {
    let mut tested = None;
    if report.checks.is_empty() && !tally.is_decided(tally.current_version(report.id)) {
        tested = tally
            .versions(report.id)
            .filter(|version| !tally.check_results(*version).is_empty())
            .max_by_key(|version| tally.proposal(*version).map(|it| it.height))
            .and_then(|version| tally.report(version));
    }
    let mut views = Vec::new();
    for result in failures(tested.as_ref().unwrap_or(report)) {
        views.push(FailedCheck {
            check: result.check.clone(),
            member: result.member.clone(),
        });
    }
    views
}
