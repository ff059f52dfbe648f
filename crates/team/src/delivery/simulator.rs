//! Runs the rules in virtual time, among agents that come and go, and with kills of the watcher.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::id::EntryId;
use proptest::prelude::RngExt as _;
use proptest::test_runner::{RngAlgorithm, TestRng};

use super::rules::{Agents, Round, Tracked};
use crate::agent_program::Conversation;
use crate::changes::agenda::feedback::AuthorTurn;
use crate::changes::workspace::deliveries::{Absence, Deliveries, DeliveryState};
use crate::{Error, Result};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Presence {
    Listening,
    Busy,
    Ended,
}

/// One task of an agent, over all its revisions.
struct Work {
    tracked: Tracked,
    starts: usize,
    /// How often its present turn was delivered.
    delivered: usize,
}

struct World {
    dice: TestRng,
    works: Vec<Work>,
    presences: BTreeMap<String, Presence>,
    /// The started agents, by their change, with the number of their work.
    running: BTreeMap<EntryId, usize>,
    returned: Vec<EntryId>,
    saved: Deliveries,
    /// The chance that the watcher is killed before or after a save.
    kills: f64,
    /// The last number that an id or a cause has got.
    serial: u64,
    most_running: usize,
}

impl World {
    /// Five changes, of which two share a conversation with another one.
    fn new(seed: u8, kills: f64) -> Self {
        let mut world = Self {
            dice: TestRng::from_seed(RngAlgorithm::ChaCha, &[seed; 32]),
            works: Vec::new(),
            presences: BTreeMap::new(),
            running: BTreeMap::new(),
            returned: Vec::new(),
            saved: Deliveries::default(),
            kills,
            serial: 0,
            most_running: 0,
        };
        for id in ["a", "b", "c", "a", "b"] {
            let tracked = Tracked {
                change: world.new_id(),
                author: "agent".parse().unwrap(),
                replaced: Vec::new(),
                conversation: Conversation::try_from(format!("codex:{id}")).unwrap(),
                git_dir: "/".into(),
                turn: None,
            };
            world.presences.insert(id.to_owned(), Presence::Ended);
            world.works.push(Work {
                tracked,
                starts: 0,
                delivered: 0,
            });
        }
        world
    }

    fn new_id(&mut self) -> EntryId {
        self.serial += 1;
        EntryId::of(&self.serial.to_be_bytes())
    }

    fn number_of(&self, change: &Tracked) -> usize {
        let mut works = self.works.iter();
        works
            .position(|work| work.tracked.change == change.change)
            .unwrap()
    }

    fn presence(&self, change: &Tracked) -> Presence {
        self.presences[&change.conversation.id]
    }

    /// Lets one thing happen outside of the watcher.
    fn go_on(&mut self) {
        let number = self.dice.random_range(0..self.works.len());
        match self.dice.random_range(0..8) {
            0 | 1 => self.reject(number),
            2 if self.presence(&self.works[number].tracked) != Presence::Ended => {
                self.revise(number, true)
            }
            3 => {
                let choices = [
                    Presence::Listening,
                    Presence::Busy,
                    Presence::Ended,
                    Presence::Ended,
                ];
                let id = self.works[number].tracked.conversation.id.clone();
                self.presences
                    .insert(id, choices[self.dice.random_range(0..choices.len())]);
            }
            4 => self.end_started_agent(),
            _ => {}
        }
    }

    fn reject(&mut self, number: usize) {
        let cause = self.new_id().to_string();
        let work = &mut self.works[number];
        work.delivered = 0;
        work.tracked.turn = Some(AuthorTurn {
            causes: BTreeSet::from([cause]),
            is_shown: false,
            is_closing: false,
        });
    }

    /// Without `names_old`, the agent proposes the same work as a new change.
    fn revise(&mut self, number: usize, names_old: bool) {
        let new = self.new_id();
        let tracked = &mut self.works[number].tracked;
        if names_old {
            tracked.replaced.push(tracked.change);
        } else {
            tracked.replaced.clear();
        }
        tracked.change = new;
        tracked.turn = None;
    }

    fn end_started_agent(&mut self) {
        let Some((change, number)) = self.running.pop_first() else {
            return;
        };
        if self.dice.random_bool(0.7) {
            let names_old = self.dice.random_bool(0.5);
            self.revise(number, names_old);
        }
        self.returned.push(change);
    }

