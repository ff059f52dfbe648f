//! The passes that a reviewer must hear of before she approves, because the tests did not run as usual
//! (`ledger-spec/steps.md`, "Passes by hand").

use git_quorum_audit::evidence_line::EvidenceLine;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{CheckResult, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::CheckReport;
use git_quorum_repository::quote;
use git_quorum_repository::store::charter_in_force;

use super::by_hand::is_by_hand;
use super::failures::signed_report;
use crate::excerpt::{REASON, start_of};

/// Among how many decisions the earlier report of a tester is looked for.
const EARLIER_DECISIONS: usize = 50;

/// Returns a sentence for each unusual pass on any version of a change.
pub fn unusual_passes(tally: &Tally, change: EntryId) -> Vec<String> {
    let mut sentences = Vec::new();
    for version in tally.versions(change) {
        for result in tally.check_results(version).iter().filter(|it| it.passed) {
            for sentence in describe(tally, version, result) {
                if !sentences.contains(&sentence) {
                    sentences.push(sentence);
                }
            }
        }
    }
    sentences
}

/// Returns whether a member has failed a check of a change, and is about to run it with another runner
/// or other variables. `evidence` has the lines that name those of the new run.
pub fn changes_setup_after_failure(
    tally: &Tally,
    change: EntryId,
    check: &MemberName,
    member: &MemberName,
    evidence: &[String],
) -> bool {
    let mut earlier = Vec::new();
    for version in tally.versions(change) {
        for result in tally.check_results(version) {
            if result.member == *member && result.check == *check {
                earlier.extend(signed_report(tally, version, &result));
            }
        }
    }
    let has_same_setup =
        |report: &&CheckReport| evidence.iter().all(|it| report.evidence.contains(it));
    earlier.iter().any(|it| !it.passed) && !earlier.iter().any(has_same_setup)
}

fn describe(tally: &Tally, version: EntryId, result: &CheckResult) -> Vec<String> {
    let CheckResult { member, check, .. } = result;
    let Some(report) = signed_report(tally, version, result) else {
        return Vec::new();
    };
    if charter_in_force(tally).is_some_and(|charter| is_by_hand(charter, report)) {
        return vec![format!(
            "{member} has passed {check} BY HAND, without the charter's command. The reason: {}",
            quoted(&report.text)
        )];
    }
    let mut sentences = Vec::new();
    let runner = runner_of(report);
    let earlier = earlier_report(tally, version, result).and_then(runner_of);
    if runner != earlier {
        sentences.push(format!(
            "The runner of {member} has changed. It has passed {check} {}, and the last landed change {}.",
            through(runner),
            through(earlier)
        ));
    }
    for line in EvidenceLine::all_in(&report.evidence) {
        if let EvidenceLine::Variables(names) = line {
            sentences.push(format!(
                "{member} has passed {check} with variables that were typed for this run: {}",
                quoted(names)
            ));
        }
    }
    sentences
}

/// Returns the same member's run of the same check on the latest decision that has one.
fn earlier_report<'t>(
    tally: &'t Tally,
    version: EntryId,
    result: &CheckResult,
) -> Option<&'t CheckReport> {
    let charter = charter_in_force(tally)?;
    let mut decision = version;
    for _ in 0..EARLIER_DECISIONS {
        decision = tally.ref_change(decision)?.base;
        let mut results = tally.check_results(decision).into_iter();
        if let Some(earlier) =
            results.find(|it| it.member == result.member && it.check == result.check)
            && let Some(report) = signed_report(tally, decision, &earlier)
            && !is_by_hand(charter, report)
        {
            return Some(report);
        }
    }
    None
}

fn runner_of(report: &CheckReport) -> Option<&str> {
    EvidenceLine::all_in(&report.evidence).find_map(|line| match line {
        EvidenceLine::Runner(name) => Some(name),
        _ => None,
    })
}

fn through(runner: Option<&str>) -> String {
    match runner {
        Some(name) => format!("through {}", quoted(name)),
        None => "without a runner".to_owned(),
    }
}

fn quoted(text: &str) -> String {
    format!("{:?}", quote::line(&start_of(text, REASON)).to_string())
}
