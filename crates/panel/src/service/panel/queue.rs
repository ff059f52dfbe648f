//! The one queue of events that wakes a panel.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;

use git_quorum_core::id::EntryId;
use git_quorum_team::changes::refs::conflict_queue::ConflictQueue;
use git_quorum_team::runtime::jobs::Alarm;

use super::waiters::Waiters;

/// Why a panel wakes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Wake {
    /// An author has begun to wait for a change.
    Awaited,
    /// A job has ended, or a visit to the forge.
    JobEnded,
    /// A clone has pushed to the panel's repository.
    Pushed,
    /// A clone has seen commits on the forge that did not land.
    ForgeMoved,
    /// The panel ends. After new settings, another one takes its place.
    Stop,
}

/// The end of a queue at which a panel waits.
pub(crate) struct Queue {
    receiver: Receiver<Wake>,
    pub waker: Waker,
}

/// The end of a queue that others hold.
#[derive(Clone)]
pub(crate) struct Waker {
    sender: Sender<Wake>,
    /// Stays set after [`Wake::Stop`], for work that does not wait at the queue.
    stop: Arc<AtomicBool>,
    pub waiters: Arc<Waiters>,
}

impl Queue {
    pub(crate) fn new() -> Self {
        let (sender, receiver) = channel();
        let waker = Waker {
            sender,
            stop: Arc::default(),
            waiters: Arc::default(),
        };
        Self { receiver, waker }
    }

    /// Waits for events, takes all, and returns the one that asks for most. Returns `None` after
    /// the `limit`.
    pub(crate) fn wait(&self, limit: Duration) -> Option<Wake> {
        if self.waker.stop.load(Ordering::Relaxed) {
            return Some(Wake::Stop);
        }
        let first = self.receiver.recv_timeout(limit).ok()?;
        Some(self.receiver.try_iter().fold(first, Wake::max))
    }
}

impl Waker {
    pub(crate) fn send(&self, wake: Wake) {
        if wake == Wake::Stop {
            self.stop.store(true, Ordering::Relaxed);
        }
        // A panel that has ended needs no event.
        let _ = self.sender.send(wake);
    }

    /// Records that somebody waits for a change, and wakes the panel if that is news.
    pub(crate) fn record_wait(&self, change: EntryId) {
        let is_news = self.waiters.saw(change);
        if is_news {
            self.send(Wake::Awaited);
        }
    }

    /// Records that the author of a change has got this conflict queue. The time of her turn begins
    /// with that.
    pub(crate) fn record_answer(&self, change: EntryId, conflicts: &ConflictQueue) {
        if conflicts.holders().contains(&change) {
            self.waiters.saw(change);
            self.send(Wake::Awaited);
        }
    }

    pub(crate) fn stop_flag(&self) -> &AtomicBool {
        &self.stop
    }

    /// Returns what a job calls when it has ended.
    pub(super) fn alarm(&self) -> Alarm {
        let waker = self.clone();
        Arc::new(move || waker.send(Wake::JobEnded))
    }

    /// Returns what a thread calls after it has pushed to the panel's repository.
    pub(super) fn push_alarm(&self) -> Alarm {
        let waker = self.clone();
        Arc::new(move || waker.send(Wake::Pushed))
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_team::changes::refs::conflict_queue::{QueueItem, QueuePlace};

    use super::*;

    #[test]
    fn a_poll_wakes_the_panel_only_if_its_author_is_new_or_hears_of_her_turn() {
        let queue = Queue::new();
        let change_id = EntryId::new([1; 32]);
        let behind = QueuePlace::Behind(EntryId::new([2; 32]));
        let wakes = [behind, behind, QueuePlace::Turn].map(|place| {
            let conflicts = ConflictQueue(vec![QueueItem { change_id, place }]);
            queue.waker.record_wait(change_id);
            queue.waker.record_answer(change_id, &conflicts);
            queue.wait(Duration::ZERO)
        });
        assert_eq!(wakes, [Some(Wake::Awaited), None, Some(Wake::Awaited)]);
    }

    #[test]
    fn one_wait_takes_all_events_and_a_stop_lasts() {
        let queue = Queue::new();
        for wake in [Wake::JobEnded, Wake::Pushed, Wake::JobEnded] {
            queue.waker.send(wake);
        }
        assert_eq!(queue.wait(Duration::MAX), Some(Wake::Pushed));
        assert_eq!(queue.wait(Duration::ZERO), None);
        queue.waker.send(Wake::Stop);
        assert_eq!(queue.wait(Duration::MAX), Some(Wake::Stop));
        assert_eq!(queue.wait(Duration::MAX), Some(Wake::Stop));
    }
}
