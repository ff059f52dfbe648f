//! Measures how long a panel has waited for other machines (`ledger-spec/machines.md`, section 3).
//!
//! The reconciler remembers nothing. So each plan lists what it waits for, and this adds the time
//! up.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_repository::backoff::time_between;

/// After how long a wait is forgotten that no plan has listed.
const MEMORY: Duration = Duration::from_secs(24 * 3600);

/// The most time that counts between two plans. After more, the machine has slept or was stalled.
const LONGEST_STEP: Duration = Duration::from_secs(30);

/// Something that a panel waits for. None names a proposal, because a liar could make a new one.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Awaited {
    /// Any entry of a machine, after these.
    SignOfLife {
        machine: MemberName,
        after: Vec<EntryId>,
    },
    Verdicts(Version),
    /// The answer of this objector to a maintainers' command.
    Objector(Version, MemberName),
    /// One more tip or vote for a head, or for a value of the branch, after those of so many
    /// voters.
    Tips {
        commit: Oid,
        done: usize,
    },
    /// The receipts, or a newer value, for a branch that looks broken at this value.
    Record(Oid),
    /// Whatever the speaker must do for a head to keep its office.
    Speaker {
        head: Oid,
        term: u32,
    },
    /// Whatever another machine would in the end do in the speaker's place.
    Act {
        head: Oid,
        term: u32,
    },
}

/// What equal proposals have in common, whoever has made them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Version {
    /// `None` for a local change.
    pub request: Option<u64>,
    pub change: Option<Digest>,
}

#[derive(Default)]
pub(crate) struct Waits {
    spent: BTreeMap<Awaited, Spent>,
    /// Those that the last plan has listed.
    running: BTreeSet<Awaited>,
}

#[derive(Default)]
struct Spent {
    time: Duration,
    /// Up to when it is counted, in milliseconds since 1970.
    until: i64,
}

impl Waits {
    /// Counts the time since the last plan.
    pub(crate) fn advance(&mut self, now: i64) {
        for (awaited, spent) in &mut self.spent {
            if self.running.contains(awaited) {
                spent.time += time_between(spent.until, now).min(LONGEST_STEP);
                spent.until = now;
            }
        }
    }

    /// Lets these waits run from now on, and pauses all others. Returns whether one of them is new.
    pub(crate) fn run(&mut self, running: BTreeSet<Awaited>, now: i64) -> bool {
        let has_new = running.iter().any(|it| !self.spent.contains_key(it));
        for awaited in &running {
            self.spent.entry(awaited.clone()).or_default().until = now;
        }
        self.spent
            .retain(|_, it| time_between(it.until, now) < MEMORY);
        self.running = running;
        has_new
    }

    pub(crate) fn spent_on(&self, awaited: &Awaited) -> Duration {
        self.spent.get(awaited).map_or(Duration::ZERO, |it| it.time)
    }

    pub(crate) fn is_running(&self, awaited: &Awaited) -> bool {
        self.running.contains(awaited)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_adds_up_without_pauses_and_without_the_sleep_of_the_machine() {
        let awaited = Awaited::Verdicts(Version {
            request: None,
            change: None,
        });
        let mut waits = Waits::default();
        assert!(waits.run([awaited.clone()].into(), 0));
        waits.advance(5_000);
        waits.run(BTreeSet::new(), 5_000);
        waits.advance(20_000);
        assert!(!waits.run([awaited.clone()].into(), 20_000));
        waits.advance(22_000);
        assert_eq!(waits.spent_on(&awaited).as_secs(), 7);
        waits.advance(3_600_000);
        assert_eq!(waits.spent_on(&awaited).as_secs(), 37);
    }
}
