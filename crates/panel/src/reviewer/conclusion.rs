//! Turns an answer into a verdict and its text, with the files and the earlier findings at hand.

use std::path::Path;

use git_quorum_team::changes::discussion::finding_state::TrackedFinding;
use git_quorum_team::changes::discussion::findings::Finding;
use git_quorum_team::reviewer_answer::{Answer, signed_text};

use super::material::Material;
use super::no_result::{NoResult, RunResult};
use super::prompt::Assignment;
use super::reading::REPEATS_DISMISSED;
use crate::reviewer::finding_likeness::{is_same, repeats};

/// How many findings are compared with the files. More than these never fit into a review.
const LOCATED: usize = 1000;

/// Returns whether an answer objects, and the text to sign. Compares each finding with the files.
///
/// A reviewer that cites what is not there may not have read the change, so it approves nothing.
/// Its objection stays: a wrong line number does not make a fault go away.
pub(super) fn conclusion(
    answer: &Answer,
    assignment: &Assignment,
    material: &Material,
    files: &Path,
) -> RunResult<(bool, String)> {
    let ids = Vec::from_iter(assignment.asked.iter().map(|it| it.id.clone()));
    if assignment.is_dispute {
        return Ok(answer.on_dispute(&ids)?);
    }
    if !answer.is_blocking() && ids.iter().any(|id| answer.upholds(id)) {
        let cause = "it upholds a blocking finding, and does not report it";
        return Err(NoResult::retry(cause));
    }
    let mut findings = answer.findings();
    for finding in findings.iter_mut().take(LOCATED) {
        // A design decision has no files and lines that a reviewer could cite.
        if let Some(decision) = &assignment.decision {
            finding.file.clone_from(&decision.topic);
            finding.line = None;
            continue;
        }
        if let Ok(inside) = Path::new(&finding.file).strip_prefix(files) {
            finding.file = inside.to_string_lossy().into_owned();
        }
        // A remark on a whole file may ask for a new one, such as a test.
        if material.locate(finding)? || (finding.line.is_none() && !finding.blocking) {
            continue;
        }
        if !answer.is_blocking() {
            let failure = NoResult::retry("it cites a line that does not exist");
            return Err(failure.with_detail(finding.to_string()));
        }
        finding.what.insert_str(0, "(no such line) ");
    }
    let unreported = add_upheld(&mut findings, answer, &assignment.asked);
    for dismissed in &assignment.dismissed {
        findings.retain(|it| it.blocking || !is_same(it, &dismissed.finding));
    }
    // The start of the text is shown as the reason of a rejection.
    let start = signed_text(&findings, &answer.summary);
    let mut text = format!("{start}\n{}", answer.fixed(&unreported));
    findings.retain(|it| it.blocking && !looks_dismissed(it, assignment));
    if answer.is_blocking() && findings.is_empty() {
        text += REPEATS_DISMISSED;
    }
    Ok((answer.is_blocking(), text.trim_end().to_owned()))
}

/// Adds the earlier findings that an answer upholds without repeating them. Returns the ids of those
/// that it does not report again in the same words, because only these may count as fixed.
fn add_upheld(
    findings: &mut Vec<Finding>,
    answer: &Answer,
    asked: &[TrackedFinding],
) -> Vec<String> {
    let mut unreported = Vec::from_iter(asked.iter().map(|it| it.id.clone()));
    for version in asked.chunk_by(|a, b| a.change == b.change) {
        // A reworded finding stands for only one finding of each earlier version.
        let mut new = findings.clone();
        new.retain(|it| it.blocking && !version.iter().any(|old| is_same(it, &old.finding)));
        for old in version {
            if findings
                .iter()
                .any(|it| it.blocking && is_same(it, &old.finding))
            {
                unreported.retain(|it| *it != old.id);
            } else if let Some(index) = new.iter().position(|it| repeats(it, &old.finding)) {
                new.remove(index);
            } else if answer.upholds(&old.id) {
                findings.insert(0, old.finding.clone());
            }
        }
    }
    unreported
}

/// Returns whether a finding has the words or the line of a dismissed one, and repeats no open one.
fn looks_dismissed(finding: &Finding, assignment: &Assignment) -> bool {
    let mut dismissed = assignment.dismissed.iter().map(|it| &it.finding);
    let mut open = assignment.asked.iter().map(|it| &it.finding);
    let has_place_of = |it: &Finding| it.file == finding.file && it.line == finding.line;
    dismissed.any(|it| it.what == finding.what || repeats(finding, it) || has_place_of(it))
        && !open.any(|it| repeats(finding, it))
}

#[cfg(test)]
mod tests {
    use git_quorum_team::changes::discussion::finding_state::FindingState;

    use super::*;

    /// Returns the findings of a review that reports one finding, and upholds the `earlier` ones.
    fn after_upholding(earlier: &[&str], reported: &str) -> Vec<String> {
        let asked = Vec::from_iter(earlier.iter().enumerate().map(|(id, line)| TrackedFinding {
            id: id.to_string(),
            member: "a".parse().unwrap(),
            finding: Finding::parse(line).unwrap(),
            state: FindingState::Open,
            change: "1".repeat(64).parse().unwrap(),
            marks: Vec::new(),
        }));
        let output =
            br#"{"words":["w"],"findings":[],"judgements":[{"id":"0","holds":true,"why":"Yes."}]}"#;
        let answer = Answer::find(output, &["w".to_owned()]).unwrap();
        let mut findings = vec![Finding::parse(reported).unwrap()];
        add_upheld(&mut findings, &answer, &asked);
        findings.iter().map(Finding::to_string).collect()
    }

    #[test]
    fn an_upheld_finding_that_is_reworded_and_moved_is_listed_once() {
        let earlier = "blocking: code:1: Eval of user input";
        let reworded = "blocking: code:2: User input reaches eval";
        assert_eq!(after_upholding(&[earlier], reworded), [reworded]);
    }

    #[test]
    fn an_upheld_finding_does_not_merge_with_its_similar_sibling() {
        let both = [
            "blocking: code:1: Unchecked open",
            "blocking: code:2: Unchecked close",
        ];
        assert_eq!(after_upholding(&both, both[1]), both);
    }
}
