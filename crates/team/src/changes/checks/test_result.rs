//! What the result of a check is about: which files were tested, and how the result came about.
//!
//! `propose --wait`, the dashboard and the prompt of a review all show this.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use git_quorum_audit::evidence_line::{EvidenceKind, NoCi};
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{CheckResult, Tally, head_of_report};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote;
use git_quorum_repository::store::charter_in_force;
use schemars::JsonSchema;
use serde::Serialize;

use super::by_hand::{is_by_hand, waives_ci};
use super::failures::{failed_version, failures, signed_report};
use super::retry::{SECOND_RUN, is_check_retried};
use crate::changes::versions::clearance::present_report;

/// The latest result of a check on a change.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct TestResult {
    /// The name of the check.
    pub check: MemberName,
    /// Whether it passed. The failure of a batch says nothing against one of its changes.
    pub passed: bool,
    /// Who reported it.
    pub member: MemberName,
    /// The version of the change that was tested, or the batch.
    pub version: EntryId,
    /// The commit that was tested.
    pub commit: Oid,
    /// How that commit was made.
    pub tested: TestedAs,
    /// The branch that the change is for.
    pub branch: String,
    /// The commit of that branch on which the tested commit builds. Absent for a new branch, and
    /// for the head of a pull request.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub base: Option<Oid>,
    /// The other changes that were tested with it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub together_with: Vec<EntryId>,
    /// Whether it is an earlier result, so that nothing ran for this command or this version.
    pub remembered: bool,
    /// Whether a member reported the pass without running the command.
    pub by_hand: bool,
    /// Why the check ran again after a failure. Absent if it did not.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub retry: Option<RetryCause>,
    /// Why the forge's CI did not have to run. Absent for every other result.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub no_ci: Option<NoCi>,
    /// The position of the report in its member's lane.
    #[serde(skip)]
    seq: u64,
}

/// How a tested commit was made.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TestedAs {
    /// It is the commit that was proposed.
    AsProposed,
    /// The change was merged with a newer commit of its branch.
    Merged,
    /// The change was merged with its branch and with other changes.
    InBatch,
    /// It is a head of the change's pull request.
    Head,
}

/// Why a check ran again after a failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum RetryCause {
    /// The tester repeats every failed run, and the second one passed.
    Automatic,
    /// The author asked for it, or proposed the same files again.
    Author,
}

/// How long each member's lane was at some moment.
pub(crate) struct KnownEntries(BTreeMap<MemberName, u64>);

impl KnownEntries {
    pub(crate) fn of(tally: &Tally) -> Self {
        let dag = tally.dag();
        let mut lengths = BTreeMap::new();
        for member in dag.authors() {
            let tips = dag.tips(member).into_iter();
            let length = tips.map(|tip| dag.entry(tip).seq).max();
            lengths.insert(member.clone(), length.unwrap_or(0));
        }
        Self(lengths)
    }

    /// Marks the results that the ledger had at that moment as remembered.
    pub(crate) fn mark(&self, results: &mut [TestResult]) {
        for result in results {
            let length = self.0.get(&result.member);
            result.remembered |= length.is_some_and(|it| result.seq <= *it);
        }
    }
}

/// Returns a result for each check that has a report on the most telling version of a change: the
/// decided one, the one that has failed, or else the last one that was tested.
pub fn test_results(tally: &Tally, change: EntryId) -> Vec<TestResult> {
    let Some(report) = telling_version(tally, change).and_then(|it| present_report(tally, it))
    else {
        return Vec::new();
    };
    // A failure counts until the check is satisfied, for example by a waiver.
    let passes = report.checks.iter().filter(|it| it.passed);
    let mut results = Vec::new();
    for result in failures(&report).into_iter().chain(passes) {
        results.extend(TestResult::of(tally, change, report.id, result));
    }
    results.sort_by(|a, b| a.check.cmp(&b.check));
    results.dedup_by(|a, b| a.check == b.check);
    results
}

