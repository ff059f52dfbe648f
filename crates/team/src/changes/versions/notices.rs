//! What a panel says about a change beside its verdicts (`ledger-spec/steps.md`, "Panels").
//! A notice is a comment, which no rule reads.

use std::iter::once;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Comment, Entry, Verdict};

use super::replacements::replaced_unchanged;
use super::request_versions::{carried_rejections, comments_of_version, equal_proposals};
use crate::changes::messages::notice_format::{CallReason, Claim, Notice, NoticeKind};
use crate::excerpt::start_of;
use crate::session::witnesses::Witnesses;

/// How many characters of a notice a status shows.
const SHOWN_CHARS: usize = 200;

/// The same for the reason why a change needs the owner, which may name files and a cure.
const REASON_CHARS: usize = 450;

/// Returns whether the author of a change has commented on it after the entry with a rejection or failure.
pub fn is_disputed(tally: &Tally, change: EntryId, rejection: EntryId) -> bool {
    !replies(tally, change, rejection).is_empty()
}

/// Returns the texts of these comments. A retry and a witness's records dispute nothing.
pub fn replies(tally: &Tally, change: EntryId, rejection: EntryId) -> Vec<&str> {
    let dag = tally.dag();
    let Some(proposal) = tally.proposal(change) else {
        return Vec::new();
    };
    let answered = once(rejection).chain(repeated_rejections(tally, change, rejection));
    let answered = Vec::from_iter(answered.filter_map(|it| dag.find(it)));
    comments_of_version(tally, change)
        .into_iter()
        .filter(|(entry, _)| {
            entry.member == proposal.author || records_disputes(tally, change, &entry.member)
        })
        .filter(|(entry, _)| {
            dag.find(entry.id)
                .is_some_and(|comment| answered.iter().any(|it| dag.reaches(*it, comment)))
        })
        .map(|(_, comment)| comment.text.as_str())
        .filter(|text| {
            !matches!(
                NoticeKind::of(text),
                Some(
                    NoticeKind::Retry
                        | NoticeKind::SawMerge
                        | NoticeKind::GoesOnWithout
                        | NoticeKind::FromBranch
                )
            )
        })
        .collect()
}

/// Returns the entries in which the member of a rejection has rejected the same change before it was
/// replaced. A failed check repeats nothing.
fn repeated_rejections(tally: &Tally, change: EntryId, rejection: EntryId) -> Vec<EntryId> {
    let mut opinions = tally.opinions(change).into_iter();
    let Some(latest) = opinions.find(|it| it.entry == rejection) else {
        return Vec::new();
    };
    replaced_unchanged(tally, change)
        .flat_map(|old| tally.opinions(old))
        .filter(|it| it.member == latest.member && it.verdict == Verdict::Reject)
        .map(|it| it.entry)
        .collect()
}

/// The speaker records the disputes on a request's page, even if another machine has proposed it.
fn records_disputes(tally: &Tally, id: EntryId, member: &MemberName) -> bool {
    tally.named_request(id).is_some() && Witnesses::for_proposal(tally, id).include(member)
}

/// Returns whether a member can say that a change needs the owner. Its author cannot, but the member
/// that proposes a pull request is not its author.
pub fn may_ask_for_person(tally: &Tally, id: EntryId, member: &MemberName) -> bool {
    tally.named_request(id).is_some() || tally.proposal(id).is_some_and(|it| it.author != *member)
}

/// Returns why a change waits for the owner, and who says so.
pub fn needs_person(tally: &Tally, id: EntryId) -> Option<String> {
    let (member, why) = call_for_person(tally, id)?;
    Some(format!(
        "{member}: {}",
        start_of(&why.to_string(), REASON_CHARS)
    ))
}

/// Returns who calls for the owner, and why. A later review ends a call, and its signer can retract it.
///
/// For an approved forge proposal, a later report on a check ends it too. That report answers a
/// notice about late CI, or is about a new head.
pub fn call_for_person(tally: &Tally, id: EntryId) -> Option<(&MemberName, CallReason<'_>)> {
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
            && !is_retracted(tally, id, entry)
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
    Some((member, why))
}

fn is_retracted(tally: &Tally, id: EntryId, call: &Entry) -> bool {
    comments_of_version(tally, id)
        .iter()
        .any(|(entry, comment)| {
            entry.member == call.member
                && entry.seq > call.seq
                && NoticeKind::of(&comment.text) == Some(NoticeKind::NeedsNoPerson)
        })
}

/// Returns the branch that the author of a change has named first.
pub fn claimed_branch(tally: &Tally, id: EntryId) -> Option<String> {
    let branch = claim_of(tally, id)?.branch?;
    // A proposal of `HEAD~2` names its commit, which tells a reader nothing.
    branch.parse::<Oid>().is_err().then(|| branch.to_owned())
}

/// Returns where the author of a change has first said that it comes from.
pub(crate) fn claim_of(tally: &Tally, id: EntryId) -> Option<Claim<'_>> {
    let first = tally.proposal(tally.first_version(id))?;
    let mut comments = tally.comments(first.id);
    comments.retain(|(entry, _)| entry.member == first.author);
    comments.sort_by_key(|(entry, _)| (entry.seq, entry.id));
    comments
        .iter()
        .find_map(|(_, comment)| match Notice::parse(&comment.text)? {
            Notice::FromBranch(claim) => Some(claim),
            _ => None,
        })
}

/// Returns whether an author, or one of several machines, has signed a comment only for tools. The
/// same words by another member are an ordinary comment.
pub(crate) fn is_bookkeeping(tally: &Tally, entry: &Entry, comment: &Comment) -> bool {
    let Some(kind) = NoticeKind::of(&comment.text) else {
        return false;
    };
    if kind == NoticeKind::FromBranch {
        return tally
            .proposal(comment.proposal)
            .is_some_and(|it| it.author == entry.member);
    }
    let machines = Witnesses::under(tally, entry.charter).machines;
    machines.iter().any(|it| it.has_member(&entry.member))
        && (kind.is_about_attendance()
            || matches!(kind, NoticeKind::Overrules | NoticeKind::SawMerge))
}

/// Returns the comments on a change, with those on equal proposals that still apply.
///
/// Of their notices, only an objector's call for a person does. Any other cause, such as late CI,
/// may have ended with its proposal.
pub(crate) fn standing_comments(tally: &Tally, id: EntryId) -> Vec<(&Entry, &Comment)> {
    let mut comments = comments_of_version(tally, id);
    comments.retain(|(entry, comment)| match NoticeKind::of(&comment.text) {
        _ if is_bookkeeping(tally, entry, comment) => false,
        Some(kind) if kind.is_for_accounts() => false,
        _ if tally.first_version(comment.proposal) == tally.first_version(id) => true,
        Some(NoticeKind::NeedsPerson) => carried_rejections(tally, id)
            .iter()
            .any(|it| it.entry.member == entry.member && it.entry.seq < entry.seq),
        Some(_) => false,
        None => true,
    });
    comments
}

/// Returns the last notice of a reviewer program that has still not reviewed a change.
pub(crate) fn could_not_review(tally: &Tally, id: EntryId) -> Option<String> {
    let (entry, notice) = tally
        .versions(id)
        .flat_map(|it| tally.comments(it))
        .filter(|(_, comment)| NoticeKind::of(&comment.text) == Some(NoticeKind::CouldNotReview))
        .filter(|(entry, _)| tally.opinion(&entry.member, id).is_none())
        .max_by_key(|(entry, _)| (&entry.member, entry.seq))?;
    let text = start_of(&notice.text, SHOWN_CHARS);
    Some(format!("{} {text}", entry.member))
}
