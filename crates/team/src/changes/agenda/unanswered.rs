//! The comments that a member has not replied to.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;

use crate::approver::is_model;
use crate::changes::checks::giving_way::yields;
use crate::changes::discussion::comments::{ShortComment, comments_on, last_review};
use crate::changes::discussion::former_members::is_removed;
use crate::changes::discussion::thread_reply::ThreadReply;
use crate::changes::messages::notice_format::NoticeKind;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::versions::replacements::replaced_changes;
use crate::changes::versions::request_versions::rejections_of_version;
use crate::excerpt::{REASON, start_of};
use crate::session::Session;

/// Returns the comments that a member has not replied to: the last one of each other member.
///
/// The author gets all comments, and all that has crossed her revision. Whoever has
/// reviewed or commented gets those of the author. An approver also hears that the tests of the
/// change hold others up.
pub(crate) fn comments_for<'a>(
    session: &'a Session,
    proposal: &ProposalView,
    member: &MemberName,
) -> Vec<ShortComment<'a>> {
    let tally = &session.loaded.tally;
    let dag = tally.dag();
    let mut comments = comments_on(session, proposal.id);
    comments.retain(|it| {
        !matches!(
            NoticeKind::of(&it.start),
            Some(
                NoticeKind::EarlySuccess
                    | NoticeKind::NeedsApproval
                    | NoticeKind::HoldsApproval
                    | NoticeKind::SawMerge
            )
        )
    });
    comments.retain(|it| !ThreadReply::is_bare_mark(&it.start));
    // People read the change in place of a model that cannot, so its author has nothing to do.
    if let Some(charter) = session.loaded.charter() {
        comments.retain(|comment| {
            NoticeKind::of(&comment.start) != Some(NoticeKind::CouldNotReview)
                || !is_model(charter, &comment.entry.member)
        });
    }
    if *member == proposal.proposer {
        comments.extend(crossed(session, proposal.change_id, member));
    }
    comments.sort_by_key(|comment| (comment.entry.seq, comment.entry.id));
    let mut last: BTreeMap<_, _> = comments
        .into_iter()
        .map(|comment| (comment.entry.member.clone(), comment))
        .collect();
    // A notice of the member's tester is no reply.
    let own_comment = last
        .remove(member)
        .filter(|it| NoticeKind::of(&it.start) != Some(NoticeKind::CouldNotCheck))
        .map(|it| it.entry.id);
    let own_entries: Vec<_> = own_comment
        .into_iter()
        .chain(last_review(session, proposal.id, member))
        .filter_map(|entry| dag.find(entry))
        .collect();
    let mut unanswered = Vec::new();
    for (by, comment) in last {
        let is_about_slow_tests = NoticeKind::of(&comment.start) == Some(NoticeKind::CouldNotCheck)
            && yields(tally, member, proposal.id) > 0;
        let is_addressed = *member == proposal.proposer
            || (is_about_slow_tests && proposal.approvals.contains(member))
            || (by == proposal.proposer && !own_entries.is_empty());
        if is_addressed
            && !is_removed(tally, &by)
            && let Some(said) = dag.find(comment.entry.id)
            && !own_entries.iter().any(|own| dag.reaches(said, *own))
        {
            unanswered.push(comment);
        }
    }
    unanswered
}

/// Returns the rejections of earlier versions, and the comments on them, that a revision did not
/// know when it was signed, until their members judge a later version. Those of the `author` stay,
/// because they are her replies.
pub(crate) fn crossed<'a>(
    session: &'a Session,
    change: EntryId,
    author: &MemberName,
) -> Vec<ShortComment<'a>> {
    let tally = &session.loaded.tally;
    let dag = tally.dag();
    let mut later = vec![change];
    let mut crossed = Vec::new();
    for old in replaced_changes(tally, change) {
        let mut said = comments_on(session, old);
        // A notice is about a run or a review that has ended with its version.
        said.retain(|it| NoticeKind::of(&it.start).is_none());
        for comment in &mut said {
            comment.start = format!("on the earlier version {}: {}", old.short(), comment.start);
            comment.earlier_version = Some(old);
        }
        for signed in rejections_of_version(tally, old) {
            let reason = start_of(signed.review.text.trim_start(), REASON);
            said.push(ShortComment {
                entry: signed.entry,
                start: format!("rejected the earlier version {}: {reason}", old.short()),
                earlier_version: None,
            });
        }
        for comment in said {
            let member = &comment.entry.member;
            let has_judged = later.iter().any(|it| tally.opinion(member, *it).is_some());
            if let Some(entry) = dag.find(comment.entry.id)
                && dag.find(change).is_some_and(|it| !dag.reaches(entry, it))
                && (member == author || !has_judged)
            {
                crossed.push(comment);
            }
        }
        later.push(old);
    }
    crossed
}
