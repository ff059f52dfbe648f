//! One look of a panel at the ledger, and what comes of it: statements, events and jobs.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use super::history::rejecters;
use super::slots::{Priority, Slot, Slots};
use crate::charter::MemberName;
use crate::client::Result;
use crate::client::changes::notices::NEEDS_PERSON;
use crate::client::runtime::events::{Event, EventKind};
use crate::client::runtime::jobs::{CheckRun, Job};
use crate::client::runtime::outbox::is_due;
use crate::client::session::Session;
use crate::id::EntryId;
use crate::ledger::{Comment, Statement};
use crate::service::state::health::RunningJob;

/// What a panel looks at, and what it has decided to do.
pub(super) struct Round<'a> {
    pub session: &'a Session,
    /// Milliseconds since 1970.
    pub now: i64,
    /// The time that new entries claim, in milliseconds. It decides on which day a run counts.
    pub date: i64,
    pub slots: &'a Slots,
    /// Wakes the panel's loop.
    pub alarm: &'a Arc<AtomicBool>,
    pub statements: BTreeMap<MemberName, Vec<Statement>>,
    pub events: Vec<Event>,
    /// Whether something waits for a timer or for a slot.
    pub is_waiting: bool,
}

impl Round<'_> {
    /// Has a member sign a statement, unless the ledger has it already.
    pub fn sign(&mut self, member: &MemberName, statement: Statement) {
        if is_due(self.session, member, &statement) {
            let own = self.statements.entry(member.clone()).or_default();
            own.push(statement);
        }
    }

    pub fn comment(&mut self, member: &MemberName, proposal: EntryId, text: String) {
        self.sign(member, Statement::Comment(Comment { proposal, text }));
    }

    /// Says that a change needs the person, unless she has rejected it. Then it is the author's turn.
    pub fn leave_to_person(&mut self, member: &MemberName, proposal: EntryId, why: &str) {
        let is_owner = |name: &_| {
            self.session
                .charter()
                .is_ok_and(|(_, it)| it.is_owner(name))
        };
        if !rejecters(self.session, proposal).any(|(name, _)| is_owner(&name)) {
            self.comment(member, proposal, format!("{NEEDS_PERSON}{why}"));
        }
    }

    pub fn report(&mut self, kind: EventKind, member: &MemberName, id: EntryId, reason: String) {
        let event = Event::of_proposal(self.session, id, kind, reason);
        self.events.push(event.by(Some(member)));
    }

    /// Takes a slot for a job. Returns `None` if the job has to wait.
    pub fn slot(&mut self, priority: Priority) -> Option<Slot> {
        let slot = self.slots.take(priority);
        self.is_waiting |= slot.is_none();
        slot
    }

    /// Describes a job that starts now: a check, or else a review.
    pub fn describe(
        &self,
        member: &MemberName,
        proposal: Option<EntryId>,
        check: Option<&CheckRun>,
    ) -> RunningJob {
        RunningJob {
            member: member.clone(),
            check: check.map(|run| run.name.clone()),
            change: proposal.map(|id| self.session.change_id(id)),
            since: seconds(self.now),
            log: check.and_then(|run| run.log.path()).map(Path::to_owned),
        }
    }

    pub fn start<V: Send + 'static>(
        &self,
        slot: Slot,
        description: RunningJob,
        work: impl FnOnce(&AtomicBool) -> Result<V> + Send + 'static,
    ) -> PanelJob<V> {
        let job = Job::start_with_alarm(self.alarm.clone(), move |stop| {
            let _slot = slot;
            work(stop)
        });
        PanelJob { job, description }
    }
}

/// A job, and what the panel's health says about it.
pub(super) struct PanelJob<V> {
    job: Job<V>,
    pub description: RunningJob,
}

impl<V: Send + 'static> PanelJob<V> {
    /// Takes the result. Returns `None` while the work runs.
    pub fn take(&mut self) -> Option<Result<V>> {
        self.job.take()
    }
}

/// Converts milliseconds since 1970.
pub(super) fn seconds(millis: i64) -> u64 {
    u64::try_from(millis / 1000).unwrap_or(0)
}
