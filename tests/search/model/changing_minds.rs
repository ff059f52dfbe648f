//! Members that change their minds. Their approvals come and go while others vote. A slot must not
//! stall beside a proposal that a quorum still approves.
//!
//! Every member sees all entries at once. Honest members vote when `Draft::due` says so, in the
//! order of their names. Before each vote any member may approve or reject a proposal.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::time::Duration;

use git_quorum_core::consensus::{Draft, DueVote, Patience, Slot, Timer, parents_for};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Statement, Verdict};
use git_quorum_core::mutation::Mutation;
use testutils::lab::{approve, name, propose, review};

use crate::model::long;
use crate::model::table::{NAMES, Phase, Table, main_slot, vote};

const UNIT: Duration = Duration::from_millis(1);
const HONEST: [usize; 3] = [0, 1, 2];
const LIAR: usize = 3;
const QUORUM: usize = 3;

#[derive(Clone)]
struct Position {
    table: Table,
    slot: Slot,
    /// The two proposals, the one with the lower id first. Tools prefer it.
    rivals: [EntryId; 2],
    /// What each member said about each proposal, in order. `true` is an approval.
    said: BTreeMap<(usize, usize), Vec<bool>>,
    votes: Vec<(usize, Phase, EntryId, u32)>,
    timers: [BTreeMap<Timer, u64>; HONEST.len()],
    now: u64,
}

/// What the honest members do next.
enum Step {
    /// One of them votes or relays.
    Acted,
    /// All of them wait for a timer, which has now run out.
    Waited,
    /// None of them waits for anything.
    Quiet,
}

impl Position {
    /// Two rivals, each approved by these members.
    fn new(approvers: [&[usize]; 2]) -> Self {
        let mut table = Table::found(4);
        let ledger = table.tally.dag().ledger();
        let mut rivals = [1, 2].map(|number| {
            let parents = parents_for(&table.tally, &name(NAMES[0]));
            let entry = table.say(0, ledger, &parents, vec![propose(ledger, number)]);
            table.id(entry)
        });
        rivals.sort_unstable();
        let mut position = Self {
            table,
            slot: main_slot(ledger),
            rivals,
            said: BTreeMap::new(),
            votes: vec![],
            timers: Default::default(),
            now: 0,
        };
        for (rival, members) in approvers.into_iter().enumerate() {
            for member in members {
                position.judge(*member, rival, true);
            }
        }
        position
    }

    fn say(&mut self, member: usize, statements: Vec<Statement>) {
        let parents = parents_for(&self.table.tally, &name(NAMES[member]));
        let ledger = self.table.tally.dag().ledger();
        let entry = self.table.say(member, ledger, &parents, statements);
        assert!(self.table.counts(entry));
    }

    fn judge(&mut self, member: usize, rival: usize, approves: bool) {
        let proposal = self.rivals[rival];
        let said = if approves {
            approve(proposal)
        } else {
            review(proposal, Verdict::Reject)
        };
        self.say(member, vec![said]);
        self.said.entry((member, rival)).or_default().push(approves);
    }

    /// Whether the member's last word is an approval.
    fn approves(&self, member: usize, rival: usize) -> bool {
        let said = self.said.get(&(member, rival));
        said.is_some_and(|said| said.last() == Some(&true))
    }

    /// Whether q members approve the proposal, none of which has taken an approval back twice.
    fn is_backed(&self, rival: usize) -> bool {
        let mut backers = 0;
        for member in 0..NAMES.len() {
            let said = self.said.get(&(member, rival)).map_or(&[][..], |said| said);
            let taken_back = said.windows(2).filter(|two| **two == [true, false]);
            if said.last() == Some(&true) && taken_back.count() < 2 {
                backers += 1;
            }
        }
        backers >= QUORUM
    }

    fn is_decided(&self) -> bool {
        self.table.tally.has_decision(&self.slot)
    }

    fn round(&self) -> u32 {
        self.votes.iter().map(|vote| vote.3).max().unwrap_or(0)
    }

