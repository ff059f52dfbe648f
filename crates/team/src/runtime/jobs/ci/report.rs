//! What a tester signs about a result of the forge's CI.

use git_quorum_audit::evidence_line::EvidenceLine;
use git_quorum_core::charter::{CiName, CiNames};
use git_quorum_core::id::{Digest, Oid};
use git_quorum_core::ledger::limits::{EVIDENCE, EVIDENCE_BYTES};
use git_quorum_repository::quote;

use super::super::log::RunLog;
use super::branch::ScratchBranch;
use super::reader::{CiFailure, CiPass};
use crate::changes::reviewing::check::CheckOutcome;
use crate::excerpt::clipped;

/// How a check has ended, with the lines of evidence for its report.
pub struct RunResult {
    pub outcome: CheckOutcome,
    pub evidence: Vec<String>,
}

impl From<CheckOutcome> for RunResult {
    fn from(outcome: CheckOutcome) -> Self {
        Self {
            outcome,
            evidence: Vec::new(),
        }
    }
}

/// What the forge has tested.
pub(super) struct TestedCommit<'a> {
    pub branch: &'a ScratchBranch,
    pub stand_in: Oid,
    /// The commit whose tree the stand-in has.
    pub landing: Oid,
}

impl TestedCommit<'_> {
    fn evidence(&self) -> Vec<String> {
        let commits = format!(
            "CI commit: {}, with the tree of {}",
            self.stand_in, self.landing
        );
        vec![self.branch.evidence(), commits]
    }
}

pub(super) fn pass_report(
    names: &CiNames,
    pass: &CiPass,
    tested: &TestedCommit<'_>,
    log: &mut RunLog,
) -> RunResult {
    let passed = Vec::from_iter(names.iter().map(label)).join(", ");
    let mut lines = tested.evidence();
    lines.push(EvidenceLine::CiPassed(&passed).text());
    if !pass.skipped_jobs.is_empty() {
        lines.push(EvidenceLine::CiSkipped(&pass.skipped_jobs.join(", ")).text());
    }
    lines.extend_from_slice(&pass.links);
    let outcome = CheckOutcome {
        is_early_success: false,
        passed: true,
        text: one_line(&format!("The forge's CI has passed: {passed}.")),
        log: write_log(log, &lines.join("\n")),
    };
    RunResult {
        outcome,
        evidence: as_evidence(&lines),
    }
}

pub(super) fn failure_report(
    failure: &CiFailure,
    tested: &TestedCommit<'_>,
    log: &mut RunLog,
) -> RunResult {
    let mut text = one_line(&format!("{} {}.", label(&failure.name), failure.ending));
    if let Some(link) = &failure.link {
        text += &format!("\n{}", one_line(link));
    }
    log.write(failure.log.as_bytes());
    let mut lines = tested.evidence();
    lines.extend(failure.link.clone());
    RunResult {
        outcome: CheckOutcome {
            is_early_success: false,
            passed: false,
            text,
            log: log.keep(),
        },
        evidence: as_evidence(&lines),
    }
}

fn label(name: &CiName) -> String {
    match name {
        CiName::Workflow(file) => file.clone(),
        _ => format!(
            "the status {} (any writer could have posted it)",
            name.as_str()
        ),
    }
}

fn write_log(log: &mut RunLog, text: &str) -> Digest {
    log.write(text.as_bytes());
    Digest::of(text.as_bytes())
}

/// Leaves room for the line that marks a retry.
fn as_evidence(lines: &[String]) -> Vec<String> {
    let fitting = lines.iter().take(EVIDENCE - 1);
    fitting.map(|line| one_line(line)).collect()
}

/// Returns a text of the forge as a line that the ledger accepts.
fn one_line(text: &str) -> String {
    clipped(quote::line(text), EVIDENCE_BYTES)
}
