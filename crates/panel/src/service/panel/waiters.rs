//! The commands that wait for a panel's news (ADR 0035). The server's threads hold their requests,
//! and the panel's thread says when each has a reason to fetch.
//!
//! The server holds a request for 55 seconds at most. It holds up to 128 requests, half of its
//! connections, and answers further ones at once.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use git_quorum_core::id::EntryId;
use git_quorum_team::Session;
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::proposal::ProposalView;

/// How long a change is remembered after the last request about it.
const REMEMBERED: Duration = Duration::from_secs(600);

/// After this time without a request, the next one is news for the panel.
const AWAY: Duration = Duration::from_secs(60);

/// How often a held request checks that its client is still there.
const RECHECK: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(crate) struct Waiters {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    /// A hash of the ledger's refs and of who waits for whom. It means the same after a restart.
    ledger: u64,
    changes: BTreeMap<EntryId, Awaited>,
}

struct Awaited {
    last_seen: Instant,
    /// Whether every entry is a reason to fetch.
    concerns_author: bool,
    announcements: u64,
}

impl State {
    fn stamp(&self, change: Option<EntryId>) -> String {
        let (ledger, announcements) = match change.and_then(|id| self.changes.get(&id)) {
            Some(it) if it.concerns_author => (self.ledger, it.announcements),
            Some(it) => (0, it.announcements),
            None => (self.ledger, 0),
        };
        format!("{ledger:x}-{announcements}")
    }
}

impl Waiters {
    /// Records a request about a change. Returns whether the panel must wake, because nobody has
    /// asked about it lately.
    pub(crate) fn saw(&self, change: EntryId) -> bool {
        let mut state = self.lock();
        if let Some(known) = state.changes.get_mut(&change) {
            return std::mem::replace(&mut known.last_seen, Instant::now()).elapsed() >= AWAY;
        }
        let new = Awaited {
            last_seen: Instant::now(),
            concerns_author: false,
            announcements: 0,
        };
        state.changes.insert(change, new);
        true
    }

    /// Returns how long ago somebody waited for each change. That is at most a second during a wait.
    pub(crate) fn last_seen(&self) -> BTreeMap<EntryId, Duration> {
        self.lock()
            .changes
            .iter()
            .map(|(id, it)| (*id, it.last_seen.elapsed()))
            .collect()
    }

    /// Makes the waiters of a change fetch, although its status may be the same.
    pub(crate) fn announce(&self, change: EntryId) {
        if let Some(awaited) = self.lock().changes.get_mut(&change) {
            awaited.announcements += 1;
        }
        self.changed.notify_all();
    }

    /// Blocks while the stamp is the one `seen` and `may_hold` allows it. Returns the present stamp.
    pub(crate) fn wait(
        &self,
        change: Option<EntryId>,
        seen: &str,
        may_hold: impl Fn() -> bool,
    ) -> String {
        let mut state = self.lock();
        while state.stamp(change) == seen && may_hold() {
            if let Some(awaited) = change.and_then(|id| state.changes.get_mut(&id)) {
                awaited.last_seen = Instant::now();
            }
            (state, _) = self
                .changed
                .wait_timeout(state, RECHECK)
                .unwrap_or_else(PoisonError::into_inner);
        }
        state.stamp(change)
    }

    /// Wakes those whom the panel's ledger concerns. The authors of the changes that are `waiting`
    /// for another one can do nothing yet.
    pub(super) fn publish(
        &self,
        session: &Session,
        open: &BTreeMap<EntryId, ProposalView>,
        waiting: &BTreeMap<EntryId, EntryId>,
    ) {
        let ledger =
            BuildHasherDefault::<DefaultHasher>::new().hash_one((&session.loaded.tips, waiting));
        self.update(ledger, |id| match open.get(&id) {
            _ if waiting.contains_key(&id) => false,
            Some(view) => !is_on_its_way(view),
            // The request can arrive before the panel has fetched the proposal.
            None => session.loaded.tally.proposal(id).is_some(),
        });
    }

    fn update(&self, ledger: u64, concerns_author: impl Fn(EntryId) -> bool) {
        let mut state = self.lock();
        state.ledger = ledger;
        state
            .changes
            .retain(|_, it| it.last_seen.elapsed() < REMEMBERED);
        for (id, awaited) in &mut state.changes {
            awaited.concerns_author = concerns_author(*id);
        }
        self.changed.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns whether a change goes on without its author. In doubt it does not, which costs her a fetch.
fn is_on_its_way(view: &ProposalView) -> bool {
    let status = &view.status;
    let waits_for_panel = matches!(
        status.blocker(),
        Some(
            Blocker::Reviews
                | Blocker::Checks
                | Blocker::Votes
                | Blocker::Queue
                | Blocker::Batch
                | Blocker::Request
                | Blocker::Merge
        )
    );
    waits_for_panel
        && view.is_under_way()
        && status.standing.needs_person().is_none()
        && status.no_result.is_none()
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;

    use git_quorum_team::runtime::subscription::FIRST_STAMP;

    use super::*;

    const OWN: EntryId = EntryId::new([1; 32]);
    const OTHER: EntryId = EntryId::new([2; 32]);

    #[test]
    fn the_stamp_of_a_change_moves_only_with_news_for_its_author() {
        let waiters = Waiters::default();
        let stamp = |change| waiters.wait(change, "", || false);
        assert_eq!(
            [OWN, OTHER, OWN].map(|id| waiters.saw(id)),
            [true, true, false]
        );
        waiters.update(7, |id| id == OTHER);
        assert_eq!(
            [Some(OWN), Some(OTHER), None].map(stamp),
            [FIRST_STAMP, "7-0", "7-0"]
        );
        waiters.announce(OWN);
        assert_ne!(stamp(Some(OWN)), FIRST_STAMP);
        assert_eq!(
            Vec::from_iter(waiters.last_seen().into_keys()),
            [OWN, OTHER]
        );
    }

    #[test]
    fn a_request_is_held_through_the_news_of_others_until_its_own() {
        let waiters = Waiters::default();
        waiters.saw(OWN);
        let (holds, is_held) = channel();
        std::thread::scope(|scope| {
            let request =
                scope.spawn(|| waiters.wait(Some(OWN), FIRST_STAMP, || holds.send(()).is_ok()));
            for (ledger, concerned) in [(1, OTHER), (2, OWN)] {
                is_held.recv().unwrap();
                waiters.update(ledger, |id| id == concerned);
            }
            assert_eq!(request.join().unwrap(), "2-0");
        });
    }
}
