//! The team, its ledger and its clock.

use std::collections::BTreeMap;
use std::time::Duration;

use git_quorum_core::charter::{Member, MemberKind, Policy, Version, Workflow};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use git_quorum_team::Timers;
use git_quorum_team::changes::landing::renew::vote_and_renew;
use git_quorum_team::charter::file::{RulesInput, assemble_in};
use git_quorum_team::charter::first_check::with_tests;
use git_quorum_team::runtime::tick::Ticker;

use super::faulty::{Misbehaviour, removal};
use super::member::{Machine, Watcher, review_next};
use super::work::{TIME_LIMIT, Work, is_decided};
use crate::simulator::panel::{Dice, EPOCH, Ledger, MAIN, Power, SimWriter, member};

const NAMES: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// The number of the member that can be faulty. Lower numbers are honest.
pub(crate) const DAVE: usize = 3;

/// The time in which each member acts once, in milliseconds.
const STEP: i64 = 10_000;

pub(crate) struct Seat {
    member: Member,
    pub machine: Machine,
    /// Whether its tool has only the duties of version 0.7.0.
    pub is_released: bool,
    timers: Timers,
    /// How much junk it has reviewed since its last approval.
    junk_in_a_row: usize,
}

pub(crate) struct World {
    ledger: Ledger,
    pub seats: Vec<Seat>,
    pub now: i64,
    pub dice: Dice,
    pub misbehaviour: Misbehaviour,
    /// The most reviews of junk that a member did while another change waited for it.
    pub most_junk_in_a_row: usize,
}

impl World {
    /// Returns an honest team of four voters whose tests have never run.
    pub(crate) fn new(version: Version, seed: u64) -> Self {
        let members = NAMES.map(|it| member(it, MemberKind::Agent, true, false));
        Self::of(members.into(), version, Policy::default(), seed)
    }

    /// The same for any members. Only the voters run watchers.
    pub(crate) fn of(members: Vec<Member>, version: Version, policy: Policy, seed: u64) -> Self {
        let parts = (members.clone(), vec![MAIN.parse().unwrap()], Vec::new());
        let rules = (RulesInput::default(), Workflow::default(), policy);
        let plain = assemble_in(version, parts, rules).unwrap();
        let charter = with_tests(&plain, "make test", Vec::new()).unwrap();
        let ledger = Ledger::new(&members[0].name, charter);
        let seats = members.into_iter().map(|member| Seat {
            member,
            machine: Machine::default(),
            is_released: false,
            timers: Timers::new(None, BTreeMap::new()),
            junk_in_a_row: 0,
        });
        Self {
            ledger,
            seats: seats.collect(),
            // Other times give other ids, and so another order of turns.
            now: EPOCH + seed as i64 * 1000,
            dice: Dice::new(seed),
            misbehaviour: Misbehaviour::None,
            most_junk_in_a_row: 0,
        }
    }

    pub(crate) fn tally(&self) -> &Tally {
        &self.ledger.tally
    }

    pub(crate) fn act<T>(
        &mut self,
        number: usize,
        act: impl FnOnce(&mut SimWriter, &mut Seat) -> T,
    ) -> T {
        let seat = &mut self.seats[number];
        let timers = seat.timers.clone();
        let mut writer = self
            .ledger
            .writer(&seat.member.name, self.now, timers, Power::default());
        let result = act(&mut writer, seat);
        let (desk, timers) = writer.into_parts();
        self.ledger = desk.ledger;
        seat.timers = timers;
        result
    }

    pub(crate) fn propose(&mut self, author: usize, work: Work) -> EntryId {
        self.act(author, |writer, _| work.propose(writer))
    }

    /// Lets the members act once each, beginning with a random one.
    pub(crate) fn step(&mut self) {
        let count = self.seats.len();
        let first = self.dice.below(count as u64) as usize;
        for number in (first..first + count).map(|it| it % count) {
            self.now += STEP / count as i64;
            let name = &self.seats[number].member.name;
            match self.misbehaviour {
                _ if self.ledger.charter().member(name).is_none() => {}
                _ if number != DAVE => self.work(number),
                Misbehaviour::None => self.work(number),
                Misbehaviour::Silent => {}
                misbehaviour => self.act(DAVE, |writer, _| {
                    misbehaviour.go_on(writer);
                    vote_and_renew(writer).unwrap();
                }),
            }
        }
    }

    fn work(&mut self, number: usize) {
        let now = self.now;
        self.act(number, |writer, seat| {
            seat.junk_in_a_row = match review_next(writer) {
                Some(Verdict::Reject) => seat.junk_in_a_row + 1,
                _ => 0,
            };
            if !seat.member.vote {
                return;
            }
            let machine = &mut seat.machine;
            let mut watcher = Watcher {
                writer,
                machine,
                now,
            };
            if seat.is_released {
                watcher.tick_as_released().unwrap();
            } else {
                let tick = Ticker::new(Duration::MAX).tick(&mut watcher, now).unwrap();
                assert!(tick.failure.is_none(), "{tick:?}");
            }
        });
        self.most_junk_in_a_row = self
            .most_junk_in_a_row
            .max(self.seats[number].junk_in_a_row);
    }

    /// Runs until these proposals are decided.
    pub(crate) fn decide(&mut self, ids: &[EntryId]) {
        let end = self.now + 2 * TIME_LIMIT;
        while !ids.iter().all(|id| is_decided(self.tally(), *id)) {
            assert!(
                self.now < end,
                "the team is stuck beside {:?}, after:\n{}",
                self.misbehaviour,
                self.last_entries()
            );
            self.step();
        }
    }

    /// Returns the times and the subjects of the last entries.
    fn last_entries(&self) -> String {
        let entries = self
            .tally()
            .dag()
            .entries()
            .skip(1)
            .zip(&self.ledger.entries);
        let mut lines = Vec::new();
        for ((_, entry), raw) in entries.skip(self.ledger.len().saturating_sub(80)) {
            let text = String::from_utf8_lossy(raw);
            let subject = text.lines().find(|it| it.starts_with("quorum ")).unwrap();
            lines.push(format!("{} {} {subject}", entry.time, entry.id.short()));
        }
        lines.join("\n")
    }

    pub(crate) fn remove_dave(&mut self) {
        let id = self.act(0, |writer, _| {
            let proposal = removal(writer, NAMES[DAVE], "Remove dave");
            writer.append(vec![proposal], None).unwrap().unwrap()
        });
        self.decide(&[id]);
    }

    pub(crate) fn honest_entries(&self) -> usize {
        let entries = self.tally().dag().entries();
        entries
            .filter(|(_, it)| it.member.as_str() != NAMES[DAVE])
            .count()
    }

    pub(crate) fn honest_runs(&self) -> usize {
        self.seats[..DAVE].iter().map(|it| it.machine.runs).sum()
    }
}
