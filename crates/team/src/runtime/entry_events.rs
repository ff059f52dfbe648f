//! The events that new entries are: proposals, reviews, withdrawals, questions and comments.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Entry, EntryIndex, Review, Statement, Verdict};

use super::events::{Event, EventKind, Happening, Withdrawal};
use crate::changes::discussion::comments::comments_on;
use crate::changes::messages::notice_format::{Notice, NoticeKind};
use crate::changes::versions::model_reviews::is_approval_of_model;
use crate::changes::versions::notices::may_ask_for_person;
use crate::changes::versions::replacements::revisions;
use crate::design::is_topic;
use crate::excerpt::{REASON, start_of};
use crate::session::Session;

/// Returns the events of these entries. An entry comes after those that it knows.
pub(super) fn events_of(
    session: &Session,
    entries: &BTreeMap<EntryIndex, &Entry>,
) -> Vec<Happening> {
    let tally = &session.loaded.tally;
    let Some(first) = entries.keys().next() else {
        return Vec::new();
    };
    // The list is in the order of the entries.
    let recent = tally.discounted().iter().rev().map(|it| it.place);
    let discounted: BTreeSet<_> = recent
        .take_while(|place| place.entry >= *first)
        .map(|place| (place.entry, place.statement))
        .collect();
    let mut comments = comments_in(session, entries);
    let mut events = Vec::new();
    for (&index, entry) in entries {
        events.extend(proposal_in(session, entry).map(Happening::Event));
        events.extend(question_in(session, entry).map(Happening::Event));
        for (number, statement) in entry.statements.iter().enumerate() {
            events.extend(match statement {
                _ if discounted.contains(&(index, number))
                    && !is_approval_of_model(tally, entry.charter, &entry.member, statement) =>
                {
                    None
                }
                Statement::Review(review) => verdict(session, entry, review).map(Happening::Event),
                Statement::Withdraw(it) => {
                    withdrawal(tally, entry, it.proposal).map(Happening::Withdrawal)
                }
                _ => None,
            });
        }
        events.extend(comments.remove(&entry.id).map(Happening::Event));
    }
    events
}

fn proposal_in(session: &Session, entry: &Entry) -> Option<Event> {
    let id = session.loaded.tally.proposal(entry.id)?.id;
    let reason = if session.change_id(id) == id {
        ""
    } else if session.loaded.current_version(id) == id {
        "renewed"
    } else {
        // Several members can renew a change at once, and one can do so wrongly.
        return None;
    };
    let event = Event::of_proposal(session, id, EventKind::Proposed, reason.to_owned());
    Some(event.by(Some(&entry.member)))
}

fn question_in(session: &Session, entry: &Entry) -> Option<Event> {
    let asked = session.loaded.tally.question(entry.id)?;
    if is_topic(asked) {
        return None;
    }
    let event = Event {
        title: asked.title.clone(),
        ..Event::of_proposal(session, entry.id, EventKind::Asked, String::new())
    };
    Some(event.by(session.asker(entry.id)))
}

/// Returns `None` for an abstention, and for the review of the author.
fn verdict(session: &Session, entry: &Entry, review: &Review) -> Option<Event> {
    let proposal = session.loaded.tally.proposal(review.proposal)?;
    let (kind, reason) = match review.verdict {
        _ if proposal.author == entry.member => return None,
        Verdict::Approve => (EventKind::Approved, String::new()),
        Verdict::Reject => (EventKind::Rejected, start_of(&review.text, REASON)),
        Verdict::Abstain => return None,
    };
    let latest = session.latest_version(session.change_id(proposal.id));
    Some(Event::of_proposal(session, latest, kind, reason).by(Some(&entry.member)))
}

/// Returns `None` if a member only abandons her renewal of another member's change.
fn withdrawal(tally: &Tally, entry: &Entry, id: EntryId) -> Option<Withdrawal> {
    let proposal = tally.proposal(id)?;
    if proposal.author != entry.member {
        return None;
    }
    let change_id = tally.first_version(id);
    Some(Withdrawal {
        proposal: id,
        change_id,
        title: tally.content(proposal).title().to_owned(),
        member: entry.member.clone(),
        replaced_by: revisions(tally, change_id).last(),
    })
}

/// Returns an event for each of these entries that has a comment.
fn comments_in(
    session: &Session,
    entries: &BTreeMap<EntryIndex, &Entry>,
) -> BTreeMap<EntryId, Event> {
    let tally = &session.loaded.tally;
    let ids = BTreeSet::from_iter(entries.values().map(|it| it.id));
    let mut commented = BTreeSet::new();
    for statement in entries.values().flat_map(|it| &it.statements) {
        if let Statement::Comment(comment) = statement {
            commented.insert(comment.proposal);
        }
    }
    let mut events = BTreeMap::new();
    for proposal in commented.into_iter().filter_map(|id| tally.proposal(id)) {
        let latest = session.latest_version(proposal.id);
        for comment in comments_on(session, proposal.id) {
            if !ids.contains(&comment.entry.id) {
                continue;
            }
            // The merge has an event of its own.
            if NoticeKind::of(&comment.start) == Some(NoticeKind::SawMerge) {
                continue;
            }
            let event = match Notice::parse(&comment.start) {
                Some(Notice::NeedsPerson(why))
                    if may_ask_for_person(tally, proposal.id, &comment.entry.member) =>
                {
                    Event::of_proposal(session, latest, EventKind::NeedsPerson, why.to_string())
                }
                _ => Event::of_proposal(session, latest, EventKind::Commented, comment.start),
            };
            events.insert(comment.entry.id, event.by(Some(&comment.entry.member)));
        }
    }
    events
}
