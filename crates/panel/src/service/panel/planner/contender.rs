//! One piece of work in the conflict queue, through all its revisions: when its turn ends, and when
//! it loses its place (`ledger-spec/steps.md`, "The conflict queue").

use std::collections::BTreeSet;
use std::time::Duration;

use git_quorum_core::id::EntryId;

/// For how long an author is present after a wait or a poll.
const PRESENCE: Duration = Duration::from_secs(120);

/// With how many setbacks a change loses its place.
const SETBACKS: usize = 2;

/// What a change needs next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    /// Its author must resolve a conflict with the branch.
    Conflicting,
    /// It merges cleanly, and needs reviews.
    Clean,
    /// It has its approvals, or comes from the mirror. Nothing holds it back.
    Exempt,
    /// It is rejected, or a check has failed.
    Refused,
    /// It needs somebody outside the panel.
    Stalled,
}

/// How far a turn is. Times are uptimes of the panel.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TurnState {
    Waiting,
    /// The author has not heard of her turn yet.
    Offered {
        since: Duration,
    },
    Resolving {
        until: Duration,
    },
    /// The holder has just sent a version that merges, which may touch further lines.
    Resolved,
    /// The panel reviews, tests and lands the change.
    Landing,
}

pub(super) struct Contender {
    /// The change id of the latest revision.
    pub change: EntryId,
    pub phase: Phase,
    pub turn: TurnState,
    /// The change that it waits for.
    pub behind: Option<EntryId>,
    /// Whether it has waited through an expiry although it merges cleanly.
    pub is_overdue: bool,
    /// Whether the latest revision arrived during a turn to resolve a conflict.
    pub is_resolution: bool,
    /// Whether it goes to the end of the queue now.
    pub loses_place: bool,
    /// When its author last waited or polled.
    pub last_seen: Option<Duration>,
    has_expired: bool,
    /// The revisions that were refused, or replaced while the panel worked on them.
    setbacks: BTreeSet<EntryId>,
}

impl Contender {
    pub(crate) fn new(change: EntryId) -> Self {
        Self {
            change,
            phase: Phase::Stalled,
            turn: TurnState::Waiting,
            behind: None,
            is_overdue: false,
            is_resolution: false,
            loses_place: false,
            last_seen: None,
            has_expired: false,
            setbacks: BTreeSet::new(),
        }
    }

    pub(crate) fn pass_to(&mut self, revision: EntryId) {
        // Otherwise an author could keep a turn for ever, by revising before each verdict.
        if self.turn == TurnState::Landing {
            self.turn = TurnState::Waiting;
            self.count_setback();
        }
        self.is_resolution = self.awaits_author();
        self.change = revision;
    }

    pub(crate) fn enter(&mut self, phase: Phase) {
        self.turn = match phase {
            Phase::Exempt => TurnState::Landing,
            Phase::Clean if self.awaits_author() => TurnState::Resolved,
            Phase::Clean => self.turn,
            Phase::Conflicting if self.awaits_author() => self.turn,
            Phase::Conflicting | Phase::Refused | Phase::Stalled => TurnState::Waiting,
        };
        self.phase = phase;
        self.is_overdue &= phase == Phase::Clean && self.turn == TurnState::Waiting;
        if phase == Phase::Refused {
            self.count_setback();
        }
    }

    fn count_setback(&mut self) {
        let is_new = self.setbacks.insert(self.change);
        self.loses_place |= is_new && self.setbacks.len() >= SETBACKS;
    }

    /// Starts the clock of an author who has heard of her turn, and takes back an offer to one who
    /// has left. `longest` is the time that she gets after an expiry.
    pub(crate) fn follow_offer(&mut self, now: Duration, longest: Duration) {
        let TurnState::Offered { since } = self.turn else {
            return;
        };
        if self.last_seen >= Some(since) {
            let allowed = if self.has_expired {
                longest
            } else {
                longest / 2
            };
            let until = now.saturating_add(allowed);
            self.turn = TurnState::Resolving { until };
        } else if !self.can_take_turn(now) {
            self.turn = TurnState::Waiting;
        }
    }

    pub(crate) fn is_out_of_time(&self, now: Duration) -> bool {
        matches!(self.turn, TurnState::Resolving { until } if until <= now)
    }

    pub(crate) fn expire(&mut self) {
        self.turn = TurnState::Waiting;
        self.has_expired = true;
        self.loses_place = true;
    }

    pub(crate) fn awaits_author(&self) -> bool {
        matches!(
            self.turn,
            TurnState::Offered { .. } | TurnState::Resolving { .. }
        )
    }

    pub(crate) fn can_take_turn(&self, now: Duration) -> bool {
        match self.phase {
            Phase::Clean | Phase::Exempt => true,
            Phase::Conflicting => self.last_seen.is_some_and(|seen| now < seen + PRESENCE),
            Phase::Refused | Phase::Stalled => false,
        }
    }

    /// Returns when time alone ends its turn, or its author's presence.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        match (self.turn, self.phase) {
            (TurnState::Resolving { until }, _) => Some(until),
            (_, Phase::Conflicting) => Some(self.last_seen? + PRESENCE),
            _ => None,
        }
    }
}
