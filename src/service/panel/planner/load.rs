//! How many jobs run at once, and which one may start beside them.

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
}

/// The number of running jobs.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Load {
    limit: usize,
    running: usize,
    early: usize,
}

impl Load {
    pub fn new(limit: usize) -> Self {
        Self {
            limit,
            running: 0,
            early: 0,
        }
    }

    /// Returns how many tests of one author may run before early ones wait, so that others get theirs.
    pub(super) fn share_of_author(&self) -> usize {
        self.limit.div_ceil(4)
    }

    pub(super) fn has_room(&self, priority: Priority) -> bool {
        let reserved = usize::from(priority != Priority::Landing && self.limit > 3);
        self.running + reserved < self.limit
            && (priority != Priority::Early || self.early < self.limit.div_ceil(2))
    }

    pub fn add(&mut self, priority: Priority) {
        self.running += 1;
        self.early += usize::from(priority == Priority::Early);
    }

    pub fn remove(&mut self, priority: Priority) {
        self.running -= 1;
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
