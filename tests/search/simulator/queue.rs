//! Bounds the wait of every change in a queue whose batches fail, while new changes keep coming.
//!
//! Each member runs the production tick at the times that the tick asks for. Reviews and tests take
//! virtual time. `SIMULATOR_QUEUES=100` runs more seeds.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use git_quorum_core::consensus::{Slot, State, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, Withdraw};
use git_quorum_team::runtime::events::Event;
use git_quorum_team::runtime::tick::{Node, Ticker};
use git_quorum_team::{Error, Workspace as _};
use testutils::lab;
use testutils::needs::has_time;
use testutils::rng::{Rng, cases};

use crate::simulator::member::{Desk, SeatWriter, Shown, propose};
use crate::simulator::plan::Plan;
use crate::simulator::reporting::report;
use crate::simulator::timeline::World;

/// How long the tests take, in milliseconds. A failure takes twice as long: they also run on `main`.
const RUN: u64 = 20_000;
const REVIEW: u64 = 20_000;
const ROUND_TIMEOUT: u64 = 10_000;
const INTERVAL: Duration = Duration::from_secs(10);

/// What arrives at a team.
#[derive(Debug, Clone, Copy)]
struct Load {
    members: usize,
    changes: u8,
    /// The mean time between two changes.
    gap: u64,
    /// One in so many changes is broken.
    broken_one_in: u8,
    /// The percentage of runs that fail at random.
    flaky: usize,
}

/// What became of a change.
#[derive(Debug)]
struct Change {
    is_broken: bool,
    proposed: u64,
    /// When it landed, or when its author gave it up because a check cannot pass.
    ended: Option<u64>,
}

/// A run of the tests.
struct Job {
    proposal: EntryId,
    ends: u64,
    passes: bool,
}

/// What a member keeps between ticks.
struct Machine {
    ticker: Ticker,
    wakes: u64,
    job: Option<Job>,
    /// The changes that it will propose: when, and their numbers.
    to_propose: Vec<(u64, u8)>,
    /// When it began to wait for each check.
    waits: BTreeMap<EntryId, u64>,
}

struct Seat<'a> {
    writer: SeatWriter<'a>,
    now: u64,
    load: Load,
    rng: &'a mut Rng,
    changes: &'a mut BTreeMap<EntryId, Change>,
    job: &'a mut Option<Job>,
    to_propose: &'a mut Vec<(u64, u8)>,
    waits: &'a mut BTreeMap<EntryId, u64>,
}

impl Seat<'_> {
    /// What the person or agent at this machine does: it proposes, approves, and gives up.
    fn act(&mut self) -> Result<(), Error> {
        while let Some((_, number)) = self.to_propose.pop_if(|(at, _)| *at <= self.now) {
            let proposal = Vec::from_iter(propose(self.tally(), 0, number + 1));
            let change = Change {
                is_broken: number % self.load.broken_one_in == 3,
                proposed: self.now,
                ended: None,
            };
            self.changes
                .insert(self.writer.append(proposal, None)?.unwrap(), change);
        }
        let (tally, me) = (self.writer.workspace().tally(), self.writer.member());
        let mut said = Vec::new();
        for (id, change) in self.changes.iter_mut().filter(|(_, it)| it.ended.is_none()) {
            let Some(proposal) = tally.proposal(*id) else {
                continue;
            };
            if tally.is_decided(tally.current_version(*id)) {
                assert!(!change.is_broken, "a broken change has landed");
                change.ended = Some(self.now);
            } else if proposal.proposer == *me && tally.version_that_cannot_pass(*id).is_some() {
                change.ended = Some(self.now);
                said.push(Statement::Withdraw(Withdraw { proposal: *id }));
            } else if self.now >= change.proposed + REVIEW && tally.opinion(me, *id).is_none() {
                said.push(lab::approve(*id));
            }
        }
        if !said.is_empty() {
            self.writer.append(said, None)?;
        }
        Ok(())
    }
}

impl<'a> Node for Seat<'a> {
    type Workspace = Desk<'a>;
    type Remote = Shown;

    fn sync(&mut self, _: bool) -> Result<bool, Error> {
        self.writer.refresh()?;
        self.act()?;
        Ok(true)
    }

