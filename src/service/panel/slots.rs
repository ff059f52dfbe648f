//! Limits how many jobs of all panels run at once.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// How urgent a job is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Priority {
    /// A check of an approved change. It may take the last slot.
    Landing,
    /// The first run of a reviewer on a change.
    Review,
    /// A check of unread code, a further run of a reviewer, or a run that fills a cache. These get
    /// half of the slots at most, because any member can propose a change on which they never end.
    Early,
}

/// The slots for jobs. Clones share them.
#[derive(Debug, Clone)]
pub(crate) struct Slots {
    limit: usize,
    used: Arc<AtomicUsize>,
    used_early: Arc<AtomicUsize>,
}

/// One taken slot. Dropping the value frees it.
pub(crate) struct Slot(Vec<Arc<AtomicUsize>>);

impl Slots {
    pub fn new(limit: usize) -> Self {
        Self {
            limit,
            used: Arc::default(),
            used_early: Arc::default(),
        }
    }

    /// Returns how many slots the early tests of one author may take, so that others get theirs.
    pub fn share_of_author(&self) -> usize {
        self.limit.div_ceil(4)
    }

    /// Takes a slot. Returns `None` if none is free for a job of this priority.
    pub fn take(&self, priority: Priority) -> Option<Slot> {
        let mut slot = Slot(Vec::new());
        if priority == Priority::Early {
            slot.count_in(&self.used_early, self.limit.div_ceil(2))?;
        }
        let reserved = usize::from(priority != Priority::Landing && self.limit > 3);
        slot.count_in(&self.used, self.limit - reserved)?;
        Some(slot)
    }
}

impl Slot {
    fn count_in(&mut self, counter: &Arc<AtomicUsize>, limit: usize) -> Option<()> {
        let before = counter.fetch_add(1, Ordering::SeqCst);
        self.0.push(counter.clone());
        (before < limit).then_some(())
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        for counter in &self.0 {
            counter.fetch_sub(1, Ordering::SeqCst);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unread_code_gets_half_of_the_slots_and_the_last_one_is_for_landing() {
        let slots = Slots::new(6);
        let all = |priority| Vec::from_iter(std::iter::from_fn(|| slots.take(priority)));
        let taken = [Priority::Early, Priority::Review, Priority::Landing].map(all);
        assert_eq!(taken.each_ref().map(Vec::len), [3, 2, 1]);
        drop(taken);
        assert_eq!(all(Priority::Landing).len(), 6);
    }
}
