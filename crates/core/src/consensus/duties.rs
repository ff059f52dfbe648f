//! The duties of a member's tool: which vote is due next, and what the tool waits for
//! (`ledger-spec/duties.md`). Elapsed time is an input. The caller keeps the clock.

use std::collections::BTreeSet;
use std::time::Duration;

use super::draft::Draft;
use super::hand_over::Inheritance;
use super::known_votes::KnownVotes;
use super::round_timeout::{Patience, Timer, TimerEvent};
use super::slot::Slot;
use crate::charter::{MemberName, Threshold};
use crate::id::EntryId;
use crate::ledger::{EntryIndex, Place, Prevote, Round};
use crate::mutation::Mutation;

/// A vote that is due now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DueVote {
    /// A prevote for the proposal in the round.
    Prevote(EntryId, Round),
    /// A precommit of the proposal in the round.
    Precommit(EntryId, Round),
}

/// What a member waits for before it votes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Waiting {
    /// The slot.
    pub slot: Slot,
    /// The round.
    pub round: Round,
    /// The round leader whose prevote the member waits for. `None` if it waits for something else.
    pub guide: Option<MemberName>,
    /// How much longer the member waits.
    pub left: Duration,
}

/// What a member must do next.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Due {
    /// The next vote, if one is due now.
    pub vote: Option<DueVote>,
    /// The timers to start at the moment of the call.
    pub start: Vec<Timer>,
    /// What the member waits for, in slots without a vote that is due.
    pub waiting: Vec<Waiting>,
    /// Whether an entry is due even if it has no statements. The entry relays a decision, votes
    /// that let the member go on, or a rejection (rule 5e).
    pub relay: bool,
}

impl Draft {
    /// Returns the next vote that is due, the timers to start, and what the member waits for.
    pub fn due(&self, patience: &Patience) -> Due {
        let mut due = Due {
            relay: self.owes_decision() && !Mutation::RelayingDecisions.is_active(),
            ..Due::default()
        };
        let Some(node) = self.tally.dag.charter(self.charter) else {
            return due;
        };
        if !node.charter.votes(&self.member) {
            return due;
        }
        let voters: Vec<_> = node.charter.voters().map(|m| m.name.clone()).collect();
        for slot in self.open_slots() {
            let duties = SlotDuties {
                draft: self,
                votes: KnownVotes::of(self, &slot),
                slot,
                threshold: node.charter.threshold(),
                voters: &voters,
                patience,
            };
            due.vote = duties.next_vote(&mut due);
            due.relay |= self.owes_rejection(&duties.slot);
            if due.vote.is_some() {
                break;
            }
        }
        due
    }

    /// Returns the slots that are next in their chains and have proposals, and the slots of the
    /// forge proposals that are not doubtful.
    ///
    /// The slot of the charter comes last, because a precommit of a charter change ends the
    /// member's other votes under that charter (rule 6). A frozen member votes only in the slot of
    /// the charter.
    fn open_slots(&self) -> Vec<Slot> {
        let tally = &self.tally;
        let is_frozen = tally.is_frozen(&self.member, self.charter, self.place());
        let mut open = Vec::new();
        for subject in tally.subjects() {
            let Some(slot) = tally.next_slot(subject) else {
                continue;
            };
            let may_vote = !is_frozen || subject.is_charter();
            if may_vote && !tally.has_decision(&slot) && tally.rival_count(&slot) > 0 {
                open.push(slot);
            }
        }
        for proposal in tally.unfinished() {
            let is_wanted = self.live.contains(&proposal.id) || tally.is_past_doubt(proposal);
            if is_wanted && !is_frozen && !tally.is_decided(proposal.id) {
                open.push(proposal.slot.clone());
            }
        }
        // Subjects are sorted, and the charter is the first one.
        open.reverse();
        open
    }
}

/// What one member must do in one slot.
struct SlotDuties<'a> {
    draft: &'a Draft,
    votes: KnownVotes,
    slot: Slot,
    threshold: Threshold,
    /// The voting members by name. They take turns as round leaders.
    voters: &'a [MemberName],
    patience: &'a Patience,
}