    fn writer(&mut self) -> Option<&mut SeatWriter<'a>> {
        Some(&mut self.writer)
    }

    fn tally(&self) -> &Tally {
        self.writer.workspace().tally()
    }

    fn collect_jobs(&mut self) -> Result<Vec<Event>, Error> {
        let tally = self.writer.workspace().tally();
        self.job
            .take_if(|job| tally.state(job.proposal) != Some(State::Open));
        if let Some(job) = self.job.take_if(|job| job.ends <= self.now) {
            self.writer
                .append(vec![report(job.proposal, job.passes)], None)?;
        }
        Ok(Vec::new())
    }

    fn start_jobs(&mut self, awaited: &BTreeSet<Slot>) -> Result<Vec<Event>, Error> {
        let tally = self.writer.workspace().tally();
        for slot in tally.next_ref_slots() {
            if self.job.is_some() || awaited.contains(&slot) || self.writer.is_under_vote(&slot) {
                continue;
            }
            let mut candidates = tally.order_of_checks(&slot);
            candidates.retain(|report| report.has_quorum());
            let next = tally.next_check(&candidates, self.writer.member(), |id, _| {
                let waited = self.now - *self.waits.entry(id).or_insert(self.now);
                Some((waited / (6 * ROUND_TIMEOUT + 2 * RUN)) as usize)
            });
            if let Some((proposal, _)) = next {
                let first = tally.first_version(proposal);
                let tested = tally.parts(proposal).iter().chain([&first]);
                let is_broken = tested
                    .filter_map(|id| self.changes.get(id))
                    .any(|it| it.is_broken);
                let passes = !is_broken && !self.rng.chance(self.load.flaky);
                let ends = self.now + if passes { RUN } else { 2 * RUN };
                *self.job = Some(Job {
                    proposal,
                    ends,
                    passes,
                });
            }
        }
        Ok(Vec::new())
    }
}

/// Plays a load. Returns the ledger and the changes.
fn play(load: Load, seed: u64) -> (Tally, Vec<Change>) {
    let mut world = World::new(Plan {
        carries: true,
        checked: true,
        checks_batches: true,
        unit: ROUND_TIMEOUT,
        ..Plan::calm(load.members, seed)
    });
    let mut rng = Rng::new(seed);
    let mut machines: Vec<_> = (0..load.members)
        .map(|_| Machine {
            ticker: Ticker::new(INTERVAL),
            wakes: 0,
            job: None,
            to_propose: Vec::new(),
            waits: BTreeMap::new(),
        })
        .collect();
    let mut last_arrival = 0;
    for number in 0..load.changes {
        last_arrival += rng.below(2 * load.gap as usize + 1) as u64;
        machines[rng.below(load.members)]
            .to_propose
            .insert(0, (last_arrival, number));
    }
    let mut changes: BTreeMap<EntryId, Change> = BTreeMap::new();
    while changes.len() < load.changes.into() || changes.values().any(|it| it.ended.is_none()) {
        let numbered = machines.iter_mut().enumerate();
        let (seat, machine) = numbered.min_by_key(|(_, it)| it.wakes).unwrap();
        let now = machine.wakes;
        assert!(
            now < last_arrival + 100 * RUN,
            "seed {seed} is stuck: {changes:#?}"
        );
        world.now = now;
        let mut node = Seat {
            writer: world.connected_writer(seat),
            now,
            load,
            rng: &mut rng,
            changes: &mut changes,
            job: &mut machine.job,
            to_propose: &mut machine.to_propose,
            waits: &mut machine.waits,
        };
        let pause = machine.ticker.tick(&mut node, now as i64).unwrap().pause;
        // Shorter pauses would only make the test slower.
        machine.wakes = now + (pause.as_millis() as u64).max(RUN / 8);
    }
    (world.archive.union, changes.into_values().collect())
}

impl Change {
    /// The wait, in runs of the tests.
    fn wait(&self) -> u64 {
        (self.ended.unwrap() - self.proposed).div_ceil(RUN)
    }

    /// How many changes came after this one had its reviews, and ended before it.
    fn overtaken_by(&self, all: &[Change]) -> usize {
        let later = all.iter().filter(|it| it.proposed > self.proposed + REVIEW);
        later.filter(|it| it.ended < self.ended).count()
    }
}

fn seeds() -> std::ops::Range<u64> {
    0..cases("SIMULATOR_QUEUES", if has_time() { 2 } else { 1 })
}

#[test]
#[ignore = "takes long"]
fn no_change_starves_while_new_ones_keep_coming() {
    for seed in seeds() {
        for (members, flaky, longest) in [(4, 0, 35), (4, 20, 60), (7, 0, 35)] {
            let load = Load {
                members,
                changes: 40,
                gap: RUN,
                broken_one_in: 10,
                flaky,
            };
            let (_, changes) = play(load, seed);
            let wait = changes.iter().map(Change::wait).max().unwrap();
            let overtaken = changes
                .iter()
                .map(|it| it.overtaken_by(&changes))
                .max()
                .unwrap();
            let found = format!("seed {seed}, {load:?}: {wait} runs, overtaken by {overtaken}");
            println!("{found}");
            // The stream lasts for forty runs, and is more than the team can test in that time.
            // Newer changes overtake one if they share a batch with an even older one.
            assert!(wait <= longest && overtaken <= 12, "{found}");
        }
    }
}

#[test]
fn halving_finds_one_culprit_among_thirty_changes_in_few_runs() {
    // With seed 0 the culprit happens to be tested alone at once.
    for seed in seeds().map(|seed| seed + 1) {
        let load = Load {
            members: 4,
            changes: 30,
            gap: 0,
            broken_one_in: 100,
            flaky: 0,
        };
        let (tally, _) = play(load, seed);
        let tested = tally
            .proposals()
            .filter(|it| !tally.check_results(it.id).is_empty());
        let count = tested.count();
        // One by one, it would take up to thirty.
        assert!(
            (4..=12).contains(&count),
            "seed {seed}: {count} proposals were tested"
        );
    }
}
