//! Passes that do not come from the command that the charter names for their check
//! (`ledger-spec/steps.md`, "Running checks"). No rule reads the mark.

use std::ffi::OsString;

use git_quorum_audit::evidence_line::{EvidenceLine, MaintainerAct};
use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::{CheckReport, limits};
use git_quorum_repository::quote;

use crate::session::service::CI_CHECK;

/// Returns whether the charter names a command for a check, and `words` are not that command. They are
/// a program and its arguments, or empty if nothing runs.
pub fn replaces_command(charter: &Charter, check: &MemberName, words: &[OsString]) -> bool {
    charter
        .command_of(check)
        .is_some_and(|line| !is_same_command(line, words))
}

/// Marks a pass for which `ran` has replaced the command of the charter.
pub fn mark_if_by_hand(charter: &Charter, report: &mut CheckReport, ran: &[OsString]) {
    if !report.passed || !replaces_command(charter, &report.name, ran) {
        return;
    }
    let mark = EvidenceLine::ByHand.text();
    if report.evidence.len() < limits::EVIDENCE {
        report.evidence.push(mark);
    } else {
        report.text.push_str(&format!("\n{mark}"));
    }
}

fn is_same_command(line: &str, words: &[OsString]) -> bool {
    if let [shell, option, script] = words
        && (shell == "sh" || shell == "/bin/sh")
        && option == "-c"
        && script == line
    {
        return true;
    }
    let quoted: Vec<_> = words
        .iter()
        .map(|word| quote::shell_word(&word.to_string_lossy()))
        .collect();
    quoted.join(" ") == line
}

/// Returns whether a report is a pass for which the command of the charter did not run. Older tools
/// set no mark, but each of their runs has a log.
pub(crate) fn is_by_hand(charter: &Charter, report: &CheckReport) -> bool {
    let mark = EvidenceLine::ByHand.text();
    let is_marked = report.evidence.contains(&mark) || report.text.ends_with(&mark);
    report.passed
        && charter.command_of(&report.name).is_some()
        && (is_marked || report.log.is_none())
}

/// Returns whether a member's report waives a check: it is an owner's pass by hand.
pub fn is_waiver(charter: &Charter, member: &MemberName, report: &CheckReport) -> bool {
    charter.is_owner(member) && is_by_hand(charter, report)
}

/// Returns whether a report is an owner's or a maintainer's waiver of the forge's CI. That check has
/// no command, so its waivers have no mark.
pub(crate) fn waives_ci(
    tally: &Tally,
    charter: &Charter,
    member: &MemberName,
    report: &CheckReport,
) -> bool {
    report.passed
        && report.name.as_str() == CI_CHECK
        && tally.is_for_forge(report.proposal)
        && (charter.may_override(member) || !MaintainerAct::all_in(&report.evidence).is_empty())
}
