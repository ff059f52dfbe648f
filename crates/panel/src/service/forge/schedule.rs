//! When a panel contacts its forge, in either mode. Times are in milliseconds since 1970.
//!
//! Only visits and deletions write to the forge, and they run one at a time. So these timers are
//! enough to keep the forge's limits.

use std::collections::VecDeque;
use std::time::Duration;

use git_quorum_repository::backoff::{Backoff, time_left};

/// The first pause after a refusal, in push intervals. By default that is a minute.
const FIRST_REFUSAL: u32 = 6;

/// The longest pause after a refusal, in poll intervals. By default that is an hour.
const LONGEST_REFUSAL: u32 = 12;

/// The least pause between two deletions, in push intervals. A forge may refuse them for ever.
const DELETION_PAUSE: u32 = 3;

/// GitHub advises this pause after a write through its API. It also keeps the limit of 80 a minute.
const WRITE_PAUSE: Duration = Duration::from_secs(1);

/// GitHub allows so many writes in an [`HOUR`].
const WRITES_PER_HOUR: usize = 500;
const HOUR: Duration = Duration::from_secs(3600);

/// How many of them only urgent writes may use.
const URGENT_RESERVE: usize = 50;

/// How many more of them comments leave to statuses and merges.
const ORDINARY_RESERVE: usize = 100;

/// After so many ordinary writes with their pauses, a visit reads the forge again.
const WRITES_PER_VISIT: usize = 10;

/// The timers of a panel's driver.
pub(crate) struct Schedule {
    /// The settings of `[mirror]`. All pauses after failures derive from them.
    poll_interval: Duration,
    push_interval: Duration,
    visits: Polls,
    relay: Polls,
    /// Whether a clone has asked for a poll. It then waits only as long as a push.
    is_poll_wanted: bool,
    last_push: Option<i64>,
    last_deletion: Option<i64>,
    /// `None` while the forge accepts the protected branch and the lanes.
    refusal: Option<Backoff>,
    /// The pause before a commit that the forge has refused gets another try.
    refused_commit: Backoff,
    /// The times of the last writes through the API, the newest first. `None` without a limit.
    writes: Option<VecDeque<i64>>,
}

#[derive(Default)]
struct Polls {
    /// When the last one ended.
    last: Option<i64>,
    /// `None` while the forge responds.
    outage: Option<Backoff>,
}

/// How often the relay polls.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Pace {
    Idle,
    /// A change is open, or another machine may propose one.
    Busy,
    /// Other machines are about to answer. A clearance takes four such exchanges.
    Hurried,
}

/// Which writes through the API go first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Urgency {
    /// It takes a green status away.
    Urgent,
    Ordinary,
    /// It only explains, as a comment does.
    Low,
}

/// What a visit has cost, and whether it could read the forge.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Contact {
    pub has_failed: bool,
    /// A failed push counts too.
    pub has_pushed: bool,
    pub writes: usize,
}

impl Schedule {
    pub(crate) fn new(poll_interval: Duration, push_interval: Duration) -> Self {
        Self {
            poll_interval,
            push_interval,
            visits: Polls::default(),
            relay: Polls::default(),
            is_poll_wanted: false,
            last_push: None,
            last_deletion: None,
            refusal: None,
            refused_commit: Backoff::default(),
            writes: None,
        }
    }

    /// Keeps GitHub's limits on writes from now on.
    pub(crate) fn limit_writes(&mut self) {
        self.writes = Some(VecDeque::new());
    }

    /// Makes the first visit of another mode due. The forge's limits go on.
    pub(crate) fn begin_mode(&mut self) {
        self.visits = Polls::default();
        self.refusal = None;
    }

    pub(crate) fn poll_soon(&mut self) {
        self.is_poll_wanted = true;
    }

    /// Returns the time until the next visit, for a mode that polls at this `interval`, and that
    /// has something to write after the time `work`.
    pub(crate) fn until_visit(
        &self,
        interval: Duration,
        work: Option<Duration>,
        now: i64,
    ) -> Duration {
        if let Some(outage) = self.visits.outage {
            return outage.left(now);
        }
        let mut pause = self.until_poll(interval, now);
        if self.refusal.is_some() {
            pause = pause.min(self.until_publishing(now));
        }
        pause.min(work.unwrap_or(pause))
    }

