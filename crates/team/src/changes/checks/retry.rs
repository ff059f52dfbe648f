//! One more run after a failed check (`ledger-spec/steps.md`, "Retries"). No rule reads a request.

use git_quorum_audit::evidence_line::EvidenceLine;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{CheckResult, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Statement;
use git_quorum_repository::store::charter_in_force;

use super::failures::{failures, signed_report};
use crate::changes::messages::notice_format::Notice;
use crate::changes::versions::replacements::replaced_changes;
use crate::changes::versions::stacks::is_tested_as_it_is;
use crate::session::Session;
use crate::session::writer::Writer;
use crate::{Code, Error, Result};

/// How the text of a pass begins if the same files have failed just before.
pub const SECOND_RUN: &str = "The second run succeeded.";

/// How often a panel tests the same files for an author: once, and once more.
const ATTEMPTS: usize = 2;

/// A run that an author has asked for.
pub struct DueRetry {
    /// The version that has failed.
    pub version: EntryId,
    pub check: MemberName,
    /// The member that reported the failure.
    pub tester: MemberName,
}

/// Asks the testers to run the failed checks of a change once more. Signs nothing if no check has
/// failed or the retry is used, so an author can repeat the command while the run is pending.
pub(crate) fn ask_for_retry(writer: &mut Writer, change: EntryId) -> Result<()> {
    let session = writer.session();
    let tally = &session.loaded.tally;
    if !takes_retries(tally, change) {
        let message = format!(
            "{} is proposed, but no check runs again. --retry needs ledger format 2 or later, \
             and a branch that no forge merges.",
            change.short()
        );
        let next = "ask whoever runs the check to run it again, or propose a new commit";
        return Err(Error::new(Code::Usage, message).hint(next));
    }
    if may_retry(session, change) {
        let request = Notice::Retry.on(tally.first_version(change));
        writer.append(vec![request], None)?;
        writer.finish(&[])?;
    }
    Ok(())
}

/// Returns whether the author of a change can still ask for one more run.
pub(crate) fn may_retry(session: &Session, change: EntryId) -> bool {
    let tally = &session.loaded.tally;
    takes_retries(tally, change)
        && !is_retried(tally, change)
        && !failed_runs(tally, change).is_empty()
}

fn takes_retries(tally: &Tally, change: EntryId) -> bool {
    !tally.is_for_forge(change)
        && charter_in_force(tally).is_some_and(|it| it.version().has_comments)
}

/// Returns each run that the author of a change has asked for, and that its member has not repeated.
pub(crate) fn requested_runs(tally: &Tally, change: EntryId) -> Vec<DueRetry> {
    let Some(request) = request(tally, change) else {
        return Vec::new();
    };
    if !failed_copies(tally, change).is_empty() {
        return Vec::new();
    }
    failed_runs(tally, change)
        .into_iter()
        .filter(|(_, failure)| knows(tally, request, failure.entry))
        // After an early success, the run that can replace the failure comes after the approvals.
        .filter(|(_, failure)| {
            !tally
                .early_successes(change, &failure.check)
                .contains(&failure.member)
        })
        .map(|(version, failure)| DueRetry {
            version,
            check: failure.check,
            tester: failure.member,
        })
        .collect()
}

/// Returns one of the `requested_runs` for each check that nobody has repeated.
pub fn due_retries(tally: &Tally, change: EntryId) -> Vec<DueRetry> {
    let Some(request) = request(tally, change) else {
        return Vec::new();
    };
    let mut due = requested_runs(tally, change);
    due.retain(|run| {
        !tally
            .check_results(run.version)
            .iter()
            .any(|it| it.check == run.check && knows(tally, it.entry, request))
    });
    due.dedup_by(|a, b| a.check == b.check);
    due
}

/// Returns whether the author has asked for a retry of a change, or has proposed the same files
/// again after they failed.
pub(crate) fn is_retried(tally: &Tally, change: EntryId) -> bool {
    request(tally, change).is_some() || !failed_copies(tally, change).is_empty()
}

/// Returns whether the retry of a change was for this check, which had failed before it.
pub fn is_check_retried(tally: &Tally, change: EntryId, check: &MemberName) -> bool {
    for copy in failed_copies(tally, change) {
        if reported_failures(tally, copy, check).next().is_some() {
            return true;
        }
    }
    let Some(request) = request(tally, change) else {
        return false;
    };
    let versions = tally.versions(change);
    let mut earlier = versions.flat_map(|version| reported_failures(tally, version, check));
    earlier.any(|failure| knows(tally, request, failure))
}

/// Returns the entries that report a failure of a check, also if a later pass has replaced it.
pub(super) fn reported_failures(
    tally: &Tally,
    version: EntryId,
    check: &MemberName,
) -> impl Iterator<Item = EntryId> {
    let entries = tally.judging(version).map(|index| tally.dag().entry(index));
    let failed = entries.filter(move |entry| {
        entry.statements.iter().any(|statement| {
            matches!(statement, Statement::Check(it)
                if it.proposal == version && it.name == *check && !it.passed)
        })
    });
    failed.map(|entry| entry.id)
}

/// Returns the line of evidence for a report on a version or batch. `None` if nothing in it was
/// retried.
pub fn evidence_of_retry(tally: &Tally, tested: EntryId) -> Option<String> {
    let mut changes = tally.parts_or_itself(tally.first_version(tested));
    changes.retain(|id| is_retried(tally, *id));
    if changes.is_empty() {
        return None;
    }
    let ids = Vec::from_iter(changes.iter().map(|id| id.short()));
    Some(EvidenceLine::Retried(ids.iter().map(String::as_str).collect()).text())
}

/// Returns the failed version whose result stands for a change, because the same files have had
/// all their attempts. `None` if the change gets a run of its own.
pub fn exhausted_copy(tally: &Tally, change: EntryId) -> Option<EntryId> {
    let copies = failed_copies(tally, change);
    let retries = copies.iter().filter(|it| request(tally, **it).is_some());
    if copies.len() + retries.count() < ATTEMPTS {
        return None;
    }
    copies.first().copied()
}

/// Returns the entry with the author's first request. Later ones do not count.
fn request(tally: &Tally, change: EntryId) -> Option<EntryId> {
    let author = &tally.proposal(change)?.author;
    let mut requests = tally.comments(tally.first_version(change));
    requests.retain(|(entry, comment)| {
        entry.member == *author && Notice::parse(&comment.text) == Some(Notice::Retry)
    });
    let (entry, _) = requests.iter().min_by_key(|(entry, _)| entry.seq)?;
    Some(entry.id)
}

/// Returns the failures that hold a change up and come from runs of a command, with their version.
pub(super) fn failed_runs(tally: &Tally, change: EntryId) -> Vec<(EntryId, CheckResult)> {
    if tally.is_for_forge(change) || tally.is_withdrawn(change) {
        return Vec::new();
    }
    let version = tally.version_that_cannot_pass(change).or_else(|| {
        tally
            .versions(change)
            .find(|it| is_tested_as_it_is(tally, *it))
    });
    let Some(report) = version.and_then(|it| tally.report(it)) else {
        return Vec::new();
    };
    let mut found = Vec::new();
    for failure in failures(&report) {
        if signed_report(tally, report.id, failure).is_some_and(|it| it.log.is_some())
            && charter_in_force(tally).is_some_and(|it| it.command_of(&failure.check).is_some())
        {
            found.push((report.id, failure.clone()));
        }
    }
    found
}

/// Returns the failed versions of replaced changes that have exactly the files of this change, the
/// newest first. A failure under another charter may come from another command.
fn failed_copies(tally: &Tally, change: EntryId) -> Vec<EntryId> {
    let first = tally.first_version(change);
    let Some(own) = tally.ref_change(first) else {
        return Vec::new();
    };
    if tally.is_for_forge(first) {
        return Vec::new();
    }
    let charter = tally.proposal(first).map(|it| it.charter);
    let mut copies = Vec::new();
    for old in replaced_changes(tally, first) {
        if let Some(version) = tally.version_that_cannot_pass(old)
            && let Some(failed) = tally.ref_change(version)
            && (failed.from, failed.change) == (own.from, own.change)
            && tally.proposal(version).map(|it| it.charter) == charter
        {
            copies.push(version);
        }
    }
    copies
}

/// Returns whether the entry `later` builds on the entry `earlier`.
pub(super) fn knows(tally: &Tally, later: EntryId, earlier: EntryId) -> bool {
    let dag = tally.dag();
    match (dag.find(earlier), dag.find(later)) {
        (Some(earlier), Some(later)) => dag.reaches(earlier, later),
        _ => false,
    }
}
