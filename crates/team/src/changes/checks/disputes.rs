//! Failures on which their change's author has commented (`ledger-spec/steps.md`, "Disputed
//! failures"). No rule reads such a comment, and no tool runs a check for it by itself.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

use super::retry::{failed_runs, knows};
use crate::changes::messages::notice_format::NoticeKind;

/// A tester's failure that the author has commented on.
pub(crate) struct Dispute<'a> {
    /// The version that has failed.
    pub version: EntryId,
    pub check: MemberName,
    /// The entry with the author's last comment.
    pub comment: EntryId,
    /// The text of that comment.
    pub text: &'a str,
    /// Whether the tester has commented since.
    pub is_answered: bool,
}

/// Returns the failures of a tester that hold a change up, and that its author has commented on.
pub(crate) fn disputes<'a>(
    tally: &'a Tally,
    change: EntryId,
    tester: &MemberName,
) -> Vec<Dispute<'a>> {
    let Some(author) = tally.proposal(change).map(|it| &it.author) else {
        return Vec::new();
    };
    let mut comments = Vec::from_iter(tally.versions(change).flat_map(|it| tally.comments(it)));
    comments.retain(|(_, comment)| NoticeKind::of(&comment.text).is_none());
    let of_author = comments.iter().filter(|(entry, _)| entry.member == *author);
    let Some(&(last, comment)) = of_author.max_by_key(|(entry, _)| entry.seq) else {
        return Vec::new();
    };
    let is_answered = comments.iter().any(|(entry, _)| {
        entry.member == *tester && entry.id != last.id && knows(tally, entry.id, last.id)
    });
    let mut found = Vec::new();
    for (version, failure) in failed_runs(tally, change) {
        if failure.member == *tester
            && knows(tally, last.id, failure.entry)
            && !tally.is_taken_back_for_good(version, tester, Some(&failure.check))
        {
            found.push(Dispute {
                version,
                check: failure.check,
                comment: last.id,
                text: &comment.text,
                is_answered,
            });
        }
    }
    found
}
