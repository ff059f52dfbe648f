//! The checks that earlier versions of a change failed, and the edits of tests that followed
//! (`ledger-spec/steps.md`, "Earlier failures").

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{CheckReport, RefProposal};
use git_quorum_repository::quote;
use git_quorum_repository::repo::Objects;

use super::failures::signed_report;
use super::retry::reported_failures;
use super::test_edits::test_edits;
use crate::changes::versions::replacements::{earlier_versions, versions_with_same_edits};
use crate::session::witnesses::Witnesses;

/// How many edits a report names.
const EDITS_NAMED: usize = 10;

/// A failed check of an earlier version.
pub(crate) struct EarlierFailure<'a> {
    /// The change id of that version.
    pub version: EntryId,
    pub proposed: &'a RefProposal,
    pub report: &'a CheckReport,
}

/// Returns each check that an earlier version has failed, the newest version first. The failure of
/// a batch is left out, because it may be that of another change.
pub(crate) fn earlier_failures(tally: &Tally, id: EntryId) -> Vec<EarlierFailure<'_>> {
    let mut failures = Vec::new();
    for version in earlier_versions(tally, tally.first_version(id)) {
        let Some(proposed) = tally.ref_change(version) else {
            continue;
        };
        let mut reports = Vec::from_iter(
            tally
                .versions(version)
                .flat_map(|it| failed_reports(tally, it)),
        );
        reports.sort_by_key(|it| &it.name);
        reports.dedup_by(|a, b| a.name == b.name);
        failures.extend(reports.into_iter().map(|report| EarlierFailure {
            version,
            proposed,
            report,
        }));
    }
    failures
}

fn failed_reports(tally: &Tally, version: EntryId) -> Vec<&CheckReport> {
    let witnesses = Witnesses::for_proposal(tally, version);
    let mut failed = tally.check_results(version);
    failed.retain(|it| !it.passed && is_by_holder(tally, it.entry, &it.check) == Some(true));
    let mut reports = Vec::new();
    for result in &failed {
        let agreeing = failed.iter().filter(|it| it.check == result.check);
        let signers = Vec::from_iter(agreeing.map(|it| &it.member));
        if !witnesses.include(&result.member) || witnesses.confirm(&signers) {
            reports.extend(signed_report(tally, version, result));
        }
    }
    reports
}

/// Counts the failures that holders of a check have reported for the edits of a change, on any
/// other proposal than `tested`. A pass on a renewal says no more about them than a retry does.
pub(crate) fn failures_elsewhere(
    tally: &Tally,
    id: EntryId,
    tested: EntryId,
    check: &MemberName,
) -> usize {
    versions_with_same_edits(tally, id)
        .filter(|version| *version != tested)
        .flat_map(|version| reported_failures(tally, version, check))
        .filter(|report| is_by_holder(tally, *report, check) == Some(true))
        .count()
}

fn is_by_holder(tally: &Tally, report: EntryId, check: &MemberName) -> Option<bool> {
    let dag = tally.dag();
    let entry = dag.entry(dag.find(report)?);
    let charter = &dag.charter(entry.charter)?.charter;
    let check = charter.rules().checks.iter().find(|it| it.name == *check)?;
    Some(check.by.include(charter.member(&entry.member)?))
}

/// Says which edits of existing tests a change has gained since it failed a check, in a line for
/// each failure that such edits followed. Reads no commit unless there was a failure.
pub(crate) fn tests_edited_after_failure(
    tally: &Tally,
    objects: &Objects,
    id: EntryId,
) -> Vec<String> {
    let failures = earlier_failures(tally, id);
    let (Some(last), Some(change)) = (failures.first(), tally.ref_change(tally.first_version(id)))
    else {
        return Vec::new();
    };
    let Ok(mut edits) = test_edits(objects, change.from, change.to) else {
        return vec![format!(
            "{last}, and the commits that would show edits of tests cannot be read"
        )];
    };
    let mut lines = Vec::new();
    for failure in &failures {
        // Servers drop the commits of replaced versions, and then the order is unknown.
        let (before, context) =
            match test_edits(objects, failure.proposed.from, failure.proposed.to) {
                Ok(before) => (before, format!("after {failure},")),
                Err(_) => (Vec::new(), format!("{failure}, whose commit is not here;")),
            };
        let new = Vec::from_iter(
            edits.extract_if(.., |edit| !before.iter().any(|it| edit.is_part_of(it))),
        );
        if !new.is_empty() {
            let named = quote::first_few(new.iter().map(ToString::to_string), EDITS_NAMED);
            lines.push(format!("{context} this version {named}"));
        }
    }
    lines
}

impl std::fmt::Display for EarlierFailure<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            f,
            "{} failed on version {}",
            self.report.name,
            self.version.short()
        )
    }
}
