//! Measures what each member did as a reviewer. Times are claims of the members, and no measure
//! ever votes.
//!
//! The measures have blind spots. Faults that nobody found are missing, and a rejected duplicate
//! counts as faulty. An agent among people looks hasty, and the holder of a requirement seems to
//! favour those who need it. A revert is found only if it is exact, or names the change's last
//! commit.

mod favourites;
mod measure;
mod signs;
#[cfg(test)]
mod tests;

use git_quorum_core::charter::MemberName;
use git_quorum_core::ledger::Verdict;
pub use measure::{counts, reviewers};
use schemars::JsonSchema;
use serde::Serialize;

/// A change of a ref in all its renewals, and what members said about it.
#[derive(Debug, Clone)]
pub struct ChangeRecord<'a> {
    /// Who proposed it.
    pub author: &'a MemberName,
    /// The members at that time.
    pub members: Vec<&'a MemberName>,
    /// How many lines it adds and removes. `None` if that is not known.
    pub lines: Option<usize>,
    /// What became of it.
    pub fate: Fate,
    /// The reviews by other members. Those of one member are in their order.
    pub reviews: Vec<ReviewRecord<'a>>,
}

/// What became of a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fate {
    /// It is open, or ended for another reason than a rejection.
    Undecided,
    /// A member rejected it, and its author then withdrew it or replaced it by other contents.
    Faulty,
    /// It was decided.
    Decided,
    /// It was decided, and a member that knew the decision rejected it.
    RejectedLater,
    /// It was decided, and a later decision reverted it.
    Reverted,
}

/// A review of a change.
#[derive(Debug, Clone)]
pub struct ReviewRecord<'a> {
    /// Who signed it.
    pub member: &'a MemberName,
    /// The answer.
    pub verdict: Verdict,
    /// The seconds since the change was proposed.
    pub seconds: i64,
    /// The reasons.
    pub text: &'a str,
    /// Whether it names evidence.
    pub has_evidence: bool,
    /// Whether it knows the decision of the change, and rejects or abstains. A late approval is only a
    /// slow review.
    pub is_spot_check: bool,
}

/// What one member did with the changes of others. Each change counts once.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Reviewer {
    /// The member.
    pub member: MemberName,
    /// How many changes it approved.
    pub approvals: usize,
    /// How many changes it rejected before their decision.
    pub rejections: usize,
    /// The median of the seconds from a proposal to its approval. `None` without approvals.
    pub seconds: Option<i64>,
    /// The median of the lines that the approved changes add and remove. `None` if none is known.
    pub lines: Option<usize>,
    /// The median length of the texts of its approvals, in characters. `None` without approvals.
    pub characters: Option<usize>,
    /// How many of its approvals have its most frequent text.
    pub same_text: usize,
    /// How many of its approvals name evidence.
    pub with_evidence: usize,
    /// How many faulty changes it rejected: changes that their authors gave up after a rejection.
    pub found: usize,
    /// How many faulty changes it approved.
    pub missed: usize,
    /// How many faulty changes it proposed.
    pub own_faulty: usize,
    /// How many changes that it approved were reverted later.
    pub reverted: usize,
    /// How many other changes that it approved were rejected after their decision.
    pub rejected_later: usize,
    /// How many changes it looked at after their decision, and then rejected or abstained.
    pub spot_checks: usize,
    /// The authors whose changes it approves more often than chance explains.
    pub favourites: Vec<Favourite>,
    /// What stands out, in words. These are reasons to look closer, not proof.
    pub signs: Vec<String>,
}

/// An author whose changes a member approves unusually often.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Favourite {
    /// The author.
    pub author: MemberName,
    /// How many of the author's changes the member approved.
    pub approved: usize,
    /// How many it could have approved.
    pub of: usize,
    /// How many changes of all other authors it approved.
    pub others_approved: usize,
    /// How many of those it could have approved.
    pub others_of: usize,
}

/// What the ledger suggests for a [`Game`](super::game::Game).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Counts {
    /// How many changes were decided, or given up after a rejection.
    pub changes: usize,
    /// How many of them were faulty, rejected after their decision, or reverted.
    pub bad: usize,
    /// How many reviews these bad changes got before their end.
    pub reviews_of_bad: usize,
    /// How many of these reviews were rejections.
    pub rejections_of_bad: usize,
    /// How many changes were decided.
    pub decided: usize,
    /// How many of them got a spot check.
    pub spot_checked: usize,
}

impl<'a> ChangeRecord<'a> {
    /// Returns the reviews of a member that are no spot checks.
    fn timely(&self, member: &MemberName) -> impl Iterator<Item = &ReviewRecord<'a>> {
        let reviews = self.reviews.iter();
        reviews.filter(move |review| review.member == member && !review.is_spot_check)
    }

    /// Returns a member's first timely review with this verdict.
    fn first(&self, member: &MemberName, verdict: Verdict) -> Option<&ReviewRecord<'a>> {
        self.timely(member).find(|review| review.verdict == verdict)
    }

    /// Returns a member's last timely verdict.
    fn last_word(&self, member: &MemberName) -> Option<Verdict> {
        self.timely(member).last().map(|review| review.verdict)
    }
}

/// Returns the middle value, or the lower one of two. `None` if there are no values.
fn median<T: Ord>(values: impl Iterator<Item = T>) -> Option<T> {
    let mut sorted = Vec::from_iter(values);
    sorted.sort_unstable();
    let middle = sorted.len().checked_sub(1)? / 2;
    sorted.into_iter().nth(middle)
}