impl SlotDuties<'_> {
    /// Follows the duties in the order of the specification, and returns the vote that is due.
    fn next_vote(&self, due: &mut Due) -> Option<DueVote> {
        let Draft { tally, charter, .. } = self.draft;
        let inheritance = tally.inheritance(*charter, &self.slot, self.draft.place());
        let handed_down = match inheritance {
            // The slot is decided already.
            Inheritance::Decided(_) => return None,
            Inheritance::Bound(proposal) => Some(proposal),
            Inheritance::Nothing => None,
        };
        let reached = self.reached();

        // "Precommit", and 5d: no precommit below the round that the member has gone to.
        if let Some(precommit) = self.precommit(reached) {
            return Some(precommit);
        }

        // 5a, going on.
        let round = self.go_on(reached, due);

        // One vote in each round is enough. A prevote after a precommit could even convict the
        // member: it could count because of the new lock, although nothing released an older one
        // (rule 7 (ii)).
        let vote = if self.has_voted(round) {
            None
        } else {
            // 5b, preference.
            let preference = self.preference(round, handed_down);
            // 5c, round leader. Round 0 has none.
            let choices = if round == Round::FIRST {
                preference.into_iter().collect()
            } else {
                self.follow_leader(round, preference, due)
            };
            self.prevote(round, choices)
        };

        // 5e, relaying.
        due.relay |= self.owes_votes(round) && !Mutation::RelayingVotes.is_active();
        vote
    }

    fn has_voted(&self, round: Round) -> bool {
        let votes = self.votes.rounds.get(&round);
        votes.is_some_and(|votes| votes.voters.contains(&self.draft.member))
    }

    /// Returns the highest round that the member has voted in or gone to.
    fn reached(&self) -> Round {
        let mut reached = Round::FIRST;
        for round in self.votes.rounds.keys() {
            if self.has_voted(*round) {
                reached = reached.max(*round);
            }
        }
        for timer in self.patience.elapsed.keys() {
            let is_here = timer.charter == self.draft.charter && timer.slot == self.slot;
            // A command can start the timer of a round and die before it signs the last vote that
            // was needed. Then the timer names a round that nobody else could enter.
            let is_open = match timer.round.previous() {
                Some(before) => self.quorum_voted(before),
                None => true,
            };
            if is_here && timer.event == TimerEvent::Entered && is_open {
                reached = reached.max(timer.round);
            }
        }
        reached
    }

    /// Returns whether q members have voted in the round.
    fn quorum_voted(&self, round: Round) -> bool {
        self.votes.voters_in(round) >= self.threshold.q
    }

    /// Returns the precommit that is due, or `None` if there is none.
    ///
    /// The round is the highest one, from `reached` on, that has a prevote quorum and no precommit
    /// by the member.
    fn precommit(&self, reached: Round) -> Option<DueVote> {
        let Draft { tally, member, .. } = self.draft;
        for (round, seen) in self.votes.rounds.range(reached..).rev() {
            let Some(proposal) = seen.prevote_quorum(self.threshold.q) else {
                continue;
            };
            if seen.precommit_of(member).is_none() {
                let verdict = tally.judge_precommit(proposal, *round, self.draft.place());
                return verdict
                    .is_ok()
                    .then_some(DueVote::Precommit(proposal, *round));
            }
        }
        None
    }

    /// Rule 5a: returns the round to be in. The member goes on as long as the rule permits.
    fn go_on(&self, reached: Round, due: &mut Due) -> Round {
        let mut round = reached;
        while let Some(next) = round.next() {
            if !self.quorum_voted(round) {
                break;
            }
            let waited = self.read_or_start_timer(round, TimerEvent::Voted, due);
            let timeout = self.patience.of(round);
            if !(self.many_above(round) || self.is_split(round) || waited >= timeout) {
                self.wait(round, None, timeout.saturating_sub(waited), due);
                break;
            }
            round = next;
            self.read_or_start_timer(round, TimerEvent::Entered, due);
        }
        round
    }

    /// Returns whether f + 1 members have voted above the round. One of them is honest.
    fn many_above(&self, round: Round) -> bool {
        let mut members = BTreeSet::new();
        for (above, seen) in &self.votes.rounds {
            if *above > round {
                members.extend(&seen.voters);
            }
        }
        members.len() > self.threshold.f
    }

    /// Returns whether no proposal can reach q prevotes in the round any more.
    fn is_split(&self, round: Round) -> bool {
        let Threshold { n, q, .. } = self.threshold;
        let votes = self.votes.rounds.get(&round);
        votes.is_some_and(|votes| votes.is_split(n, q))
    }

    /// Rule 5b: returns the member's preference, or `None` if there is none.
    ///
    /// The preference is the first of these that exists:
    ///
    /// 1. the proposal of the prevote quorum of the highest round below this one; the own lock comes
    ///    before others of its round;
    /// 2. the handed-down proposal;
    /// 3. of the accepted proposals, the one with the lowest id.
    ///
    /// Nobody votes before acceptance, because a member has one prevote in a round. A vote for a
    /// proposal that its author then revises would be lost.
    fn preference(&self, below: Round, handed_down: Option<EntryId>) -> Option<EntryId> {
        for (_, seen) in self.votes.rounds.range(..below).rev() {
            let lock = seen.precommit_of(&self.draft.member);
            let prevoted = lock.or_else(|| seen.prevote_quorum(self.threshold.q));
            if prevoted.is_some() {
                return prevoted;
            }
        }
        handed_down.or_else(|| self.first_accepted())
    }

    /// Returns the accepted proposal of the slot with the lowest id. Leaves out doubtful ones.
    fn first_accepted(&self) -> Option<EntryId> {
        let Draft { tally, charter, .. } = self.draft;
        for proposal in tally.rivals(&self.slot) {
            let conditions = tally.conditions(*charter, proposal)?;
            if conditions.are_met(Some(self.draft.place())) && !self.is_doubtful(proposal.id) {
                return Some(proposal.id);
            }
        }
        None
    }

    fn is_doubtful(&self, id: EntryId) -> bool {
        let Draft {
            tally,
            member,
            unsound,
            mismatched,
            ..
        } = self.draft;
        tally.is_doubtful(id, member, unsound) || tally.is_refuted(id, mismatched)
    }

    /// Rule 5c: returns the proposals to try, in order: those that the leader prevoted, then the
    /// member's own preference. The list is empty while the member must wait.
    fn follow_leader(
        &self,
        round: Round,
        preference: Option<EntryId>,
        due: &mut Due,
    ) -> Vec<EntryId> {
        let waited = self.read_or_start_timer(round, TimerEvent::Entered, due);
        let timeout = self.patience.of(round);
        let index = self.slot.leader_index(round, self.voters.len());
        let Some(leader) = self.voters.get(index) else {
            return Vec::new();
        };
        if *leader == self.draft.member || Mutation::Guide.is_active() {
            if waited < timeout {
                self.wait(round, None, timeout.saturating_sub(waited), due);
                return Vec::new();
            }
            return preference.into_iter().collect();
        }
        let mut choices = Vec::new();
        if let Some(seen) = self.votes.rounds.get(&round) {
            for (id, members) in &seen.prevotes {
                if members.contains(leader) && !self.is_doubtful(*id) {
                    choices.push(*id);
                }
            }
        }
        // The leader itself waits for one timeout. The others wait for two.
        let factor = if Mutation::TwoPatiences.is_active() {
            1
        } else {
            2
        };
        let longer = timeout.saturating_mul(factor);
        if choices.is_empty() && waited < longer {
            self.wait(round, Some(leader), longer.saturating_sub(waited), due);
            return Vec::new();
        }
        choices.extend(preference);
        choices
    }

    /// Returns the prevote for the first of these proposals that the rules of validity permit.
    fn prevote(&self, round: Round, choices: Vec<EntryId>) -> Option<DueVote> {
        for proposal in choices {
            let vote = Prevote { proposal, round };
            let verdict = self.draft.tally.judge_prevote(&vote, self.draft.place());
            if verdict.is_ok() {
                return Some(DueVote::Prevote(proposal, round));
            }
        }
        None
    }

    /// Rule 5e: returns whether others may lack the votes that let the member go to the round.
    ///
    /// They may lack these votes if neither the member's own last entry builds on votes of q
    /// members in the round before, nor entries of f + 1 other members do. One of f + 1 members is
    /// honest.
    fn owes_votes(&self, round: Round) -> bool {
        let Draft { tally, member, .. } = self.draft;
        let (Some(before), Some(own)) = (round.previous(), self.draft.own_last()) else {
            return false;
        };
        if !self.quorum_voted(before) || self.relays_quorum(own, before) {
            return false;
        }
        let mut relaying = 0;
        for other in self.voters.iter().filter(|other| *other != member) {
            let tips = tally.own_tips_under(self.draft.charter, other);
            if tips.iter().any(|tip| self.relays_quorum(*tip, before)) {
                relaying += 1;
            }
        }
        relaying <= self.threshold.f
    }

    /// Returns whether the entry builds on votes of q members in the round.
    fn relays_quorum(&self, entry: EntryIndex, round: Round) -> bool {
        let Draft { tally, charter, .. } = self.draft;
        let at = Place {
            entry,
            statement: usize::MAX,
        };
        let ballots = tally.ballots.get(&self.slot);
        let ballot = ballots.and_then(|ballots| ballots.get(charter));
        let votes = ballot.and_then(|ballot| ballot.get(&round));
        votes.is_some_and(|votes| votes.voters_before(&tally.dag, at) >= self.threshold.q)
    }

    /// Returns how long ago the event was. Requests the start of its timer if it is not running.
    fn read_or_start_timer(&self, round: Round, event: TimerEvent, due: &mut Due) -> Duration {
        let timer = Timer {
            charter: self.draft.charter,
            slot: self.slot.clone(),
            round,
            event,
        };
        if let Some(elapsed) = self.patience.elapsed.get(&timer) {
            return *elapsed;
        }
        if !due.start.contains(&timer) {
            due.start.push(timer);
        }
        Duration::ZERO
    }

    fn wait(&self, round: Round, leader: Option<&MemberName>, left: Duration, due: &mut Due) {
        due.waiting.push(Waiting {
            slot: self.slot.clone(),
            round,
            guide: leader.cloned(),
            left,
        });
    }
}
