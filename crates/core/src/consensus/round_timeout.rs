//! Timers and the round timeout: how long a member waits in a round (`ledger-spec/duties.md`).
//! Elapsed time is an input. The caller keeps the clock.

use std::collections::BTreeMap;
use std::time::Duration;

use super::slot::Slot;
use crate::id::EntryId;
use crate::ledger::Round;

/// The event at which a timer starts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum TimerEvent {
    /// The member first saw votes by a quorum in the round.
    Voted,
    /// The member went to the round.
    Entered,
    /// The member first saw k renewals and batches with all approvals in the slot. The round is k.
    Queued,
    /// The member first saw changes wait for a free slot that has k of these. The round is k.
    Vacant,
}

/// A timer of one member, for one round of a slot under one charter.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Timer {
    /// The charter of the votes.
    pub charter: EntryId,
    /// The slot.
    pub slot: Slot,
    /// The round.
    pub round: Round,
    /// The event at which the timer starts.
    pub event: TimerEvent,
}

/// The round timeout of a member, and how long its timers have run.
#[derive(Debug, Clone, Default)]
pub struct Patience {
    /// The unit of the round timeout: how long the member waits in round 0.
    pub unit: Duration,
    /// How long each started timer has run.
    pub elapsed: BTreeMap<Timer, Duration>,
}

impl Patience {
    /// Returns how long the member waits in round r: 1 + r (r + 1) / 2 units.
    ///
    /// Round r gets r units more than the round before. A leader waits for members that are still
    /// in the round before, and for their messages (`ledger-spec/deciding.md`, section 8).
    pub fn of(&self, round: Round) -> Duration {
        let round = u64::from(round.number());
        times(self.unit, 1 + round * (round + 1) / 2)
    }
}

/// Multiplies a duration. Returns the longest duration if the result is longer.
fn times(unit: Duration, factor: u64) -> Duration {
    const NANOS_PER_SECOND: u128 = 1_000_000_000;
    let nanos = unit.as_nanos().saturating_mul(u128::from(factor));
    match u64::try_from(nanos / NANOS_PER_SECOND) {
        Ok(seconds) => Duration::new(seconds, (nanos % NANOS_PER_SECOND) as u32),
        Err(_) => Duration::MAX,
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::Patience;
    use crate::ledger::Round;

    fn timeout_of(unit: Duration, round: u32) -> Duration {
        let patience = Patience {
            unit,
            ..Patience::default()
        };
        patience.of(Round::new(round))
    }

    #[test]
    fn the_timeout_grows_by_more_in_each_round() {
        let rounds = [0, 1, 2, 3, 4].map(|round| timeout_of(Duration::from_millis(10), round));
        assert_eq!(rounds, [10, 20, 40, 70, 110].map(Duration::from_millis));
    }

    #[test]
    fn the_last_round_has_a_timeout_too() {
        let factor = 1 + (u64::from(u32::MAX) << 31);
        let of_seconds = timeout_of(Duration::from_secs(1), u32::MAX);
        assert_eq!(of_seconds, Duration::from_secs(factor));
        assert_eq!(timeout_of(Duration::MAX, u32::MAX), Duration::MAX);
    }
}
