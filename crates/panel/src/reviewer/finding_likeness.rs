//! When two findings mean one fault (`ledger-spec/steps.md`, "Findings").

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_team::changes::discussion::finding_state::{FindingState, TrackedFinding};
use git_quorum_team::changes::discussion::findings::Finding;

/// Leaves out each open finding that a newer one restates. `findings` has the newest first.
pub(crate) fn latest_forms(findings: &[TrackedFinding]) -> Vec<TrackedFinding> {
    let (mut by_words, mut by_line, mut kept) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
    for it in findings {
        let (finding, place) = (&it.finding, (&it.member, &it.finding.file));
        let with_words = *by_words.entry((place, &finding.what)).or_insert(it);
        let at_line = *by_line
            .entry((place, finding.line, finding.blocking))
            .or_insert(it);
        let is_restated = with_words.change != it.change
            || (at_line.change != it.change && repeats(&at_line.finding, finding));
        if it.state != FindingState::Open || !is_restated {
            kept.push(it.clone());
        }
    }
    kept
}

/// Lines do not count, because a revision moves them.
pub(crate) fn is_same(finding: &Finding, earlier: &Finding) -> bool {
    finding.file == earlier.file && finding.what == earlier.what
}

/// Also accepts other words at the same line, because no line of such a file has moved.
pub(crate) fn is_same_in_unchanged_file(finding: &Finding, earlier: &Finding) -> bool {
    is_same(finding, earlier) || (finding.line == earlier.line && repeats(finding, earlier))
}

/// Returns whether two findings have one file, and share half of the shorter one's words.
pub(crate) fn repeats(finding: &Finding, earlier: &Finding) -> bool {
    let (new, old) = (long_words(finding), long_words(earlier));
    let is_reworded = 2 * (&new & &old).len() >= new.len().min(old.len()).max(1);
    is_same(finding, earlier) || (finding.file == earlier.file && is_reworded)
}

/// Leaves out the situation, which different faults often share.
fn long_words(finding: &Finding) -> BTreeSet<String> {
    let fault = finding.what.split(' ').take_while(|it| *it != "When:");
    BTreeSet::from_iter(fault.filter(|it| it.len() > 3).map(str::to_lowercase))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tracked((version, line): (u8, &str)) -> TrackedFinding {
        TrackedFinding {
            id: String::new(),
            member: "a".parse().unwrap(),
            finding: Finding::parse(line).unwrap(),
            state: FindingState::Open,
            change: format!("{version:064}").parse().unwrap(),
            marks: Vec::new(),
        }
    }

    #[test]
    fn only_a_newer_version_restates_a_finding_with_its_words_or_at_its_line() {
        let old = (1, "blocking: f:3: Unchecked open");
        for (new, count) in [
            ((2, "blocking: f:9: Unchecked open"), 1),
            ((2, "note: f:3: Unchecked open"), 1),
            ((2, "blocking: f:3: The open is unchecked"), 1),
            ((2, "note: f:3: Rename open"), 2),
            ((2, "blocking: f:9: Unchecked close"), 2),
            ((2, "blocking: f:3: Overflow"), 2),
            ((2, "blocking: g:3: Unchecked open"), 2),
            ((1, "blocking: f:9: Unchecked open"), 2),
        ] {
            let kept = latest_forms(&[new, old].map(tracked));
            assert_eq!(kept.len(), count, "{new:?}");
            assert_eq!(kept[0].finding.to_string(), new.1);
        }
    }
}
