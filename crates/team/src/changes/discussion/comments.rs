//! Comments and questions, and which of them are meant for a member.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::{Subject, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Entry, Statement};

use super::former_members::is_removed;
use crate::approver::directs_reviewers;
use crate::changes::versions::notices::standing_comments;
use crate::changes::versions::open::is_pending;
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

/// Returns all that the people who direct the reviewers have signed, each with its member.
pub fn statements_of_owners<'a>(
    tally: &'a Tally,
    charter: &Charter,
) -> Vec<(&'a MemberName, &'a Statement)> {
    let dag = tally.dag();
    let mut found = Vec::new();
    let names = charter.members().iter().map(|it| &it.name);
    for owner in names.filter(|name| directs_reviewers(charter, name)) {
        let mut lane = dag.tips(owner);
        let mut seen = BTreeSet::new();
        while let Some(entry) = lane.pop().map(|index| dag.entry(index)) {
            if entry.member == *owner && seen.insert(entry.id) {
                lane.extend(&entry.parents);
                found.extend(entry.statements.iter().map(|it| (&entry.member, it)));
            }
        }
    }
    found
}

/// Returns the comments on all versions of a change.
pub(crate) fn comments_on(session: &Session, id: EntryId) -> Vec<ShortComment<'_>> {
    standing_comments(&session.loaded.tally, id)
        .into_iter()
        .map(|(entry, comment)| ShortComment {
            entry,
            start: start_of(comment.text.trim_start(), REASON),
            earlier_version: None,
        })
        .collect()
}

/// Returns the entry with a member's last review of a change.
pub(crate) fn last_review(session: &Session, id: EntryId, member: &MemberName) -> Option<EntryId> {
    let opinions = session.loaded.tally.opinions(id);
    let own = opinions.iter().find(|opinion| opinion.member == *member)?;
    Some(own.entry)
}

/// Returns each member's oldest question for which no answer is decided or under way.
///
/// Why one for each member: a faulty member could ask a thousand questions.
pub(crate) fn oldest_questions(session: &Session) -> BTreeSet<EntryId> {
    let tally = &session.loaded.tally;
    let dag = session.loaded.tally.dag();
    let mut oldest = BTreeMap::new();
    for (id, asked) in tally.questions() {
        if !session.is_open_question(id)
            || session.asker(id).is_some_and(|it| is_removed(tally, it))
        {
            continue;
        }
        // One answer settles all questions with one name.
        let meant = session.find_question(asked.slug.as_str()).unwrap_or(id);
        if answer_under_way(session, meant).is_none()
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
pub(crate) fn answer_under_way(session: &Session, question: EntryId) -> Option<EntryId> {
    let tally = &session.loaded.tally;
    let slot = tally.next_slot(&Subject::Question(question))?;
    let mut answers = tally.rivals(&slot).map(|answer| answer.id);
    answers.find(|id| is_pending(tally, *id))
}
