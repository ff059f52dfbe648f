//! Plays the timers and the rule for removed commits against a forge that is away, is set back, and is
//! forgotten. The history is linear, so a number stands for a commit.

use std::time::Duration;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::removal::{BranchView, Course, ForgeMemory, ForgeTip, course};
use crate::id::Oid;
use crate::service::forge::condition::MirrorCondition;
use crate::service::forge::schedule::Schedule;

const POLL: Duration = Duration::from_secs(300);
const PUSH: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, Copy)]
enum Incident {
    Landing,
    ForgeAway,
    ForgeBack,
    Removal,
    PushByOwner,
    Restart,
    LostMemory,
}

struct Story {
    schedule: Schedule,
    memory: ForgeMemory,
    now: i64,
    landed: u32,
    maybe_pushed: u32,
    visited: Option<u32>,
    forge: u32,
    is_away: bool,
    /// The last commit that the mirror has seen on the forge, or has pushed there.
    seen: u32,
    /// Whether the last visit has left the next step to the owner.
    asks_owner: bool,
}

fn commit(number: u32) -> Oid {
    format!("{number:040x}").parse().unwrap()
}

impl Story {
    fn new() -> Self {
        Self {
            schedule: Schedule::new(POLL, PUSH, None),
            memory: ForgeMemory::Empty,
            now: 0,
            landed: 1,
            maybe_pushed: 1,
            visited: None,
            forge: 1,
            is_away: false,
            seen: 0,
            asks_owner: false,
        }
    }

    fn meet(&mut self, incident: Incident) {
        match incident {
            Incident::Landing => self.landed += 1,
            Incident::ForgeAway => self.is_away = true,
            Incident::ForgeBack => self.is_away = false,
            Incident::Removal => self.forge = self.forge.max(2) - 1,
            Incident::PushByOwner => self.forge = self.landed,
            Incident::Restart => {
                self.schedule = Schedule::new(POLL, PUSH, self.schedule.last_push);
                (self.maybe_pushed, self.visited) = (self.landed, None);
            }
            Incident::LostMemory => {
                self.memory = ForgeMemory::Lost;
                self.meet(Incident::Restart);
            }
        }
    }

    fn run_for(&mut self, seconds: u64) {
        for _ in 0..seconds {
            self.now += 1000;
            let has_news = self.visited != Some(self.landed);
            if self.schedule.until_visit(self.now, has_news).is_zero() {
                self.visit();
            }
        }
    }

    fn view(&self) -> BranchView {
        if self.is_away {
            let words = String::new();
            return BranchView::Away(MirrorCondition::Unreachable { words });
        }
        BranchView::Branch(ForgeTip {
            commit: commit(self.forge),
            is_ahead: false,
            is_behind: self.forge < self.maybe_pushed,
            has_shrunk: matches!(self.memory, ForgeMemory::Held(held) if held > commit(self.forge)),
        })
    }

    fn visit(&mut self) {
        let (chosen, memory) = course(self.memory, self.view());
        (self.memory, self.visited) = (memory, Some(self.landed));
        self.asks_owner = !self.is_away && chosen != Course::Push;
        if chosen == Course::Push {
            assert!(self.forge >= self.seen, "a removed commit came back");
            let last = self.schedule.last_push.replace(self.now);
            assert!(last.is_none_or(|it| self.now - it >= 10_000), "too soon");
            (self.forge, self.seen) = (self.landed, self.landed);
            self.memory = ForgeMemory::Held(commit(self.landed));
        }
        if self.is_away {
            self.schedule.fail(self.now);
        } else {
            self.schedule.succeed(self.now);
        }
    }
}

fn incidents() -> impl Strategy<Value = Vec<(Incident, u64)>> {
    use Incident::*;
    let kinds = vec![
        Landing,
        Landing,
        ForgeAway,
        ForgeBack,
        Removal,
        PushByOwner,
        Restart,
        LostMemory,
    ];
    let seconds = prop::sample::select(vec![0, 1, 20, 2000]);
    prop::collection::vec((prop::sample::select(kinds), seconds), 1..20)
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn the_forge_catches_up_or_the_owner_is_asked_and_nothing_removed_returns(all in incidents()) {
        let mut story = Story::new();
        for (incident, seconds) in all {
            story.meet(incident);
            story.run_for(seconds);
        }
        story.meet(Incident::ForgeBack);
        story.run_for(POLL.as_secs());
        let is_in_doubt = story.forge < story.seen || story.memory == ForgeMemory::Lost;
        prop_assert!(story.forge == story.landed || (is_in_doubt && story.asks_owner));
    }
}
