//! How `ask` and `propose-answer` statements hold a design decision. Ledgers have these words, so
//! they cannot change.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{AnswerProposal, Ask, limits};

use crate::excerpt::clipped;

/// The whole description of a question that is a topic.
const TOPIC: &str = "design topic";

/// The first line of a design decision. [`BY_BRANCH`] and a name may follow in that line.
const HEADER: &str = "design decision";

const BY_BRANCH: &str = " by branch ";

/// The choice of a repeal, which withdraws the design decision that it supersedes.
pub const REPEAL: &str = "No rule: the earlier decision on this topic is withdrawn.";

/// Returns the question whose answers are the design decisions on a topic.
pub fn topic(name: MemberName) -> Ask {
    Ask {
        options: Vec::new(),
        reading: None,
        slug: name,
        text: TOPIC.to_owned(),
        title: "Which design do we follow?".to_owned(),
    }
}

pub(crate) fn is_topic(question: &Ask) -> bool {
    question.text == TOPIC
}

/// Returns whether a proposal has the form that `decide` gives it.
pub fn is_design_decision(tally: &Tally, id: EntryId) -> bool {
    let Some(answer) = tally.content_of(id).and_then(|it| it.as_answer()) else {
        return false;
    };
    tally.question(answer.question).is_some_and(is_topic) && DesignText::of(answer).is_some()
}

/// Returns the reason that a repeal gives. `None` for any other proposal.
pub(crate) fn reason_of_repeal(tally: &Tally, id: EntryId) -> Option<&str> {
    let answer = tally.content_of(id)?.as_answer()?;
    if answer.base == answer.question || !is_design_decision(tally, id) {
        return None;
    }
    let text = DesignText::of(answer)?.text;
    let (choice, reason) = text.split_once('\n').unwrap_or((text, ""));
    (choice == REPEAL).then_some(reason)
}

pub fn is_repeal(tally: &Tally, id: EntryId) -> bool {
    reason_of_repeal(tally, id).is_some()
}

/// What the description of a design decision says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DesignText<'a> {
    /// The branch of the agent that made it. This is only a claim.
    pub branch: Option<&'a str>,
    /// The choice, and then its details.
    pub text: &'a str,
}

impl<'a> DesignText<'a> {
    /// Returns `None` for an ordinary answer.
    pub fn of(answer: &'a AnswerProposal) -> Option<Self> {
        let (first_line, text) = answer.text.split_once("\n\n")?;
        let branch = match first_line.strip_prefix(HEADER)? {
            "" => None,
            rest if rest.contains('\n') => return None,
            rest => Some(rest.strip_prefix(BY_BRANCH)?),
        };
        Some(Self { branch, text })
    }

    /// Returns the description of its proposal.
    pub(crate) fn description(self) -> String {
        match self.branch {
            Some(branch) => format!("{HEADER}{BY_BRANCH}{branch}\n\n{}", self.text),
            None => format!("{HEADER}\n\n{}", self.text),
        }
    }

    /// Returns its proposal. The title is the beginning of the text.
    pub fn proposal(self, question: EntryId, base: EntryId) -> AnswerProposal {
        let first_line = self.text.lines().next().unwrap_or_default();
        AnswerProposal {
            base,
            question,
            text: self.description(),
            title: clipped(first_line.replace('\t', " "), limits::TITLE_BYTES),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: EntryId = EntryId::new([1; 32]);

    #[test]
    fn a_long_choice_is_kept_whole_and_its_beginning_is_the_title() {
        let text = format!("{}\n\nDetails.", "é".repeat(400));
        for branch in [None, Some("w3")] {
            let written = DesignText {
                branch,
                text: &text,
            };
            let proposal = written.proposal(ID, ID);
            assert_eq!(proposal.title, "é".repeat(98) + "…");
            assert_eq!(DesignText::of(&proposal), Some(written));
        }
    }

    #[test]
    fn only_the_exact_first_line_makes_a_design_decision() {
        for (text, is_one) in [
            ("design decision\n\nSQLite", true),
            ("design decision by branch w3\n\nSQLite", true),
            ("design decision by branch w3\nmore\n\nSQLite", false),
            ("design decisions are hard\n\nSQLite", false),
            ("design decision", false),
            ("Users search.", false),
        ] {
            let answer = AnswerProposal {
                base: ID,
                question: ID,
                text: text.to_owned(),
                title: "SQLite".to_owned(),
            };
            assert_eq!(DesignText::of(&answer).is_some(), is_one, "{text}");
        }
    }
}
