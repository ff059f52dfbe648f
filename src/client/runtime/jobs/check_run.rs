//! One run of a charter's command on a proposal, from its files to its report.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use super::command::SecondOpinion;
use super::log::{RunLog, failure_path};
use crate::charter::MemberName;
use crate::client::changes::check::{CheckOutcome, check_whole, outcome_of, prepare_check};
use crate::client::error::Result;
use crate::client::session::Session;
use crate::id::EntryId;
use crate::ledger::CheckReport;
use crate::quote;
use crate::repo::{IsolatedCommand, Prepared, Repo};
use crate::store::{Soundness, check_binding};

/// The first and the longest pause before a check without a result runs again.
pub(crate) const CHECK_BACKOFF: (Duration, Duration) =
    (Duration::from_secs(30), Duration::from_secs(600));

/// A check whose files are written. It can run in another thread.
pub(crate) struct CheckRun {
    name: MemberName,
    request: IsolatedCommand,
    prepared: Prepared,
    second_opinion: SecondOpinion,
    log: RunLog,
}

impl CheckRun {
    pub fn new(
        session: &Session,
        proposal: EntryId,
        name: &MemberName,
        request: IsolatedCommand,
    ) -> Result<Self> {
        let prepared = prepare_check(session, proposal, &request.scratch)?;
        check_whole(session, proposal, &prepared)?;
        let log_name = format!("{}.{name}", proposal.short());
        Ok(Self {
            name: name.clone(),
            second_opinion: SecondOpinion::on(session, proposal, name)?,
            log: RunLog::create(&session.repo, &log_name, &request.environment)?,
            request,
            prepared,
        })
    }

    /// Returns the name of the check, and where its output goes.
    pub fn description(&self) -> String {
        match self.log.path() {
            Some(log) => format!("{}, with its output in {}", self.name, quote::path(log)),
            None => self.name.to_string(),
        }
    }

    /// Runs the command, and confirms a failure. Ends early when `stop` is set.
    pub fn run(self, stop: &AtomicBool) -> Result<CheckOutcome> {
        let (request, prepared, mut log) = (self.request, self.prepared, self.log);
        let ran = prepared.run_until(&request, stop, &mut |piece| log.write(piece));
        drop(prepared);
        let first = outcome_of(&request, ran)?;
        let mut outcome = self.second_opinion.settle(first.clone(), &request, stop)?;
        if !first.passed && !stop.load(Ordering::Relaxed) {
            log.keep(first.log);
        }
        if !outcome.passed {
            log.append_end(&mut outcome.text);
        }
        Ok(outcome)
    }
}

/// Returns the report to sign for a run.
pub(crate) fn check_report(
    proposal: EntryId,
    name: &MemberName,
    outcome: &CheckOutcome,
) -> CheckReport {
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
pub(crate) fn outcome_text(repo: &Repo, name: &MemberName, outcome: &CheckOutcome) -> String {
    if outcome.passed {
        return format!("{name} passed");
    }
    let ending = outcome.text.lines().next().unwrap_or_default();
    match failure_path(repo, outcome.log) {
        Some(log) if log.exists() => {
            format!("{name} FAILED. {ending} Its log is {}", quote::path(log))
        }
        _ => format!("{name} FAILED. {ending}"),
    }
}

/// Returns whether the files of a proposal are those of its ref with the change that members judged.
/// Nobody reads a renewal or batch, so its maker could put any code there.
pub(crate) fn is_safe_to_check(session: &Session, id: EntryId) -> Result<bool> {
    let tally = &session.loaded.tally;
    let Some(change) = tally.ref_change(id) else {
        return Ok(false);
    };
    let builds_on_ref = tally
        .ref_change(change.base)
        .is_some_and(|base| base.to == change.from)
        || session.ref_value(change.name.as_str())? == change.from;
    Ok(builds_on_ref
        && if change.is_renewal_or_batch() {
            session.loaded.soundness(id) == Soundness::Sound
        } else {
            check_binding(tally, session.loaded.objects(), id).is_ok()
        })
}