fn telling_version(tally: &Tally, change: EntryId) -> Option<EntryId> {
    let current = tally.current_version(change);
    if tally.is_decided(current) {
        return Some(current);
    }
    if let Some(failed) = failed_version(tally, change) {
        return Some(failed);
    }
    let batches = tally.batches_with(tally.first_version(change));
    let all = tally.versions(change).chain(batches);
    // Within a slot, a smaller batch follows a larger one.
    all.filter(|id| !tally.check_results(*id).is_empty())
        .filter_map(|id| tally.proposal(id))
        .max_by_key(|it| (it.height, Reverse(tally.parts(it.id).len())))
        .map(|it| it.id)
}

impl TestResult {
    fn of(tally: &Tally, change: EntryId, version: EntryId, result: &CheckResult) -> Option<Self> {
        let first = tally.first_version(change);
        let proposed = tally.ref_change(version)?;
        let report = signed_report(tally, version, result)?;
        let charter = charter_in_force(tally)?;
        let head = head_of_report(report);
        let tested = if head.is_some() {
            TestedAs::Head
        } else if proposed.is_batch() {
            TestedAs::InBatch
        } else if proposed.from == tally.ref_change(first)?.from {
            TestedAs::AsProposed
        } else {
            TestedAs::Merged
        };
        let retry = if is_check_retried(tally, first, &result.check) {
            Some(RetryCause::Author)
        } else if report.passed && report.text.starts_with(SECOND_RUN) {
            Some(RetryCause::Automatic)
        } else {
            None
        };
        let mut together_with = proposed.carries.clone();
        together_with.retain(|part| *part != first);
        Some(Self {
            check: result.check.clone(),
            passed: result.passed,
            member: result.member.clone(),
            version,
            commit: head.or(proposed.to)?,
            tested,
            branch: proposed.name.short().to_owned(),
            base: if head.is_some() { None } else { proposed.from },
            together_with,
            remembered: EvidenceKind::Remembered.occurs_in(&report.evidence),
            by_hand: is_by_hand(charter, report)
                || waives_ci(tally, charter, &result.member, report),
            retry,
            no_ci: NoCi::of(&report.evidence),
            seq: tally.dag().entry(tally.dag().find(result.entry)?).seq,
        })
    }

    /// Says which files were tested, as in "1f3a… merged with main at 953e4cc".
    pub fn files(&self) -> String {
        let version = self.version.short();
        let branch = quote::line(&self.branch);
        let base = match self.base {
            Some(base) => format!("{branch} at {:.7}", base.to_string()),
            None => format!("an empty {branch}"),
        };
        match self.tested {
            TestedAs::AsProposed => format!("version {version}, on top of {base}"),
            TestedAs::Merged => format!("version {version}, merged with {base}"),
            TestedAs::InBatch => format!(
                "batch {version} of {} changes, on top of {base}",
                self.together_with.len() + 1
            ),
            TestedAs::Head => format!("commit {:.7} of the pull request", self.commit.to_string()),
        }
    }

    /// Says how the result came about. `None` for a first run.
    pub fn circumstance(&self) -> Option<&'static str> {
        if self.by_hand {
            return Some("by hand");
        }
        match self.retry? {
            RetryCause::Automatic => Some("on a second run"),
            RetryCause::Author => Some("after a retry"),
        }
    }

    /// Says all of it in a sentence without its subject, as in "passed after a retry: version …".
    pub fn describe(&self) -> String {
        if let Some(why) = self.no_ci {
            return format!("did not run for {}, because {}", self.files(), why.reason());
        }
        let mut text = if self.passed { "passed" } else { "failed" }.to_owned();
        if let Some(circumstance) = self.circumstance() {
            text += &format!(" {circumstance}");
        }
        text += &format!(" for {}", self.files());
        if self.remembered {
            text += " (a remembered result, not a new run)";
        }
        text
    }
}
