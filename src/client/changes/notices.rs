//! What a panel says about a change beside its verdicts (`ledger-spec/steps.md`, "Panels").
//! A notice is a comment, which no rule reads.

use super::request_versions::{carried_rejections, comments_of_version, equal_proposals};
use crate::charter::MemberName;
use crate::client::excerpt::start_of;
use crate::client::session::witnesses::Witnesses;
use crate::consensus::Tally;
use crate::id::EntryId;
use crate::ledger::{Comment, Entry, Statement};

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
    /// The request is merged. The text is the panel's observation, as JSON.
    SawMerge(&'a str),
    /// A panel has waited in vain for the machine with this name.
    Misses(&'a str),
    /// A machine runs, although it has had nothing else to sign.
    IsPresent(&'a str),
    /// A machine wants the speaker of the term with this number.
    AsksForTerm(&'a str),
    /// A panel no longer waits for the verdicts of these machines, whose names spaces separate.
    GoesOnWithout(&'a str),
    /// A voter overrules another machine for maintainers. The text is the reason, as JSON.
    Overrules(&'a str),
    /// An owner sets what all machines share. The text is a version, a line break, and TOML.
    TeamSettings(&'a str),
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
            Self::SawMerge(rest) => ("saw the merge: ", rest),
            Self::Misses(rest) => ("misses machine: ", rest),
            Self::IsPresent(rest) => ("machine is present", rest),
            Self::AsksForTerm(rest) => ("asks for term: ", rest),
            Self::GoesOnWithout(rest) => ("goes on without: ", rest),
            Self::Overrules(rest) => ("overrules: ", rest),
            Self::TeamSettings(rest) => ("team settings: ", rest),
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
            Self::SawMerge,
            Self::Misses,
            Self::IsPresent,
            Self::AsksForTerm,
            Self::GoesOnWithout,
            Self::Overrules,
            Self::TeamSettings,
        ];
        kinds
            .into_iter()
            .find_map(|kind| text.strip_prefix(kind("").parts().0).map(kind))
    }

    /// Returns whether the notice is about who takes part. Its text is then one short line.
    pub fn is_about_attendance(self) -> bool {
        matches!(
            self,
            Self::Misses(_) | Self::IsPresent(_) | Self::AsksForTerm(_) | Self::GoesOnWithout(_)
        )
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

/// Returns the texts of these comments. A retry and a witness's records dispute nothing.
pub(crate) fn replies(tally: &Tally, change: EntryId, rejection: EntryId) -> Vec<&str> {
    let dag = tally.dag();
    let (Some(proposal), Some(rejection)) = (tally.proposal(change), dag.find(rejection)) else {
        return Vec::new();
    };
    comments_of_version(tally, change)
        .into_iter()
        .filter(|(entry, _)| {
            entry.member == proposal.author || records_disputes(tally, change, &entry.member)
        })
        .filter(|(entry, _)| {
            dag.find(entry.id)
                .is_some_and(|it| dag.reaches(rejection, it))
        })
        .map(|(_, comment)| comment.text.as_str())
        .filter(|text| {
            !matches!(
                Notice::parse(text),
                Some(Notice::Retry(_) | Notice::SawMerge(_) | Notice::GoesOnWithout(_))
            )
        })
        .collect()
}

/// The speaker records the disputes on a request's page, even if another machine has proposed it.
fn records_disputes(tally: &Tally, id: EntryId, member: &MemberName) -> bool {
    tally.named_request(id).is_some() && Witnesses::for_proposal(tally, id).include(member)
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
    let equal = equal_proposals(tally, id).into_iter();
    let mut answers = Vec::from_iter(equal.flat_map(|it| tally.opinions(it)).map(|it| it.entry));
    if tally.is_for_forge(id) && tally.is_reviewed(id) {
        answers.extend(tally.check_results(id).iter().map(|it| it.entry));
    }
    let mut latest = None;
    for (entry, comment) in standing_comments(tally, id) {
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

/// Returns whether one of several machines has signed a comment only for tools. The same words by
/// another member are an ordinary comment.
pub(crate) fn is_bookkeeping(tally: &Tally, entry: &Entry, comment: &Comment) -> bool {
    let Some(notice) = Notice::parse(&comment.text) else {
        return false;
    };
    let machines = Witnesses::under(tally, entry.charter).machines;
    machines.iter().any(|it| it.has_member(&entry.member))
        && (notice.is_about_attendance()
            || matches!(notice, Notice::Overrules(_) | Notice::SawMerge(_)))
}

/// Returns the comments on a change, with those on equal proposals that still apply.
///
/// Of their notices, only an objector's call for a person does. Any other cause, such as late CI,
/// may have ended with its proposal.
pub(crate) fn standing_comments(tally: &Tally, id: EntryId) -> Vec<(&Entry, &Comment)> {
    let mut comments = comments_of_version(tally, id);
    comments.retain(|(entry, comment)| match Notice::parse(&comment.text) {
        _ if is_bookkeeping(tally, entry, comment) => false,
        _ if tally.first_version(comment.proposal) == tally.first_version(id) => true,
        Some(Notice::NeedsPerson(_)) => carried_rejections(tally, id)
            .iter()
            .any(|it| it.entry.member == entry.member && it.entry.seq < entry.seq),
        Some(_) => false,
        None => true,
    });
    comments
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
