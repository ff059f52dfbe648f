//! Lets `team watch` print once what all of its members read from the ledger. The first to see an
//! event reports it, so none is lost when a member's watcher fails or ends.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_team::runtime::awaited_members::AwaitedWork;
use git_quorum_team::runtime::watch::{EventKind, Found};

use super::subject::Subject;

/// How many events are remembered. Forgetting them all repeats those that a member has yet to see.
const REMEMBERED: usize = 10_000;

/// What members agree on about an event. They may see it when the change has different versions.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Event {
        kind: EventKind,
        change: Option<EntryId>,
        member: Option<MemberName>,
        reason: String,
    },
    Withdrawal(EntryId),
    Waiting(EntryId, AwaitedWork),
}

/// How often each member has seen an event. The same thing can happen again, such as an approval.
#[derive(Default)]
pub(super) struct SharedEvents(BTreeMap<Key, BTreeMap<MemberName, usize>>);

impl SharedEvents {
    /// Records what a watcher has found. Returns `false` if another member's has found it before.
    pub(crate) fn insert(&mut self, subject: &Subject, found: &Found) -> bool {
        let (Some(member), Some(key)) = (subject.member(), key_of(found)) else {
            return true;
        };
        if self.0.len() >= REMEMBERED {
            self.0.clear();
        }
        let counts = self.0.entry(key).or_default();
        let printed = counts.values().max().copied().unwrap_or(0);
        let own = counts.entry(member.clone()).or_default();
        *own += 1;
        *own > printed
    }
}

/// Returns `None` for what only one member finds.
fn key_of(found: &Found) -> Option<Key> {
    match found {
        Found::Event(it) if is_seen_by_all(it.event.kind) => Some(Key::Event {
            kind: it.event.kind,
            change: it.event.change_id,
            member: it.event.member.clone(),
            reason: it.event.reason.clone(),
        }),
        Found::Withdrawal(it) => Some(Key::Withdrawal(it.change_id)),
        Found::Waiting(it) => Some(Key::Waiting(it.change_id, it.needs)),
        _ => None,
    }
}

/// Returns whether every member reads such events from the ledger.
pub(super) fn is_seen_by_all(kind: EventKind) -> bool {
    matches!(
        kind,
        EventKind::Proposed
            | EventKind::Approved
            | EventKind::Rejected
            | EventKind::Commented
            | EventKind::Asked
            | EventKind::Decided
            | EventKind::Landed
            | EventKind::Contained
            | EventKind::NeedsPerson
    )
}
