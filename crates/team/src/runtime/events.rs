//! What a watcher or a panel reports, as plain data.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote;
use schemars::JsonSchema;
use serde::Serialize;

use super::jobs::{CheckNews, CheckStage};
use crate::changes::forge::relayed_reviews::approved_by;
use crate::session::Session;

/// How many parts of a batch an event names.
const PARTS_NAMED: usize = 8;

/// Something that happened.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Event {
    /// What happened.
    #[serde(rename = "event")]
    pub kind: EventKind,
    /// The proposal or question. `None` if the event is about the remote.
    pub proposal: Option<EntryId>,
    /// The id of its first version. Renewals keep it.
    pub change_id: Option<EntryId>,
    /// The title of the proposal, or those of its parts if it is a batch. Empty if there is none.
    pub title: String,
    /// Who proposed, judged, commented or asked. `None` for other events.
    pub member: Option<MemberName>,
    /// Why it happened. Empty if the kind says everything.
    pub reason: String,
    /// What stops the member's own lost proposal, such as the lines that conflict.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub obstacle: Option<String>,
}

/// A kind of event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum EventKind {
    /// A member made a proposal.
    Proposed,
    /// A member approved a proposal.
    Approved,
    /// A member rejected a proposal.
    Rejected,
    /// The watching member started a check.
    Checking,
    /// The watching member reported a check.
    Checked,
    /// A check had no result, so nothing was reported.
    Unchecked,
    /// A proposal was decided.
    Decided,
    /// The ref holds a decision.
    Landed,
    /// The ref has everything that an undecided proposal would bring.
    Contained,
    /// The watching member's own proposal can no longer be decided.
    Lost,
    /// Entries could not be synced, or a decision could not land. It is tried again.
    Failed,
    /// What failed before works again.
    Recovered,
    /// A check cannot pass on the watching member's own proposal. The reason says who reports that.
    Failing,
    /// A member asked a question.
    Asked,
    /// A member commented on a proposal. The reason is the start of the comment.
    Commented,
    /// A panel has started. The reason says what confines its jobs.
    Started,
    /// A panel has ended after a failure.
    Stopped,
    /// A reviewer program has started.
    Reviewing,
    /// A reviewer program has answered. The reason is its verdict, which may not be signed yet.
    Reviewed,
    /// A reviewer program had no result.
    Unreviewed,
    /// No program takes a change further. The reason says why. Without a proposal, a branch that a
    /// forge merges has a new gap, or was rewritten.
    #[serde(rename = "needs-person")]
    NeedsPerson,
    /// A check fails on the main branch. The reason names the log.
    Red,
    /// That check passes again.
    Green,
    /// The forge of a panel has what has landed.
    Mirrored,
    /// The forge has commits that nobody decided, and the proposal merges them.
    Diverged,
    /// The forge does not get what has landed. The reason says why.
    Unmirrored,
    /// `start --again` is about to replace the ledger and all keys. The reason says what changes.
    Replacing,
    /// `stop --remove` is about to remove the panel.
    Removing,
}

impl Event {
    /// An event about the sync with the remote.
    pub fn of_remote(kind: EventKind, reason: String) -> Self {
        Self {
            kind,
            proposal: None,
            change_id: None,
            title: String::new(),
            member: None,
            obstacle: None,
            reason,
        }
    }

    pub fn of_proposal(session: &Session, id: EntryId, kind: EventKind, reason: String) -> Self {
        Self::of_proposal_in(&session.loaded.tally, id, kind, reason)
    }

    pub fn of_proposal_in(tally: &Tally, id: EntryId, kind: EventKind, reason: String) -> Self {
        // The title of a batch only counts its parts.
        let parts = tally.parts_or_itself(id);
        let contents = parts.iter().filter_map(|it| tally.content_of(*it));
        Self {
            proposal: Some(id),
            change_id: Some(tally.first_version(id)),
            title: quote::first_few(contents.map(|it| it.title().to_owned()), PARTS_NAMED),
            ..Self::of_remote(kind, reason)
        }
    }

    pub(crate) fn of_check(session: &Session, news: CheckNews) -> Self {
        let kind = match news.stage {
            CheckStage::Started => EventKind::Checking,
            CheckStage::Reported => EventKind::Checked,
            CheckStage::GivenUp => EventKind::Unchecked,
        };
        Self::of_proposal(session, news.proposal, kind, news.text)
    }

    pub fn by(self, member: Option<&MemberName>) -> Self {
        let member = member.cloned();
        Self { member, ..self }
    }
}

/// Something that happened. Only watchers report a withdrawal.
#[derive(Debug)]
pub enum Happening {
    Event(Event),
    Withdrawal(Withdrawal),
}

impl Happening {
    /// Returns `None` for a kind that [`Event`] does not have.
    pub fn into_event(self) -> Option<Event> {
        match self {
            Self::Event(event) => Some(event),
            Self::Withdrawal(_) => None,
        }
    }

    pub(super) fn kind(&self) -> Option<EventKind> {
        match self {
            Self::Event(event) => Some(event.kind),
            Self::Withdrawal(_) => None,
        }
    }
}

/// An author has withdrawn or replaced her change.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Withdrawal {
    /// The proposal.
    pub proposal: EntryId,
    /// The id of its first version. Renewals keep it.
    pub change_id: EntryId,
    /// Its title.
    pub title: String,
    /// Who withdrew it.
    pub member: MemberName,
    /// The change that she has proposed in its place. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaced_by: Option<EntryId>,
}

/// What a watcher adds to an [`Event`].
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct Details {
    /// The changes that the proposal carries. Absent unless it is a batch.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parts: Vec<EntryId>,
    /// The batch in which the change was decided, or has landed. Absent for other events.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub batch: Option<EntryId>,
    /// The value to which a landing has moved the ref. Absent for other events, for a deletion, and
    /// for a merge by a forge.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commit: Option<Oid>,
    /// The members that have approved a change that has landed. Absent for other events, and for a
    /// batch.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub approved_by: Vec<MemberName>,
}

impl Details {
    pub(super) fn of(tally: &Tally, event: &Event) -> Self {
        let mut details = Self::default();
        let Some(id) = event.proposal else {
            return details;
        };
        details.parts = tally.parts(id).to_vec();
        if matches!(event.kind, EventKind::Decided | EventKind::Landed) {
            details.batch = tally.deciding_batch(id);
        }
        if event.kind == EventKind::Landed && details.parts.is_empty() {
            details.approved_by.extend(approved_by(tally, id));
        }
        if event.kind == EventKind::Landed && !tally.is_for_forge(id) {
            let decision = tally.ref_change(details.batch.unwrap_or(id));
            details.commit = decision.and_then(|it| it.to);
        }
        details
    }
}