    /// Runs one round. A kill ends the started agents, and leaves only what was saved.
    fn watch(&mut self, deliveries: &mut Deliveries, now: u64) {
        let tracked = Vec::from_iter(self.works.iter().map(|work| work.tracked.clone()));
        let returned = std::mem::take(&mut self.returned);
        let mut round = Round {
            deliveries,
            agents: self,
            now,
        };
        if round.run(&tracked, &returned).is_err() || self.dice.random_bool(self.kills) {
            self.running.clear();
            deliveries.clone_from(&self.saved);
        }
    }

    fn count_delivery(&mut self, change: &Tracked) -> usize {
        let number = self.number_of(change);
        self.works[number].delivered += 1;
        assert!(
            self.works[number].delivered <= 2,
            "a turn was delivered a third time"
        );
        number
    }

    fn may_be_killed(&mut self) -> Result<()> {
        if self.dice.random_bool(self.kills) {
            return Err(Error::internal("killed"));
        }
        Ok(())
    }
}

impl Agents for World {
    fn is_waiting(&self, _: &Tracked) -> bool {
        false
    }

    fn is_listening(&self, change: &Tracked) -> bool {
        self.presence(change) == Presence::Listening
    }

    fn has_ended(&mut self, change: &Tracked) -> bool {
        self.presence(change) == Presence::Ended
    }

    fn has_command(&self, _: &Tracked) -> bool {
        true
    }

    fn obstacle(&self, _: &Tracked) -> Result<Option<Absence>> {
        Ok(None)
    }

    fn running(&self) -> BTreeSet<EntryId> {
        self.running.keys().copied().collect()
    }

    fn tell(&mut self, change: &Tracked) -> bool {
        self.count_delivery(change);
        true
    }

    fn start(&mut self, change: &Tracked) {
        assert_eq!(self.presence(change), Presence::Ended);
        for other in self.running.values() {
            assert_ne!(self.works[*other].tracked.conversation, change.conversation);
        }
        let number = self.count_delivery(change);
        self.works[number].starts += 1;
        assert!(
            self.works[number].starts <= 3,
            "an agent was started a fourth time"
        );
        self.running.insert(change.change, number);
        self.most_running = self.most_running.max(self.running.len());
    }

    fn save(&mut self, deliveries: &Deliveries) -> Result<()> {
        self.may_be_killed()?;
        self.saved.clone_from(deliveries);
        self.may_be_killed()
    }
}

/// Plays one story, and then lets the watcher work in peace until no started agent runs.
fn play(seed: u8, kills: f64) -> (World, Deliveries) {
    let mut world = World::new(seed, kills);
    let mut deliveries = Deliveries::default();
    for now in 0..200 {
        world.go_on();
        world.watch(&mut deliveries, now);
    }
    world.kills = 0.0;
    for now in 200..240 {
        world.end_started_agent();
        world.watch(&mut deliveries, now);
    }
    (world, deliveries)
}

#[test]
fn no_kill_makes_the_watcher_exceed_a_limit() {
    let mut most_running = 0;
    let mut most_starts = 0;
    for seed in 0..200 {
        let (world, _) = play(seed, 0.1);
        most_running = most_running.max(world.most_running);
        most_starts = most_starts.max(world.works.iter().map(|work| work.starts).max().unwrap());
    }
    assert_eq!([most_running, most_starts], [2, 3]);
}

#[test]
fn each_turn_reaches_its_agent_or_a_person_unless_the_agent_is_busy() {
    for seed in 0..200 {
        let (world, deliveries) = play(seed, 0.1);
        for work in &world.works {
            let tracked = &work.tracked;
            let state = deliveries.0[&tracked.change].state;
            let is_settled = match world.presence(tracked) {
                Presence::Listening if state == DeliveryState::Told => work.delivered > 0,
                Presence::Busy => true,
                _ => matches!(state, DeliveryState::Stranded(_)),
            };
            assert!(
                tracked.turn.is_none() || is_settled,
                "seed {seed}: {state:?}"
            );
        }
    }
}

#[test]
fn without_kills_a_listening_agent_is_told_once_for_each_turn() {
    let mut world = World::new(0, 0.0);
    let mut deliveries = Deliveries::default();
    world.presences.insert("c".to_owned(), Presence::Listening);
    for turn in 0..3 {
        world.reject(2);
        for now in 0..5 {
            world.watch(&mut deliveries, 5 * turn + now);
        }
        assert_eq!([world.works[2].delivered, world.works[2].starts], [1, 0]);
    }
}
