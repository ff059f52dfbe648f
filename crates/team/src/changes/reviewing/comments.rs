//! Comments and questions, and which of them are meant for a member.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Entry, Statement};

use super::request_versions::rejections_of_version;
use super::thread_reply::ThreadReply;
use crate::changes::checks::giving_way::yields;
use crate::changes::messages::notice_format::NoticeKind;
use crate::changes::messages::notices::standing_comments;
use crate::changes::state::former_members::is_removed;
use crate::changes::state::proposal::ProposalView;
use crate::changes::state::status::is_pending;
use crate::changes::state::versions::replaced_changes;
use crate::excerpt::{REASON, start_of};
use crate::session::Session;

/// A comment in short.
pub(crate) struct ShortComment<'a> {
    pub entry: &'a Entry,
    /// The start of its text.
    pub start: String,
    /// The replaced change that shows it. `None` if the present one does.
    pub earlier_version: Option<EntryId>,
}

/// Returns all that the owners have signed, each with its owner.
pub fn statements_of_owners<'a>(
    tally: &'a Tally,
    charter: &Charter,
) -> Vec<(&'a MemberName, &'a Statement)> {
    let (dag, mut found) = (tally.dag(), Vec::new());
    let names = charter.members().iter().map(|it| &it.name);
    for owner in names.filter(|it| charter.is_owner(it)) {
        let (mut lane, mut seen) = (dag.tips(owner), BTreeSet::new());
        while let Some(entry) = lane.pop().map(|index| dag.entry(index)) {
            if entry.member == *owner && seen.insert(entry.id) {
                lane.extend(&entry.parents);
                found.extend(entry.statements.iter().map(|it| (&entry.member, it)));
            }
        }
    }
    found
}

impl Session {
    /// Returns the comments on all versions of a change.
    pub(crate) fn comments_on(&self, id: EntryId) -> Vec<ShortComment<'_>> {
        standing_comments(&self.loaded.tally, id)
            .into_iter()
            .map(|(entry, comment)| ShortComment {
                entry,
                start: start_of(comment.text.trim_start(), REASON),
                earlier_version: None,
            })
            .collect()
    }

    /// Returns the comments that a member has not replied to: the last one of each other member.
    ///
    /// The author gets all comments, and all that has crossed her revision. Whoever has
    /// reviewed or commented gets those of the author. An approver also hears that the tests of the
    /// change hold others up.
    pub(crate) fn comments_for(
        &self,
        proposal: &ProposalView,
        member: &MemberName,
    ) -> Vec<ShortComment<'_>> {
        let tally = &self.loaded.tally;
        let dag = tally.dag();
        let mut comments = self.comments_on(proposal.id);
        comments.retain(|it| {
            !matches!(
                NoticeKind::of(&it.start),
                Some(NoticeKind::HoldsApproval | NoticeKind::SawMerge)
            )
        });
        comments.retain(|it| !ThreadReply::is_bare_mark(&it.start));
        if *member == proposal.proposer {
            comments.extend(self.crossed(proposal.change_id, member));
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
            .chain(self.last_review(proposal.id, member))
            .filter_map(|entry| dag.find(entry))
            .collect();
        let mut unanswered = Vec::new();
        for (by, comment) in last {
            let is_about_slow_tests = NoticeKind::of(&comment.start)
                == Some(NoticeKind::CouldNotCheck)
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
    fn crossed(&self, change: EntryId, author: &MemberName) -> Vec<ShortComment<'_>> {
        let tally = &self.loaded.tally;
        let dag = tally.dag();
        let mut later = vec![change];
        let mut crossed = Vec::new();
        for old in replaced_changes(tally, change) {
            let mut said = self.comments_on(old);
            // A notice is about a run or a review that has ended with its version.
            said.retain(|it| NoticeKind::of(&it.start).is_none());
            for comment in &mut said {
                comment.start =
                    format!("on the earlier version {}: {}", old.short(), comment.start);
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

    /// Returns the entry with a member's last review of a change.
    pub(crate) fn last_review(&self, id: EntryId, member: &MemberName) -> Option<EntryId> {
        let opinions = self.loaded.tally.opinions(id);
        let own = opinions.iter().find(|opinion| opinion.member == *member)?;
        Some(own.entry)
    }

    /// Returns each member's oldest question for which no answer is decided or under way.
    ///
    /// Why one for each member: a faulty member could ask a thousand questions.
    pub(crate) fn oldest_questions(&self) -> BTreeSet<EntryId> {
        let (tally, dag) = (&self.loaded.tally, self.loaded.tally.dag());
        let mut oldest = BTreeMap::new();
        for (id, asked) in tally.questions() {
            if !self.is_open_question(id) || self.asker(id).is_some_and(|it| is_removed(tally, it))
            {
                continue;
            }
            // One answer settles all questions with one name.
            let meant = self.find_question(asked.slug.as_str()).unwrap_or(id);
            if self.answer_under_way(meant).is_none()
                && let Some(index) = dag.find(id)
            {
                let entry = dag.entry(index);
                let known = oldest.entry(&entry.member).or_insert((entry.seq, meant));
                *known = (entry.seq, meant).min(*known);
            }
        }
        oldest.into_values().map(|(_, id)| id).collect()
    }

    /// Returns a proposed answer to a question that can still be decided.
    pub(crate) fn answer_under_way(&self, question: EntryId) -> Option<EntryId> {
        let tally = &self.loaded.tally;
        let slot = tally.next_slot(&Subject::Question(question))?;
        let mut answers = tally.rivals(&slot).map(|answer| answer.id);
        answers.find(|id| is_pending(tally, *id))
    }
}
