//! Why a proposal does not go on: who rejects it, or which check failed, and the reason.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{
    CheckResult, ConditionKind, Objection, ProposalReport, State, Tally,
};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{CheckReport, Statement, Verdict};
use git_quorum_repository::store::charter_in_force;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::forge::clearance::present_report;
use crate::excerpt::{REASON, start_of};
use crate::session::Session;

/// A check that a proposal needs, and that failed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FailedCheck {
    /// The name of the check.
    pub check: MemberName,
    /// Who reported the failure.
    pub member: MemberName,
}

/// A rejection that stops a change, under a charter with objections.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct ObjectionView {
    /// Who objects.
    pub member: MemberName,
    /// The change id of the proposal that the member rejected.
    pub rejected: EntryId,
    /// Whether that is this very change. Otherwise this one replaces it, and waits for the member's
    /// review.
    pub is_about_this_change: bool,
    /// The start of the member's reasons.
    pub reason: String,
    /// The members whose overruling counts.
    pub overruled_by: BTreeSet<MemberName>,
    /// The other members whose overruling would count.
    pub may_overrule: BTreeSet<MemberName>,
    /// How many overrulings end the objection. `None` if nobody can overrule the member.
    pub needed: Option<usize>,
}

/// Returns the last reports that say that a check failed. Leaves out checks that the proposal does
/// not need, and those that have passed elsewhere.
pub(crate) fn failures(report: &ProposalReport) -> Vec<&CheckResult> {
    let mut found = Vec::new();
    for result in &report.checks {
        let is_needed = report.conditions.iter().any(|condition| {
            condition.kind == ConditionKind::Check
                && condition.name.as_ref() == Some(&result.check)
                && !condition.satisfied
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

/// The text of the rejection that an objection rests on.
pub(crate) fn reasons_of<'t>(tally: &'t Tally, objection: &Objection) -> &'t str {
    let entry = tally.dag().entry(objection.place.entry);
    match entry.statements.get(objection.place.statement) {
        Some(Statement::Review(review)) => &review.text,
        _ => "",
    }
}

impl ObjectionView {
    pub(crate) fn of(tally: &Tally, objection: &Objection) -> Self {
        Self {
            member: objection.member.clone(),
            rejected: objection.rejected,
            is_about_this_change: objection.is_about_this_change,
            reason: start_of(reasons_of(tally, objection), REASON),
            overruled_by: objection.overruled_by.clone(),
            may_overrule: objection.may_overrule.clone(),
            needed: objection.needed,
        }
    }
}

impl Session {
    /// Who speaks against a proposal, and the start of the latest reason that was given. Empty if
    /// nobody does. A rejection comes before a failed check.
    pub(crate) fn objection(&self, id: EntryId) -> String {
        let objections = self.loaded.tally.objections(id);
        let rejected = match objections.iter().find(|it| it.is_about_this_change) {
            Some(objection) => {
                rejection_in_words(&objection.member, reasons_of(&self.loaded.tally, objection))
            }
            None => self.why_rejected(id),
        };
        if !rejected.is_empty() {
            return rejected;
        }
        let tally = &self.loaded.tally;
        let id = failed_version(tally, id).unwrap_or(id);
        let Some(report) = present_report(tally, id) else {
            return String::new();
        };
        if let Some(failure) = failures(&report).first() {
            return self.why_failed(id, failure);
        }
        if report.state != State::Rejected {
            return String::new();
        }
        let mut conditions = report.conditions.iter();
        let taken_back = conditions.find_map(|condition| condition.taken_back.first());
        taken_back.map_or(String::new(), |member| {
            format!("{member} retracted the approval for good")
        })
    }

    /// Returns the signed text of a report on a version.
    pub(crate) fn failure_text(&self, id: EntryId, failure: &CheckResult) -> &str {
        signed_report(&self.loaded.tally, id, failure).map_or("", |report| &report.text)
    }

    fn why_failed(&self, id: EntryId, failure: &CheckResult) -> String {
        let tally = &self.loaded.tally;
        let CheckResult { check, member, .. } = failure;
        let again = if tally.is_taken_back_for_good(id, member, Some(check)) {
            " again after it had passed"
        } else {
            ""
        };
        let text = self.failure_text(id, failure);
        let colon = if text.is_empty() { "" } else { ": " };
        start_of(
            &format!("{member}: {check} failed{again}{colon}{text}"),
            REASON,
        )
    }

    /// Who rejects a proposal, and the start of the latest reason that was given. Empty if nobody
    /// does.
    fn why_rejected(&self, id: EntryId) -> String {
        let time_of = |member| self.time_of(self.last_review(id, member)?);
        let reviews = self.latest_reviews(id);
        let latest = reviews
            .iter()
            .filter(|(_, review)| review.verdict == Verdict::Reject)
            .max_by_key(|(member, review)| (!review.text.is_empty(), time_of(member)));
        match latest {
            Some((member, review)) => rejection_in_words(member, &review.text),
            None => String::new(),
        }
    }
}

fn rejection_in_words(by: &MemberName, text: &str) -> String {
    if text.is_empty() {
        format!("rejected by {by}")
    } else {
        start_of(&format!("{by}: {text}"), REASON)
    }
}
