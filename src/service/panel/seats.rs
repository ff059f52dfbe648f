//! Gives each member of a panel a tick when it has something to sign.
//!
//! A tick fetches and pushes. So a member without statements or votes leaves news to the others.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use super::settings::Settings;
use crate::charter::MemberName;
use crate::client::WriteOptions;
use crate::client::runtime::events::{Event, EventKind};
use crate::client::runtime::member_loop::Member;
use crate::client::runtime::tick::Ticker;
use crate::consensus::{State, Tally};
use crate::ledger::Statement;

/// After how long a voter looks at news even if no vote seems due. Rare duties rely on that, such as
/// relaying entries.
const HEARTBEAT: Duration = Duration::from_secs(30);

/// How long a member rests after a failure that no retry fixes.
const REST: Duration = Duration::from_secs(60);

/// The members of a panel.
pub(super) struct Seats(BTreeMap<MemberName, Seat>);

struct Seat {
    options: WriteOptions,
    ticker: Ticker,
    /// How many entries the ledger had after its last tick, and when that was.
    last: Option<(usize, Instant)>,
    /// When its next tick is due, whatever happens.
    timer: Option<Instant>,
    /// Whether its last tick failed. Then it gets none before its timer.
    has_failed: bool,
    /// The last failure that no retry fixes.
    reported: String,
}

/// Returns how a member of a panel writes.
pub(super) fn options_of(settings: &Settings, member: &MemberName) -> WriteOptions {
    WriteOptions {
        member: Some(member.to_string()),
        key: settings.keys.get(member).cloned(),
        remote: settings.remote.clone(),
        ..WriteOptions::default()
    }
}

impl Seats {
    pub fn new(settings: &Settings) -> Self {
        let mut seats = BTreeMap::new();
        for name in settings.keys.keys() {
            let seat = Seat {
                options: options_of(settings, name),
                ticker: Ticker::new(HEARTBEAT),
                last: None,
                timer: None,
                has_failed: false,
                reported: String::new(),
            };
            seats.insert(name.clone(), seat);
        }
        Self(seats)
    }

    /// Ticks each member from which something is due. Returns the failures.
    pub fn tick(
        &mut self,
        member: &mut Member<'_>,
        mut statements: BTreeMap<MemberName, Vec<Statement>>,
    ) -> Vec<Event> {
        let mut events = Vec::new();
        for (name, seat) in &mut self.0 {
            let mut own = statements.remove(name).unwrap_or_default();
            own.retain(|statement| !member.plan.outbox.has_refused(name, statement));
            let is_voter = member.session.charter().is_ok_and(|it| it.1.votes(name));
            if seat.is_due(&member.session.loaded.tally, !own.is_empty(), is_voter) {
                let failures = seat.tick(member, own).into_iter();
                events.extend(failures.map(|event| event.by(Some(name))));
            }
        }
        events
    }

    /// Returns how long it takes until a timer of a member ends.
    pub fn pause(&self) -> Option<Duration> {
        let first = self.0.values().filter_map(|seat| seat.timer).min()?;
        Some(first.saturating_duration_since(Instant::now()))
    }
}

impl Seat {
    fn is_due(&self, tally: &Tally, has_statements: bool, is_voter: bool) -> bool {
        let Some((entries, ticked)) = self.last else {
            return true;
        };
        if self.timer.is_some_and(|timer| timer <= Instant::now()) {
            return true;
        }
        let has_news = is_voter && entries != tally.dag().entries().len();
        !self.has_failed
            && (has_statements
                || (has_news && (ticked.elapsed() >= HEARTBEAT || has_work_for_voters(tally))))
    }

    fn tick(&mut self, member: &mut Member<'_>, statements: Vec<Statement>) -> Vec<Event> {
        let result = member.tick_as(&self.options, statements, &mut self.ticker);
        let (timer, events) = match result {
            Ok(tick) => {
                self.has_failed = self.ticker.outage.is_some();
                self.reported.clear();
                (tick.timer, tick.events)
            }
            Err(error) => {
                self.has_failed = true;
                let earlier = std::mem::replace(&mut self.reported, error.to_string());
                let event = Event::of_remote(EventKind::Failed, self.reported.clone());
                (
                    Some(REST),
                    Vec::from_iter((earlier != self.reported).then_some(event)),
                )
            }
        };
        let now = Instant::now();
        self.timer = timer.and_then(|timer| now.checked_add(timer));
        self.last = Some((member.session.loaded.tally.dag().entries().len(), now));
        events
    }
}

/// Returns whether a proposal waits for votes, or a free slot for a batch.
fn has_work_for_voters(tally: &Tally) -> bool {
    let mut unsettled = tally.unsettled();
    unsettled.any(|it| tally.state(it.id) == Some(State::Approved))
        || tally.next_ref_slots().any(|slot| {
            let mut carried = tally.carried_into(&slot).into_iter();
            !carried.any(|id| tally.awaits_checks(id)) && tally.waiting_for(&slot).len() > 1
        })
}
