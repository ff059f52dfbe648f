//! One run of a charter's command on a proposal, from its files to its report.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::CheckReport;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Prepared, Repo};
use git_quorum_repository::store::{Soundness, check_binding};

use super::command::CheckCommand;
use super::files::CheckFiles;
use super::log::{Logs, RunLog};
use super::second_opinion::SecondOpinion;
use crate::changes::checks::check::{CheckOutcome, check_whole, note_on_lacking};
use crate::changes::checks::disputes::disputes;
use crate::error::Result;
use crate::masking::SecretValues;
use crate::session::Session;

/// The first and the longest pause before a check without a result runs again.
pub const CHECK_BACKOFF: (Duration, Duration) = (Duration::from_secs(30), Duration::from_secs(600));

/// A check whose files are written. It can run in another thread.
pub struct CheckRun {
    pub name: MemberName,
    pub log: RunLog,
    command: CheckCommand,
    prepared: Prepared,
    commit: Oid,
    /// Fetches what the files lack. `None` if the run is on no proposal.
    files: Option<CheckFiles>,
    /// `None` if the run is on no proposal.
    second_opinion: Option<SecondOpinion>,
    /// Set when the first run has failed, before the runs that confirm it.
    pub(super) has_failed: Arc<AtomicBool>,
}

impl CheckRun {
    /// Prepares a run that fetches nothing. Fails at once if files are missing.
    pub fn on_proposal(
        session: &Session,
        proposal: EntryId,
        name: &MemberName,
        command: CheckCommand,
        logs: &Logs,
    ) -> Result<Self> {
        let run = Self::fetching(session, proposal, name, command, logs, None)?;
        check_whole(session, proposal, &run.prepared)?;
        Ok(run)
    }

    /// Prepares a run that first fetches what its files lack, in its own thread.
    pub(super) fn fetching(
        session: &Session,
        proposal: EntryId,
        name: &MemberName,
        mut command: CheckCommand,
        logs: &Logs,
        remote: Option<&str>,
    ) -> Result<Self> {
        let files = CheckFiles::of(session, proposal, remote)?;
        let log_name = format!("{}.{name}", proposal.short());
        Ok(Self {
            name: name.clone(),
            has_failed: Arc::default(),
            prepared: files.write(&mut command)?,
            second_opinion: Some(
                SecondOpinion::on(session, proposal, name)?.with_files(files.clone()),
            ),
            commit: files.proposed,
            files: Some(files),
            log: create_log(&session.repo, logs, &log_name, &command)?,
            command,
        })
    }

    /// Prepares a run on the value of a branch.
    pub fn on_commit(
        repo: &Repo,
        commit: Oid,
        name: &MemberName,
        command: CheckCommand,
        logs: &Logs,
    ) -> Result<Self> {
        let log_name = format!("{}.{name}", commit.short());
        let prepared = repo.objects()?.prepare(commit, &command.request.scratch)?;
        Ok(Self {
            name: name.clone(),
            has_failed: Arc::default(),
            second_opinion: None,
            commit,
            files: None,
            prepared,
            log: create_log(repo, logs, &log_name, &command)?,
            command,
        })
    }

    /// Returns the top directory of the files.
    pub fn files(&self) -> &Path {
        self.prepared.path()
    }

    /// Runs the command, and confirms the failure of a proposal. Ends early when `stop` is set.
    pub fn run(self, stop: &AtomicBool) -> Result<CheckOutcome> {
        let mut command = self.command;
        let mut log = self.log;
        let mut prepared = self.prepared;
        if let Some(files) = &self.files {
            prepared = files.complete(prepared, &mut command, stop)?;
        }
        let note = note_on_lacking(&prepared.lacking, self.commit);
        let ran = command.run(prepared, stop, &mut |piece| log.write(piece));
        let mut outcome = ran.map_err(|error| command.explain_no_result(error, &log))?;
        if !outcome.passed && !stop.load(Ordering::Relaxed) {
            self.has_failed.store(true, Ordering::Relaxed);
            outcome.log = log.keep();
        }
        let is_for_ledger = self.second_opinion.is_some();
        if let Some(second_opinion) = self.second_opinion {
            let settled = second_opinion.settle(outcome, &mut command, stop);
            outcome = settled.map_err(|error| command.explain_no_result(error, &log))?;
        }
        outcome.text += &note;
        if !outcome.passed
            && !is_for_ledger
            && let Some(end) = log.end()
        {
            outcome.text += &format!("\n{end}");
        }
        Ok(outcome)
    }
}

/// Returns the name of a check, and where its output goes.
pub fn describe_run(name: &MemberName, log: Option<&Path>) -> String {
    match log {
        Some(log) => format!("{name}, with its output in {}", quote::path(log)),
        None => name.to_string(),
    }
}

pub fn create_log(repo: &Repo, logs: &Logs, name: &str, command: &CheckCommand) -> Result<RunLog> {
    let secrets = SecretValues::of(&command.request.environment).and(command.files.values()?);
    RunLog::create_in(logs.clone(), repo, name, secrets)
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
