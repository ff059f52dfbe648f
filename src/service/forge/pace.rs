//! The limit that all pushes of a panel share: those of the branch, the ledger and pull requests.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::backoff::time_between;
use crate::client::Clock;

/// Keeps the pushes of several threads apart. Its clones share one limit.
///
/// It never waits, because a push rests on a listing of the forge, which would be stale afterwards.
#[derive(Clone)]
pub(crate) struct PushPace {
    interval: Duration,
    clock: Arc<dyn Clock>,
    /// When a push last began or ended, in milliseconds since 1970.
    last_push: Arc<Mutex<Option<i64>>>,
}

impl PushPace {
    pub fn new(interval: Duration, clock: Arc<dyn Clock>) -> Self {
        Self {
            interval,
            clock,
            last_push: Arc::default(),
        }
    }

    /// Runs a push. Returns `None` instead if the last one is too recent. A failed push counts too.
    pub fn admit<T>(&self, push: impl FnOnce() -> T) -> Option<T> {
        let mut last_push = self.lock();
        let now = self.clock.now();
        if last_push.is_some_and(|last| time_between(last, now) < self.interval) {
            return None;
        }
        *last_push = Some(now);
        drop(last_push);
        let result = push();
        // The forge may have received the push only now.
        *self.lock() = Some(self.clock.now());
        Some(result)
    }

    fn lock(&self) -> MutexGuard<'_, Option<i64>> {
        let locked = self.last_push.lock();
        locked.unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicI64, Ordering};

    use super::super::schedule::Schedule;
    use super::super::settings::MirrorSettings;
    use super::*;

    #[derive(Default)]
    struct VirtualClock(AtomicI64);

    impl Clock for VirtualClock {
        fn now(&self) -> i64 {
            self.0.load(Ordering::Relaxed)
        }

        fn sleep(&self, pause: Duration) {
            let millis = i64::try_from(pause.as_millis()).unwrap();
            self.0.fetch_add(millis, Ordering::Relaxed);
        }
    }

    /// A change lands each second for five minutes. The forge refuses the pushes of the second
    /// minute, and at each of its polls the relay wants to delete a ref.
    #[test]
    fn a_burst_of_landings_with_retries_and_deletions_takes_at_most_six_pushes_a_minute() {
        let text = "member = 'forge'\nkey = 'key'\nurl = 'forge'";
        let settings: MirrorSettings = toml::from_str(text).unwrap();
        let clock = Arc::new(VirtualClock::default());
        let pace = PushPace::new(settings.push_interval(), clock.clone());
        let mut schedule = Schedule::new(settings.poll_interval(), settings.push_interval(), None);
        let mut pushes = Vec::new();
        let mut on_forge = 0;
        let mut deletions = 0;
        for second in 0..600 {
            let now = clock.now();
            let landed = second.min(300);
            if schedule.until_visit(now, on_forge < landed).is_zero() {
                let is_sent = pace.admit(|| pushes.push(second)).is_some();
                schedule.last_push = Some(now);
                if is_sent && (60..120).contains(&second) {
                    schedule.refuse(now);
                } else {
                    schedule.succeed(now);
                    on_forge = if is_sent { landed } else { on_forge };
                }
            }
            if second % 15 == 7 && pace.admit(|| pushes.push(second)).is_some() {
                deletions += 1;
            }
            clock.sleep(Duration::from_secs(1));
        }
        let mut sevens = pushes.windows(7);
        assert!(sevens.all(|it| it[6] - it[0] >= 60), "{pushes:?}");
        assert_eq!(on_forge, 300);
        assert!(deletions > 0);
    }

    #[test]
    fn the_interval_begins_when_a_slow_push_ends() {
        let interval = Duration::from_secs(10);
        let clock = Arc::new(VirtualClock::default());
        let pace = PushPace::new(interval, clock.clone());
        assert!(pace.admit(|| clock.sleep(interval)).is_some());
        assert!(pace.clone().admit(|| ()).is_none());
        clock.sleep(interval);
        assert!(pace.admit(|| ()).is_some());
    }
}