    fn until_poll(&self, mut interval: Duration, now: i64) -> Duration {
        if self.is_poll_wanted {
            interval = interval.min(self.push_interval);
        }
        time_left(self.visits.last, interval, now)
    }

    /// Records that a visit begins. Returns whether it is also a poll.
    pub(crate) fn begin_visit(&mut self, interval: Duration, now: i64) -> bool {
        let is_poll = self.until_poll(interval, now).is_zero();
        if is_poll {
            self.visits.last = None;
        }
        self.is_poll_wanted = false;
        is_poll
    }

    pub(crate) fn end_visit(&mut self, contact: Contact, now: i64) {
        self.visits.outage = self.outage_after(&self.visits, contact.has_failed, now);
        if !contact.has_failed {
            // Visits for writes do not put the next poll off.
            self.visits.last.get_or_insert(now);
        }
        if contact.has_pushed {
            self.record_push(now);
        }
        if let Some(writes) = &mut self.writes {
            for _ in 0..contact.writes {
                writes.push_front(now);
            }
            writes.truncate(WRITES_PER_HOUR);
        }
    }

    pub(crate) fn until_relay(&self, pace: Pace, now: i64) -> Duration {
        let usual = Duration::from_secs(match pace {
            Pace::Idle => 60,
            Pace::Busy => 15,
            // Once between two visits, whose listings serve the relay too.
            Pace::Hurried => 6,
        });
        let poll = time_left(self.relay.last, usual.min(self.poll_interval), now);
        poll.max(self.relay.outage.unwrap_or_default().left(now))
    }

    pub(crate) fn end_relay(&mut self, has_failed: bool, now: i64) {
        self.relay.outage = self.outage_after(&self.relay, has_failed, now);
        self.relay.last = Some(now);
    }

    fn outage_after(&self, polls: &Polls, has_failed: bool, now: i64) -> Option<Backoff> {
        if !has_failed {
            return None;
        }
        let mut outage = polls.outage.unwrap_or_default();
        outage.fail(now, self.push_interval, self.poll_interval);
        Some(outage)
    }

    /// Returns the time until the panel may push anything.
    pub(crate) fn until_push(&self, now: i64) -> Duration {
        time_left(self.last_push, self.push_interval, now)
    }

    pub(crate) fn last_push(&self) -> Option<i64> {
        self.last_push
    }

    /// `time` is the end of the push, because the forge may have received it only then.
    pub(crate) fn record_push(&mut self, time: i64) {
        self.last_push = Some(time);
    }

    /// Returns the time until the panel may push the protected branch or the ledger.
    pub(crate) fn until_publishing(&self, now: i64) -> Duration {
        self.until_retry(now).max(self.until_push(now))
    }

    /// Returns the rest of the pause after a refusal.
    pub(crate) fn until_retry(&self, now: i64) -> Duration {
        self.refusal.unwrap_or_default().left(now)
    }

    pub(crate) fn refuse(&mut self, now: i64) {
        self.refusal = Some(self.after_refusal(self.refusal.unwrap_or_default(), now));
    }

    /// Records a push that has not arrived, although polls do. It gets the pauses of an outage.
    pub(crate) fn lose_push(&mut self, now: i64) {
        let backoff = self.refusal.get_or_insert_default();
        backoff.fail(now, self.push_interval, self.poll_interval);
    }

    pub(crate) fn forget_refusals(&mut self) {
        self.refusal = None;
    }

    pub(crate) fn until_refused_commit(&self, now: i64) -> Duration {
        self.refused_commit.left(now)
    }

    pub(crate) fn refuse_commit(&mut self, now: i64) {
        self.refused_commit = self.after_refusal(self.refused_commit, now);
    }

    pub(crate) fn forget_refused_commits(&mut self) {
        self.refused_commit = Backoff::default();
    }

    fn after_refusal(&self, mut backoff: Backoff, now: i64) -> Backoff {
        let first = self.push_interval.saturating_mul(FIRST_REFUSAL);
        let longest = self.poll_interval.saturating_mul(LONGEST_REFUSAL);
        backoff.fail(now, first, longest);
        backoff
    }

    pub(crate) fn until_deletion(&self, now: i64) -> Duration {
        let least = self.push_interval.saturating_mul(DELETION_PAUSE);
        let pause = time_left(self.last_deletion, self.poll_interval.max(least), now);
        pause.max(self.until_push(now))
    }