    /// The first honest member with a due vote casts it. Otherwise time passes.
    fn step(&mut self) -> Step {
        let ledger = self.table.tally.dag().ledger();
        let mut wait = None;
        for member in HONEST {
            let parents = parents_for(&self.table.tally, &name(NAMES[member]));
            let draft = Draft::new(&self.table.tally, &name(NAMES[member]), ledger, &parents);
            let timers = &mut self.timers[member];
            let due = loop {
                let elapsed = timers
                    .iter()
                    .map(|(timer, start)| (timer.clone(), UNIT * (self.now - start) as u32))
                    .collect();
                let due = draft.due(&Patience {
                    unit: UNIT,
                    elapsed,
                });
                if due.start.is_empty() {
                    break due;
                }
                for timer in due.start {
                    timers.insert(timer, self.now);
                }
            };
            let (phase, proposal, round) = match due.vote {
                Some(DueVote::Prevote(proposal, round)) => (Phase::Prevote, proposal, round),
                Some(DueVote::Precommit(proposal, round)) => (Phase::Precommit, proposal, round),
                None if due.relay => {
                    self.say(member, vec![]);
                    return Step::Acted;
                }
                None => {
                    let left = due.waiting.iter().map(|w| w.left.as_millis() as u64).min();
                    wait = wait.into_iter().chain(left).min();
                    continue;
                }
            };
            self.say(member, vec![vote(phase, proposal, round)]);
            self.votes.push((member, phase, proposal, round.number()));
            return Step::Acted;
        }
        match wait {
            Some(left) => {
                self.now += left;
                Step::Waited
            }
            None => Step::Quiet,
        }
    }

    /// A hash of everything that the rest of the game can depend on.
    fn key(&self, left: usize) -> u64 {
        let mut hasher = DefaultHasher::new();
        let mut votes = self.votes.clone();
        votes.sort_unstable();
        (votes, &self.said, left).hash(&mut hasher);
        for timers in &self.timers {
            for (timer, start) in timers {
                (timer.round, timer.event as u8, self.now - start).hash(&mut hasher);
            }
        }
        hasher.finish()
    }
}

/// The liar lets one member vote for the lower proposal. Then it rejects this proposal, so that the
/// others vote for the other one. When all have voted, it approves the lower one again.
///
/// Returns the round of the decision, or `None` if there is none in `rounds` rounds.
fn liar_plays(rounds: u32) -> Option<u32> {
    let mut position = Position::new([&[0, 1, LIAR], &[0, 1, 2]]);
    while !position.is_decided() && position.round() < rounds {
        let votes = position.votes.len();
        position.step();
        let new_vote = position.votes.get(votes);
        let lower = position.rivals[0];
        if new_vote.is_some_and(|vote| vote.2 == lower) && position.approves(LIAR, 0) {
            position.judge(LIAR, 0, false);
        }
        let round = position.round();
        let in_round = position.votes.iter().filter(|vote| vote.3 == round);
        let voters: BTreeSet<_> = in_round.map(|vote| vote.0).collect();
        if voters.len() == HONEST.len() && !position.approves(LIAR, 0) {
            position.judge(LIAR, 0, true);
        }
    }
    position.is_decided().then(|| position.round())
}

#[test]
fn a_member_that_changes_its_mind_for_ever_stalls_a_slot_only_without_the_rule() {
    let round = liar_plays(8);
    println!("decided in round {round:?}");
    assert!(round.is_some_and(|round| round <= 4), "{round:?}");
    let _active = Mutation::SecondTakingBack.activate();
    assert_eq!(liar_plays(8), None);
}

/// Searches all games in which members change their minds `changes` times. Returns the number of
/// positions in which everything is quiet.
fn search(position: Position, changes: usize, seen: &mut HashSet<u64>) -> usize {
    if position.is_decided() || !seen.insert(position.key(changes)) {
        return 0;
    }
    let mut quiet = 0;
    if changes > 0 {
        for member in 0..=LIAR {
            for rival in 0..2 {
                let mut next = position.clone();
                next.judge(member, rival, !position.approves(member, rival));
                quiet += search(next, changes - 1, seen);
            }
        }
    }
    let mut next = position;
    if !matches!(next.step(), Step::Quiet) {
        assert!(next.round() < 8, "no decision after {:?}", next.votes);
        return quiet + search(next, changes, seen);
    }
    for rival in 0..2 {
        let (said, votes) = (&next.said, &next.votes);
        assert!(
            !next.is_backed(rival),
            "{rival} is stuck: {said:?} {votes:?}"
        );
    }
    quiet + 1
}

#[test]
fn no_slot_is_stuck_beside_a_proposal_that_a_quorum_still_approves() {
    let changes = if long() { 3 } else { 2 };
    let mut quiet = 0;
    for approvers in [[&[0, 1, 2][..], &[0, 1, LIAR]], [&[0, 1, LIAR], &[1, 2]]] {
        let mut seen = HashSet::new();
        quiet += search(Position::new(approvers), changes, &mut seen);
        println!("{} positions, {quiet} quiet ones", seen.len());
    }
    assert!(quiet > 0);
}
