//! Parses the lines of a review that the planner's rules depend on (`ledger-spec/steps.md`,
//! "Findings" and "Disputes").
//!
//! Ledgers and remembered verdicts hold these lines as English text, so their words cannot change.
//! The rules branch on the values of this file, and never on the text.

use git_quorum_core::ledger::Verdict;
use git_quorum_team::changes::discussion::finding_state::Mark;
use git_quorum_team::changes::discussion::findings::Finding;
use git_quorum_team::reviewer_answer::is_cut;

use crate::reviewer::reading::REPEATS_DISMISSED;

/// What a review says about its own findings.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Remarks {
    /// Whether the reviewer had more findings than fit into the review.
    pub omits_findings: bool,
    /// Whether each blocking finding looks like one that the owner has dismissed.
    pub repeats_dismissed: bool,
    /// Whether the review retracts the findings of its member's rejection.
    pub retracts: bool,
}

impl Remarks {
    pub(crate) fn parse(text: &str) -> Self {
        Self {
            omits_findings: is_cut(text),
            repeats_dismissed: text.lines().last() == Some(REPEATS_DISMISSED),
            retracts: matches!(Mark::parse(text), Some((Mark::Retracted, ..))),
        }
    }
}

/// What a reviewer concludes in a hearing.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum HearingVerdict {
    /// None of the disputed findings holds.
    Refutes,
    /// At least one of them holds.
    Upholds,
    /// It reports this blocking finding, whatever it says about the disputed ones.
    Reports(Finding),
}

impl HearingVerdict {
    pub(crate) fn parse(verdict: Verdict, text: &str) -> Self {
        match text.lines().find_map(Finding::parse) {
            Some(finding) => Self::Reports(finding),
            None if verdict == Verdict::Reject => Self::Upholds,
            None => Self::Refutes,
        }
    }
}

/// Returns the text of a review that retracts each finding that a judgement refutes.
pub(super) fn retraction(judgement: &str) -> String {
    let marks = judgement.lines().filter_map(Mark::parse);
    marks
        .map(|(_, id, why)| Mark::Retracted.line(id, why))
        .collect()
}

/// The texts are spelled out as version 0.3.0 signs them, so that a change of a constant shows.
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_remarks_in_released_reviews_keep_their_meaning() {
        let finding = "blocking: a.py:1: It is wrong.";
        for (end, omits_findings, repeats_dismissed) in [
            ("checked: all", false, false),
            ("and 3 more findings\nchecked: all", true, false),
            ("checked: all\nrepeats dismissed findings", false, true),
            (
                "and 3 more findings\nchecked: all\nrepeats dismissed findings",
                true,
                true,
            ),
            ("checked: and 3 more findings", false, false),
            ("checked: repeats dismissed findings", false, false),
            ("repeats dismissed findings\nchecked: all", false, false),
            ("retracted 0123abcd: It is not so.", false, false),
        ] {
            let expected = Remarks {
                omits_findings,
                repeats_dismissed,
                retracts: false,
            };
            assert_eq!(
                Remarks::parse(&format!("{finding}\n{end}")),
                expected,
                "{end}"
            );
        }
    }

    #[test]
    fn a_retraction_names_each_refuted_finding_with_the_reason() {
        let text =
            retraction("refuted 0123abcd: It is checked.\nrefuted 4567abcd: It is unused.\n");
        let expected = "retracted 0123abcd: It is checked.\nretracted 4567abcd: It is unused.\n";
        assert_eq!(text, expected);
        assert!(Remarks::parse(&text).retracts);
    }

    #[test]
    fn a_new_finding_in_a_hearing_outweighs_the_judgement_of_the_disputed_one() {
        let new = Finding::blocking("b.py", 2, "It leaks.");
        for (verdict, text, expected) in [
            (
                Verdict::Approve,
                "refuted 0123abcd: No.\n",
                HearingVerdict::Refutes,
            ),
            (
                Verdict::Reject,
                "upheld 0123abcd: Yes.\n",
                HearingVerdict::Upholds,
            ),
            (
                Verdict::Reject,
                "refuted 0123abcd: No.\nblocking: b.py:2: It leaks.",
                HearingVerdict::Reports(new),
            ),
        ] {
            assert_eq!(HearingVerdict::parse(verdict, text), expected, "{text}");
        }
    }
}
