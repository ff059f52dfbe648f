//! The timers of rule 5: when each was started, and how long it has run. The caller stores them.
//! Losing them causes delays, but is safe.

use std::collections::BTreeMap;
use std::time::Duration;

use super::round_timeout::{Patience, Timer};
use super::tally::Tally;
use crate::charter::Charter;
use crate::id::EntryId;

/// Started timers of one member of one ledger.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Timers {
    unit: Option<u64>,
    started: BTreeMap<Timer, i64>,
}

impl Timers {
    /// Restores timers from their start times, in milliseconds since 1970. `unit` is the round
    /// timeout, in milliseconds. `None` means the timeout of the charter in force.
    pub fn new(unit: Option<u64>, started: BTreeMap<Timer, i64>) -> Self {
        Self { unit, started }
    }

    /// When each timer was started, in milliseconds since 1970.
    pub fn started(&self) -> &BTreeMap<Timer, i64> {
        &self.started
    }

    /// How long each timer has run at this moment, with the round timeout under this charter.
    pub fn patience(&self, charter: &Charter, now: i64) -> Patience {
        let of_charter = Duration::from_secs(charter.rules().patience_seconds);
        Patience {
            unit: self.unit.map_or(of_charter, Duration::from_millis),
            elapsed: self
                .started
                .iter()
                .map(|(timer, start)| (timer.clone(), ran_for(*start, now)))
                .collect(),
        }
    }

    /// Starts the timers that have not been started.
    pub fn start(&mut self, timers: &[Timer], now: i64) {
        for timer in timers {
            self.started.entry(timer.clone()).or_insert(now);
        }
    }

    /// A clock that was set back must not make anybody wait until it has caught up: timers that
    /// start in the future start now.
    pub fn not_after(&mut self, now: i64) {
        for started in self.started.values_mut() {
            *started = now.min(*started);
        }
    }

    /// Forgets the timers of slots that are no longer open under the charter.
    pub fn keep_open(&mut self, tally: &Tally, charter: EntryId) {
        self.started.retain(|timer, _| {
            let base = timer.slot.base;
            let is_over =
                tally.is_for_forge(base) && (tally.is_decided(base) || tally.is_withdrawn(base));
            timer.charter == charter && tally.is_next(&timer.slot) && !is_over
        });
    }
}

/// How long a timer has run. Zero if the clock was set back since.
fn ran_for(started: i64, now: i64) -> Duration {
    Duration::from_millis(u64::try_from(now.saturating_sub(started)).unwrap_or(0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timer_works_with_a_clock_that_is_set_back_or_before_1970() {
        for (started, now, ran) in [
            (5, 7, 2),
            (7, 5, 0),
            (-9, -4, 5),
            (-9, 4, 13),
            (i64::MIN, i64::MAX, i64::MAX as u64),
        ] {
            assert_eq!(
                ran_for(started, now),
                Duration::from_millis(ran),
                "{started} {now}"
            );
        }
    }
}
