//! Which checks run beside each other, in all panels of a process. Tests that share a port or a
//! database disturb each other, so a failure is repeated alone.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// How often a waiting run looks whether it is still wanted.
const LOOK: Duration = Duration::from_millis(100);

/// Whether other checks may run beside a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Company {
    Any,
    Alone,
}

/// Jobs that may disturb each other.
#[derive(Default)]
pub struct Checks {
    counts: Mutex<Counts>,
    changed: Condvar,
}

#[derive(Default)]
struct Counts {
    running: usize,
    /// The runs that run alone or wait for that. No other run begins meanwhile.
    solitary: usize,
    /// How many runs have ever begun.
    begun: u64,
}

/// Counts a run until it is dropped.
pub(super) struct Turn<'a> {
    checks: &'a Checks,
    company: Company,
    /// The value of `begun` with this run. `None` if others were running.
    alone_since: Option<u64>,
}

impl Checks {
    fn counts(&self) -> MutexGuard<'_, Counts> {
        self.counts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Waits until a run may begin, or until `stop` is set.
    pub(super) fn enter(&self, company: Company, stop: &AtomicBool) -> Turn<'_> {
        let mut counts = self.counts();
        counts.solitary += usize::from(company == Company::Alone);
        while !stop.load(Ordering::Relaxed)
            && match company {
                Company::Any => counts.solitary > 0,
                Company::Alone => counts.running > 0,
            }
        {
            let woken = self.changed.wait_timeout(counts, LOOK);
            counts = woken.unwrap_or_else(PoisonError::into_inner).0;
        }
        counts.running += 1;
        counts.begun += 1;
        Turn {
            checks: self,
            company,
            alone_since: (counts.running == 1).then_some(counts.begun),
        }
    }
}

impl Turn<'_> {
    /// Returns whether no other check has run since this one began.
    pub(super) fn was_alone(&self) -> bool {
        self.alone_since == Some(self.checks.counts().begun)
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        let mut counts = self.checks.counts();
        counts.running -= 1;
        counts.solitary -= usize::from(self.company == Company::Alone);
        self.checks.changed.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_alone_waits_for_the_others_and_later_ones_wait_for_it() {
        static IS_OVERDUE: AtomicBool = AtomicBool::new(false);
        std::thread::spawn(|| {
            std::thread::sleep(Duration::from_secs(60));
            IS_OVERDUE.store(true, Ordering::Relaxed);
        });
        let checks = &Checks::default();
        let stop = &IS_OVERDUE;
        let first = checks.enter(Company::Any, stop);
        assert!(first.was_alone());
        assert!(!checks.enter(Company::Any, stop).was_alone());
        assert!(!first.was_alone());
        std::thread::scope(|scope| {
            let solitary = scope.spawn(|| checks.enter(Company::Alone, stop));
            while checks.counts().solitary == 0 {
                assert!(!IS_OVERDUE.load(Ordering::Relaxed));
                std::thread::yield_now();
            }
            let later = scope.spawn(|| checks.enter(Company::Any, stop).was_alone());
            drop(first);
            let solitary = solitary.join().unwrap();
            std::thread::sleep(LOOK);
            assert!(solitary.was_alone());
            drop(solitary);
            assert!(later.join().unwrap());
        });
        assert!(!IS_OVERDUE.load(Ordering::Relaxed));
    }
}
