//! A vote, and what its ancestors say about its slot. Rules 1 to 5a read this and nothing else.

use std::collections::BTreeSet;
use std::ops::Range;

use super::casts::Casts;
use super::hand_over::Inheritance;
use super::tally::{Ballot, Proposal, RoundVotes, Tally};
use crate::charter::{Charter, MemberName};
use crate::id::EntryId;
use crate::ledger::{Phase, Place, Round};

/// A vote with the data that its rules read.
pub(super) struct VoteContext<'a> {
    pub(super) tally: &'a Tally,
    pub(super) member: &'a MemberName,
    pub(super) charter: EntryId,
    pub(super) electorate: &'a Charter,
    pub(super) proposal: &'a Proposal,
    pub(super) phase: Phase,
    pub(super) round: Round,
    /// The votes of the slot under this charter. Some of them may not be among the ancestors.
    pub(super) ballot: Option<&'a Ballot>,
    pub(super) inheritance: Inheritance,
    /// The place of the vote.
    pub(super) at: Place,
}

impl<'a> VoteContext<'a> {
    pub(super) fn quorum(&self) -> usize {
        self.electorate.threshold().q
    }

    pub(super) fn votes_in(&self, round: Round) -> Option<&'a RoundVotes> {
        self.ballot?.get(&round)
    }

    /// Returns the members whose votes for the proposal are among the ancestors.
    pub(super) fn supporters_in(&self, casts: &'a Casts) -> impl Iterator<Item = &'a MemberName> {
        casts.supporters_before(&self.tally.dag, self.proposal.id, self.at)
    }

    /// Returns whether q members have prevoted the proposal in this round.
    pub(super) fn has_prevote_quorum(&self, round: Round) -> bool {
        let votes = self.votes_in(round);
        votes.is_some_and(|votes| self.supporters_in(&votes.prevotes).count() >= self.quorum())
    }

    /// Returns whether q members have prevoted the proposal in one of these rounds.
    pub(super) fn has_quorum_within(&self, rounds: Range<Round>) -> bool {
        let Some(ballot) = self.ballot else {
            return false;
        };
        // `BTreeMap::range` panics if the range ends before it starts.
        if rounds.is_empty() {
            return false;
        }
        let mut voted_in = ballot.range(rounds);
        voted_in.any(|(round, _)| self.has_prevote_quorum(*round))
    }

    /// Returns the member's lock and its round, or `None` if the member has not precommitted.
    ///
    /// The lock is the proposal of the precommit of the highest round. If the member precommitted
    /// several proposals in that round, on separate branches, each of them is its lock.
    pub(super) fn own_lock(&self) -> Option<(Round, BTreeSet<EntryId>)> {
        for (round, votes) in self.ballot?.iter().rev() {
            let mut locked = BTreeSet::new();
            for id in votes.precommits.proposals_of(self.member) {
                if self.has_voted_for(&votes.precommits, |other| other == id) {
                    locked.insert(id);
                }
            }
            if !locked.is_empty() {
                return Some((*round, locked));
            }
        }
        None
    }

    /// Returns whether the ancestors contain a vote of the member for a proposal that `wanted`
    /// accepts.
    pub(super) fn has_voted_for(&self, casts: &Casts, wanted: impl Fn(EntryId) -> bool) -> bool {
        casts.knows_cast(&self.tally.dag, self.member, self.at, wanted)
    }
}
