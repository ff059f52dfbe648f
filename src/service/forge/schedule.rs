//! When the panel contacts the forge. Times are in milliseconds since 1970.

use std::time::Duration;

use crate::backoff::{Backoff, time_between};

/// The first pause after a refusal, in push intervals, and the longest, in poll intervals. By default
/// that is a minute and an hour.
const REFUSAL_PAUSES: (u32, u32) = (6, 12);

/// The timers of a mirror.
pub(super) struct Schedule {
    poll_interval: Duration,
    push_interval: Duration,
    last_visit: Option<i64>,
    pub last_push: Option<i64>,
    /// Whether a clone has asked for a poll. It then waits only as long as a push.
    pub is_poll_wanted: bool,
    /// Since when the ledger has entries that no visit has offered to the forge. They wait for one
    /// push interval, so that a landing which follows them need not wait for their push.
    pub entries_since: Option<i64>,
    /// `None` while the forge responds.
    outage: Option<Backoff>,
    /// `None` while the forge accepts pushes.
    refusal: Option<Backoff>,
}

impl Schedule {
    pub fn new(poll_interval: Duration, push_interval: Duration, last_push: Option<i64>) -> Self {
        Self {
            poll_interval,
            push_interval,
            last_visit: None,
            last_push,
            is_poll_wanted: false,
            entries_since: None,
            outage: None,
            refusal: None,
        }
    }

    /// Returns how long it takes until the next visit. `has_news` says whether something has landed
    /// since the last one.
    pub fn until_visit(&self, now: i64, has_news: bool) -> Duration {
        let left = |since: Option<i64>, interval: Duration| {
            since.map_or(Duration::ZERO, |it| {
                interval.saturating_sub(time_between(it, now))
            })
        };
        let mut poll = left(self.last_visit, self.poll_interval);
        if self.is_poll_wanted {
            poll = poll.min(left(self.last_visit, self.push_interval));
        }
        if self.entries_since.is_some() {
            poll = poll.min(left(self.entries_since, self.push_interval));
        }
        let due = match (self.outage, self.refusal) {
            (Some(outage), _) => outage.left(now),
            (None, Some(refusal)) => refusal.left(now).min(poll),
            (None, None) if has_news => Duration::ZERO,
            (None, None) => poll,
        };
        due.max(left(self.last_push, self.push_interval))
    }

    /// Returns whether a visit may push. During the pause after a refusal it only looks.
    pub fn may_push(&self, now: i64) -> bool {
        self.refusal.is_none_or(|it| it.left(now).is_zero())
    }

    /// Records a visit after which nothing is to be tried again.
    pub fn succeed(&mut self, now: i64) {
        self.forget_refusals();
        self.look(now);
    }

    pub fn forget_refusals(&mut self) {
        self.refusal = None;
    }

    /// Records a visit that does not show whether the forge accepts pushes.
    pub fn look(&mut self, now: i64) {
        (self.last_visit, self.outage) = (Some(now), None);
        self.is_poll_wanted = false;
    }

    /// Records a visit that did not reach the forge.
    pub fn fail(&mut self, now: i64) {
        self.forget_refusals();
        let outage = self.outage.get_or_insert_default();
        outage.fail(now, self.push_interval, self.poll_interval);
    }

    /// Records a refused push.
    pub fn refuse(&mut self, now: i64) {
        let first = self.push_interval.saturating_mul(REFUSAL_PAUSES.0);
        let longest = self.poll_interval.saturating_mul(REFUSAL_PAUSES.1);
        let refusal = self.refusal.get_or_insert_default();
        refusal.fail(now, first, longest);
        self.look(now);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the seconds of an hour at which a visit begins.
    fn visits(has_news: bool, mut visit: impl FnMut(&mut Schedule, i64)) -> Vec<i64> {
        let mut schedule = Schedule::new(Duration::from_secs(300), Duration::from_secs(10), None);
        let mut seconds = Vec::new();
        for second in 0..3600 {
            if schedule.until_visit(second * 1000, has_news).is_zero() {
                visit(&mut schedule, second * 1000);
                seconds.push(second);
            }
        }
        seconds
    }

    #[test]
    fn an_idle_hour_has_twelve_polls_and_a_busy_one_a_push_in_ten_seconds() {
        assert_eq!(visits(false, Schedule::succeed).len(), 12);
        let busy = visits(true, |schedule, now| {
            schedule.last_push = Some(now);
            schedule.succeed(now);
        });
        assert_eq!(busy, Vec::from_iter((0..3600).step_by(10)));
    }

    #[test]
    fn new_entries_wait_for_a_landing_and_a_landing_waits_for_nothing() {
        let mut schedule = Schedule::new(Duration::from_secs(300), Duration::from_secs(10), None);
        schedule.succeed(0);
        schedule.entries_since = Some(60_000);
        assert_eq!(schedule.until_visit(61_000, false), Duration::from_secs(9));
        assert_eq!(schedule.until_visit(61_000, true), Duration::ZERO);
    }

    #[test]
    fn landings_do_not_shorten_the_pauses_of_an_outage() {
        let seconds = visits(true, Schedule::fail);
        assert_eq!(seconds[..8], [0, 10, 30, 70, 150, 310, 610, 910]);
    }

    #[test]
    fn a_refused_push_is_repeated_ever_more_seldom_while_polls_go_on() {
        let mut pushes = Vec::new();
        let seconds = visits(true, |schedule, now| {
            if schedule.may_push(now) {
                pushes.push(now / 1000);
                schedule.refuse(now);
            } else {
                schedule.look(now);
            }
        });
        assert_eq!(pushes, [0, 60, 180, 420, 900, 1860]);
        assert!(seconds.windows(2).all(|pair| pair[1] - pair[0] <= 300));
    }
}
