//! Pauses that grow with each failure in a row.

use std::time::Duration;

/// Failures in a row. Times are in milliseconds since 1970.
#[derive(Debug, Clone, Copy, Default)]
pub struct Backoff {
    pub failures: u32,
    last_failure: i64,
    pause: Duration,
}

impl Backoff {
    /// Records a failure. The pause begins at `first`, and doubles up to `longest`.
    pub fn fail(&mut self, now: i64, first: Duration, longest: Duration) {
        let factor = 2_u32.saturating_pow(self.failures);
        self.pause = first.saturating_mul(factor).min(longest);
        self.failures = self.failures.saturating_add(1);
        self.last_failure = now;
    }

    /// Returns when the pause ends.
    pub fn end(&self) -> i64 {
        let pause = i64::try_from(self.pause.as_millis()).unwrap_or(i64::MAX);
        self.last_failure.saturating_add(pause)
    }

    /// Returns how much of the pause is left.
    pub fn left(&self, now: i64) -> Duration {
        time_left(Some(self.last_failure), self.pause, now)
    }
}

/// Returns the time between two readings of a clock. A clock that is set back makes no wait endless.
pub fn time_between(earlier: i64, later: i64) -> Duration {
    Duration::from_millis(later.abs_diff(earlier))
}

/// Returns the rest of a pause that began at `start`. Without a start, nothing is left.
pub fn time_left(start: Option<i64>, pause: Duration, now: i64) -> Duration {
    match start {
        Some(start) => pause.saturating_sub(time_between(start, now)),
        None => Duration::ZERO,
    }
}
