//! How many jobs run at once, and which one may start beside them.

use std::num::NonZeroU16;

/// How urgent a job is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Priority {
    /// A check of an approved change. Only such a job may be the last one that fits.
    Landing,
    /// The first run of a reviewer on a change.
    Review,
    /// A check of unread code, a further run of a reviewer, or a run that fills a cache. At most half
    /// of the jobs are of this kind, because any member can propose a change on which they never end.
    Early,
    /// Any review of a panel that sets `parallel_reviews`. It takes no room from other jobs.
    OwnReview,
}

/// The number of running jobs.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Load {
    limit: usize,
    running: usize,
    early: usize,
    /// How many more reviews the planning panel may start. `None` if it has no limit of its own.
    own_reviews: Option<usize>,
}

impl Load {
    pub(crate) fn new(limit: usize) -> Self {
        Self {
            limit,
            running: 0,
            early: 0,
            own_reviews: None,
        }
    }

    /// Returns the load as a panel sees it that has this limit, and so many `running` reviews.
    pub(crate) fn with_own_reviews(self, limit: Option<NonZeroU16>, running: usize) -> Self {
        let own_reviews = limit.map(|it| usize::from(it.get()).saturating_sub(running));
        Self {
            own_reviews,
            ..self
        }
    }

    /// Returns the priority under which a review counts.
    pub(super) fn of_review(&self, usual: Priority) -> Priority {
        match self.own_reviews {
            Some(_) => Priority::OwnReview,
            None => usual,
        }
    }

    /// Returns how many tests of one author may run before early ones wait, so that others get theirs.
    pub(super) fn share_of_author(&self) -> usize {
        self.limit.div_ceil(4)
    }

    pub(super) fn has_room(&self, priority: Priority) -> bool {
        if priority == Priority::OwnReview {
            return self.own_reviews != Some(0);
        }
        let reserved = usize::from(priority != Priority::Landing && self.limit > 3);
        self.running + reserved < self.limit
            && (priority != Priority::Early || self.early < self.limit.div_ceil(2))
    }

    pub(crate) fn add(&mut self, priority: Priority) {
        if priority == Priority::OwnReview {
            self.own_reviews = self.own_reviews.map(|left| left.saturating_sub(1));
            return;
        }
        self.running += 1;
        self.early += usize::from(priority == Priority::Early);
    }

    pub(crate) fn remove(&mut self, priority: Priority) {
        self.running -= usize::from(priority != Priority::OwnReview);
        self.early -= usize::from(priority == Priority::Early);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fill(load: &mut Load, priority: Priority) -> usize {
        let before = load.running;
        while load.has_room(priority) {
            load.add(priority);
        }
        load.running - before
    }

    #[test]
    fn a_panels_own_limit_on_reviews_replaces_the_shared_one_and_leaves_the_tests_their_room() {
        let mut load = Load::new(4).with_own_reviews(NonZeroU16::new(10), 3);
        let priority = load.of_review(Priority::Review);
        for _ in 3..10 {
            assert!(load.has_room(priority));
            load.add(priority);
        }
        assert!(!load.has_room(priority));
        assert_eq!(fill(&mut load, Priority::Landing), 4);
    }

    #[test]
    fn unread_code_gets_half_of_the_jobs_and_the_last_one_is_for_landing() {
        let mut load = Load::new(6);
        let priorities = [Priority::Early, Priority::Review, Priority::Landing];
        assert_eq!(priorities.map(|it| fill(&mut load, it)), [3, 2, 1]);
        load.remove(Priority::Early);
        load.remove(Priority::Landing);
        assert_eq!(fill(&mut load, Priority::Early), 1);
        assert_eq!(fill(&mut Load::new(3), Priority::Review), 3);
    }
}
