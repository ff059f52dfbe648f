//! What a panel says about a change beside its verdicts (`ledger-spec/steps.md`, "Panels").
//! A notice is a comment, which no rule reads.

use crate::charter::MemberName;
use crate::client::excerpt::start_of;
use crate::consensus::Tally;
use crate::id::EntryId;
use crate::ledger::{Comment, Statement};

/// A comment that tools read. A ledger holds it as a line of English.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Notice<'a> {
    /// No program takes the change further, for this reason.
    NeedsPerson(&'a str),
    /// A reviewer program had no result, for this reason.
    CouldNotReview(&'a str),
    /// A check had no result. The text has its name, the reason, and what was tested.
    CouldNotCheck(&'a str),
    /// A reviewer program approves with this text, but another one rejects.
    HoldsApproval(&'a str),
    /// The program of this reviewer does not run.
    Pause(&'a str),
    /// It runs again.
    Resume(&'a str),
    /// The author asks for one more run of the failed checks.
    Retry(&'a str),
}

impl<'a> Notice<'a> {
    /// Returns the words with which the comment begins, and the rest.
    fn parts(self) -> (&'static str, &'a str) {
        match self {
            Self::NeedsPerson(rest) => ("needs the person: ", rest),
            Self::CouldNotReview(rest) => ("could not review: ", rest),
            Self::CouldNotCheck(rest) => ("could not check ", rest),
            Self::HoldsApproval(rest) => ("holds its approval: ", rest),
            Self::Pause(rest) => ("pause reviewer: ", rest),
            Self::Resume(rest) => ("resume reviewer: ", rest),
            Self::Retry(rest) => ("asks for one more run ", rest),
        }
    }

    /// Reads the text of a comment. Returns `None` if it is no notice.
    pub fn parse(text: &'a str) -> Option<Self> {
        let kinds = [
            Self::NeedsPerson,
            Self::CouldNotReview,
            Self::CouldNotCheck,
            Self::HoldsApproval,
            Self::Pause,
            Self::Resume,
            Self::Retry,
        ];
        kinds
            .into_iter()
            .find_map(|kind| text.strip_prefix(kind("").parts().0).map(kind))
    }

    pub fn text(self) -> String {
        let (start, rest) = self.parts();
        format!("{start}{rest}")
    }

    /// Returns the notice as a comment on a proposal.
    pub fn on(self, proposal: EntryId) -> Statement {
        let text = self.text();
        Statement::Comment(Comment { proposal, text })
    }
}

/// How many characters of a notice a status shows.
const SHOWN_CHARS: usize = 200;

/// The same for the reason why a change needs the owner, which may name files and a cure.
const REASON_CHARS: usize = 450;

/// Returns whether the author of a change has commented on it after the entry with a rejection or failure.
pub(crate) fn is_disputed(tally: &Tally, change: EntryId, rejection: EntryId) -> bool {
    !replies(tally, change, rejection).is_empty()
}

/// Returns the texts of these comments. A request for a retry disputes nothing.
pub(crate) fn replies(tally: &Tally, change: EntryId, rejection: EntryId) -> Vec<&str> {
    let dag = tally.dag();
    let (Some(proposal), Some(rejection)) = (tally.proposal(change), dag.find(rejection)) else {
        return Vec::new();
    };
    tally
        .versions(change)
        .flat_map(|version| tally.comments(version))
        .filter(|(entry, _)| entry.member == proposal.author)
        .filter(|(entry, _)| {
            dag.find(entry.id)
                .is_some_and(|it| dag.reaches(rejection, it))
        })
        .map(|(_, comment)| comment.text.as_str())
        .filter(|text| !matches!(Notice::parse(text), Some(Notice::Retry(_))))
        .collect()
}

/// Returns whether a member can say that a change needs the owner. Its author cannot, but the member
/// that proposes a pull request is not its author.
pub(crate) fn may_ask_for_person(tally: &Tally, id: EntryId, member: &MemberName) -> bool {
    tally.named_request(id).is_some() || tally.proposal(id).is_some_and(|it| it.author != *member)
}

/// Returns why a change waits for the owner, and who says so. A later review ends that.
///
/// For an approved forge proposal, a later report on a check ends it too. That report answers a
/// notice about late CI, or is about a new head.
pub(crate) fn needs_person(tally: &Tally, id: EntryId) -> Option<String> {
    let dag = tally.dag();
    let mut answers = Vec::from_iter(tally.opinions(id).iter().map(|it| it.entry));
    if tally.is_for_forge(id) && tally.is_reviewed(id) {
        answers.extend(tally.check_results(id).iter().map(|it| it.entry));
    }
    let mut latest = None;
    for (entry, comment) in tally.versions(id).flat_map(|it| tally.comments(it)) {
        if let Some(Notice::NeedsPerson(why)) = Notice::parse(&comment.text)
            && may_ask_for_person(tally, id, &entry.member)
            && let Some(notice) = dag.find(entry.id)
            && !answers
                .iter()
                .filter_map(|answer| dag.find(*answer))
                .any(|answer| answer != notice && dag.reaches(notice, answer))
        {
            latest = latest.max(Some((entry.seq, &entry.member, why)));
        }
    }
    let (_, member, why) = latest?;
    Some(format!("{member}: {}", start_of(why, REASON_CHARS)))
}

/// Returns the last notice of a reviewer program that has still not reviewed a change.
pub(super) fn could_not_review(tally: &Tally, id: EntryId) -> Option<String> {
    let (entry, notice) = tally
        .versions(id)
        .flat_map(|it| tally.comments(it))
        .filter(|(_, comment)| {
            matches!(
                Notice::parse(&comment.text),
                Some(Notice::CouldNotReview(_))
            )
        })
        .filter(|(entry, _)| tally.opinion(&entry.member, id).is_none())
        .max_by_key(|(entry, _)| (&entry.member, entry.seq))?;
    let text = start_of(&notice.text, SHOWN_CHARS);
    Some(format!("{} {text}", entry.member))
}
