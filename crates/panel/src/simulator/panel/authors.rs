//! Authors who run `propose --wait` again and again, and do what it says, or not.

use std::time::Duration;

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::RefProposal;

use super::edits::{SHARED, conflicts};
use super::process::millis;
use super::programs::Quality;
use super::promises::check_safety;
use super::world::{AUTHORS, Fate, World};

/// How often an author acts at most.
pub(crate) const BEAT: Duration = Duration::from_secs(5);

pub(crate) struct Author {
    /// Her latest revision.
    pub change: EntryId,
    /// How long a resolution or a fix takes her. She makes no call meanwhile.
    pub needs: Duration,
    /// The pause between two of her calls.
    pub gap: Duration,
    /// Whether she merges as soon as there is a conflict.
    pub is_impatient: bool,
    /// How many more fixes her change needs to become good.
    pub fixes_needed: usize,
    pub resolutions: usize,
    quality: Quality,
    /// What she proposes at her next call. It builds on `main` as it was when she began.
    draft: Option<RefProposal>,
    next_call: i64,
}

impl Author {
    /// Proposes a change of some places, and waits for it.
    pub(crate) fn new(world: &mut World, places: &str, quality: Quality) -> Self {
        let title = format!("change {}", world.changes.len());
        let draft = world.draft(&title, &format!("{SHARED}{places}"), quality);
        Self::proposing(world, draft, quality)
    }

    pub(crate) fn proposing(world: &mut World, draft: RefProposal, quality: Quality) -> Self {
        Self {
            change: world.submit(AUTHORS[0], draft, None),
            needs: Duration::from_secs(30),
            gap: Duration::ZERO,
            is_impatient: false,
            fixes_needed: 1,
            resolutions: 0,
            quality,
            draft: None,
            next_call: 0,
        }
    }

    /// Loses her unsent work, and makes no call for a time.
    pub(crate) fn crash(&mut self, world: &World, away: Duration) {
        self.draft = None;
        self.next_call = world.machine.now + millis(away);
    }

    pub(crate) fn has_landed(&self, world: &World) -> bool {
        world.fate(self.change) == Fate::Landed
    }

    fn act(&mut self, world: &mut World) {
        let now = world.machine.now;
        if now < self.next_call || self.has_landed(world) {
            return;
        }
        if let Some(draft) = self.draft.take() {
            self.change = world.submit(AUTHORS[0], draft, Some(self.change));
        }
        let has_turn = world.poll(self.change);
        let old = world.tally().ref_change(self.change).unwrap().clone();
        if matches!(world.fate(self.change), Fate::Rejected | Fate::FailedCheck) {
            self.fixes_needed = self.fixes_needed.saturating_sub(1);
            if self.fixes_needed == 0 {
                self.quality = Quality::Good;
            }
            self.draft = Some(RefProposal {
                base: old.base,
                from: old.from,
                ..world.draft(&old.title, &old.text, self.quality)
            });
        } else if has_turn || (self.is_impatient && conflicts(world.tally(), self.change)) {
            self.resolutions += 1;
            self.draft = Some(world.draft(&old.title, &old.text, self.quality));
        }
        self.next_call = now
            + millis(if self.draft.is_some() {
                self.needs
            } else {
                self.gap
            });
    }
}

impl World {
    /// Asks for the conflict queue as the author of a change. Returns whether she has her turn.
    pub(crate) fn poll(&mut self, change: EntryId) -> bool {
        self.process.see_author(change, self.machine.now);
        self.run_for(Duration::ZERO);
        self.process.conflict_queue.holders().contains(&change)
    }

    /// Lets each author act once, and a beat pass.
    pub(crate) fn beat(&mut self, authors: &mut [Author]) {
        for author in authors {
            author.act(self);
        }
        self.run_for(BEAT);
    }

    /// Lets authors work until something holds, for six hours at most. Returns the seconds.
    pub(crate) fn work_until(
        &mut self,
        authors: &mut [Author],
        is_done: impl Fn(&Self, &[Author]) -> bool,
    ) -> i64 {
        let start = self.machine.now;
        while !is_done(self, authors) {
            let queue = &self.process.conflict_queue;
            assert!(
                self.machine.now - start < 21_600_000,
                "the queue is stuck: {queue:?}"
            );
            self.beat(authors);
        }
        check_safety(self);
        (self.machine.now - start) / 1000
    }
}