    /// Returns whether a deletion would wait for no more than the limit on pushes.
    pub(crate) fn is_deletion_near(&self, now: i64) -> bool {
        self.until_deletion(now) <= self.push_interval
    }

    pub(crate) fn record_deletion(&mut self, now: i64) {
        self.last_deletion = Some(now);
    }

    /// Returns the time until the hourly limit allows a write that follows `earlier` other ones.
    pub(crate) fn until_write(&self, urgency: Urgency, earlier: usize, now: i64) -> Duration {
        let Some(writes) = &self.writes else {
            return Duration::ZERO;
        };
        let limit = match urgency {
            Urgency::Low => WRITES_PER_HOUR - URGENT_RESERVE - ORDINARY_RESERVE,
            Urgency::Ordinary => WRITES_PER_HOUR - URGENT_RESERVE,
            Urgency::Urgent => WRITES_PER_HOUR,
        };
        match limit.checked_sub(earlier + 1) {
            Some(index) => time_left(writes.get(index).copied(), HOUR, now),
            None => HOUR,
        }
    }

    /// Returns whether a visit that begins now may make a write after `earlier` other ones.
    pub(crate) fn admits_write(&self, urgency: Urgency, earlier: usize, now: i64) -> bool {
        let has_room =
            self.writes.is_none() || urgency == Urgency::Urgent || earlier < WRITES_PER_VISIT;
        has_room && self.until_write(urgency, earlier, now).is_zero()
    }

    /// Returns how long a visit waits after each write.
    pub(crate) fn write_pause(&self) -> Duration {
        match self.writes {
            Some(_) => WRITE_PAUSE,
            None => Duration::ZERO,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const POLL: Duration = Duration::from_secs(300);

    fn schedule() -> Schedule {
        Schedule::new(POLL, Duration::from_secs(10))
    }

    /// Returns the seconds of an hour at which a visit begins.
    fn visits(has_landings: bool, contact: Contact) -> Vec<i64> {
        let mut schedule = schedule();
        let mut seconds = Vec::new();
        for second in 0..3600 {
            let now = second * 1000;
            let work = has_landings.then(|| schedule.until_publishing(now));
            if schedule.until_visit(POLL, work, now).is_zero() {
                schedule.begin_visit(POLL, now);
                schedule.end_visit(contact, now);
                seconds.push(second);
            }
        }
        seconds
    }

    #[test]
    fn an_idle_hour_has_twelve_polls_and_a_busy_one_a_push_in_ten_seconds() {
        assert_eq!(visits(false, Contact::default()).len(), 12);
        let push = Contact {
            has_pushed: true,
            ..Contact::default()
        };
        assert_eq!(visits(true, push), Vec::from_iter((0..3600).step_by(10)));
    }

    #[test]
    fn landings_do_not_shorten_the_pauses_of_an_outage() {
        let failure = Contact {
            has_failed: true,
            ..Contact::default()
        };
        assert_eq!(
            visits(true, failure)[..8],
            [0, 10, 30, 70, 150, 310, 610, 910]
        );
    }

    #[test]
    fn the_relay_is_quick_while_a_change_is_open_and_slows_down_in_an_outage() {
        let mut schedule = schedule();
        let pauses = [false, true, true, true, true, true, true].map(|has_failed| {
            schedule.end_relay(has_failed, 0);
            schedule.until_relay(Pace::Busy, 0).as_secs()
        });
        assert_eq!(pauses, [15, 15, 20, 40, 80, 160, 300]);
        schedule.end_relay(false, 0);
        assert_eq!(schedule.until_relay(Pace::Idle, 0).as_secs(), 60);
    }

    #[test]
    fn the_last_writes_of_an_hour_are_left_to_urgent_ones() {
        let mut schedule = schedule();
        schedule.limit_writes();
        let burst = Contact {
            writes: 449,
            ..Contact::default()
        };
        schedule.end_visit(burst, 0);
        let admitted = |urgency, now| {
            let counts = 0..1000;
            counts
                .filter(|it| schedule.admits_write(urgency, *it, now))
                .count()
        };
        assert_eq!(admitted(Urgency::Ordinary, 3_599_000), 1);
        assert_eq!(admitted(Urgency::Urgent, 3_599_000), 51);
        assert_eq!(admitted(Urgency::Ordinary, 3_600_000), 10);
        assert_eq!(admitted(Urgency::Urgent, 3_600_000), 500);
    }
}
