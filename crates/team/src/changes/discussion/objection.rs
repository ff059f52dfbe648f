//! Why a proposal does not go on: who rejects it, or which check failed, and the reason.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{CheckResult, Objection, State, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, Verdict};
use schemars::JsonSchema;
use serde::Serialize;

use super::comments::last_review;
use crate::changes::checks::failures::{failed_version, failures, signed_report};
use crate::changes::versions::clearance::present_report;
use crate::excerpt::{REASON, start_of};
use crate::session::Session;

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
            None => why_rejected(self, id),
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
            return why_failed(self, id, failure);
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
}

/// Returns the signed text of a report on a version.
pub(crate) fn failure_text<'a>(
    session: &'a Session,
    id: EntryId,
    failure: &CheckResult,
) -> &'a str {
    signed_report(&session.loaded.tally, id, failure).map_or("", |report| &report.text)
}

fn why_failed(session: &Session, id: EntryId, failure: &CheckResult) -> String {
    let tally = &session.loaded.tally;
    let CheckResult { check, member, .. } = failure;
    let again = if tally.is_taken_back_for_good(id, member, Some(check)) {
        " again after it had passed"
    } else {
        ""
    };
    let text = failure_text(session, id, failure);
    let colon = if text.is_empty() { "" } else { ": " };
    start_of(
        &format!("{member}: {check} failed{again}{colon}{text}"),
        REASON,
    )
}

/// Who rejects a proposal, and the start of the latest reason that was given. Empty if nobody
/// does.
fn why_rejected(session: &Session, id: EntryId) -> String {
    let time_of = |member| session.time_of(last_review(session, id, member)?);
    let reviews = session.latest_reviews(id);
    let latest = reviews
        .iter()
        .filter(|(_, review)| review.verdict == Verdict::Reject)
        .max_by_key(|(member, review)| (!review.text.is_empty(), time_of(member)));
    match latest {
        Some((member, review)) => rejection_in_words(member, &review.text),
        None => String::new(),
    }
}

fn rejection_in_words(by: &MemberName, text: &str) -> String {
    if text.is_empty() {
        format!("rejected by {by}")
    } else {
        start_of(&format!("{by}: {text}"), REASON)
    }
}
