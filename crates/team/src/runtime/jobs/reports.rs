//! Which versions a tester may run, and what it signs and says about a run.

use std::path::Path;
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::CheckReport;
use git_quorum_repository::quote;
use git_quorum_repository::store::{Soundness, check_binding};

use super::log::Logs;
use crate::changes::checks::disputes::disputes;
use crate::changes::checks::early_success::RUNS_AGAIN;
use crate::changes::reviewing::check::CheckOutcome;
use crate::error::Result;
use crate::session::Session;

/// The first and the longest pause before a check without a result runs again.
pub const CHECK_BACKOFF: (Duration, Duration) = (Duration::from_secs(30), Duration::from_secs(600));

/// Returns the name of a check, and where its output goes.
pub fn describe_run(name: &MemberName, log: Option<&Path>) -> String {
    match log {
        Some(log) => format!("{name}, with its output in {}", quote::path(log)),
        None => name.to_string(),
    }
}

/// Returns the report to sign for a run.
pub fn check_report(proposal: EntryId, name: &MemberName, outcome: &CheckOutcome) -> CheckReport {
    CheckReport {
        evidence: Vec::new(),
        log: Some(outcome.log),
        name: name.clone(),
        passed: outcome.passed,
        proposal,
        text: outcome.text.clone(),
    }
}

/// Says in a line how a run ended.
pub fn outcome_text(logs: &Logs, name: &MemberName, outcome: &CheckOutcome) -> String {
    if outcome.is_early_success {
        return format!("{name} succeeded early. {RUNS_AGAIN}");
    }
    if outcome.passed {
        return format!("{name} passed");
    }
    let ending = outcome.text.lines().next().unwrap_or_default();
    match logs.failure(outcome.log) {
        Some(log) => format!("{name} FAILED. {ending} Its log is {}", quote::path(log)),
        None => format!("{name} FAILED. {ending}"),
    }
}

/// Returns the version of a change on which a member's failure is disputed. Only a pass on the same
/// files shows that the failure was wrong. `None` if there is none, or if its files cannot be had.
pub fn disputed_version(
    session: &Session,
    change: EntryId,
    check: &MemberName,
    member: &MemberName,
) -> Result<Option<EntryId>> {
    for dispute in disputes(&session.loaded.tally, change, member) {
        // This also makes the commit of a renewal again, if the clone has lost it.
        if dispute.check == *check && is_safe_to_check(session, dispute.version)? {
            return Ok(Some(dispute.version));
        }
    }
    Ok(None)
}

/// Returns whether the files of a proposal are those of its ref with the change that members judged.
/// Nobody reads a renewal or batch, so its maker could put any code there.
/// A stacked proposal also has the files of the changes below it.
pub fn is_safe_to_check(session: &Session, id: EntryId) -> Result<bool> {
    for proposal in session.loaded.tally.undecided_below(id).chain([id]) {
        if !has_judged_files(session, proposal)? {
            return Ok(false);
        }
    }
    Ok(true)
}

fn has_judged_files(session: &Session, id: EntryId) -> Result<bool> {
    let tally = &session.loaded.tally;
    let Some(change) = tally.ref_change(id) else {
        return Ok(false);
    };
    // A retry can be due on a version whose slot is decided.
    let winners = tally
        .proposal(id)
        .map_or(Vec::new(), |it| tally.decided_in(&it.slot));
    let builds_on_ref = tally
        .ref_change(change.base)
        .is_some_and(|base| base.to == change.from)
        || winners
            .iter()
            .filter_map(|it| tally.ref_change(*it))
            .any(|it| it.from == change.from)
        || session.ref_value(change.name.as_str())? == change.from;
    Ok(builds_on_ref
        && if change.is_renewal_or_batch() {
            session.loaded.soundness(id) == Soundness::Sound
        } else {
            check_binding(tally, session.loaded.objects(), id).is_ok()
        })
}
