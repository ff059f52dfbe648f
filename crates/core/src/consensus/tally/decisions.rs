//! Decisions, and the votes that make them.

use std::collections::{BTreeMap, BTreeSet};

use super::Tally;
use super::items::Ballot;
use crate::charter::MemberName;
use crate::consensus::casts::Casts;
use crate::consensus::slot::{Slot, Subject};
use crate::id::EntryId;
use crate::ledger::{EntryIndex, Place, Round};
use crate::mutation::Mutation;

/// A decision, and the votes that make it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Decision {
    /// The decided proposal.
    pub proposal: EntryId,
    /// The earliest charter under which the proposal is decided: the one of the shortest lineage.
    pub charter: EntryId,
    /// The lowest round in which the proposal is decided under this charter.
    pub round: Round,
    /// The entries of the precommits for the proposal in this round, by member. They are at least a
    /// quorum.
    pub precommits: BTreeMap<MemberName, EntryId>,
}

impl Tally {
    /// Returns whether a proposal is decided.
    pub fn is_decided(&self, proposal: EntryId) -> bool {
        self.sources.contains_key(&proposal)
    }

    /// Returns whether the ancestors of `at` decide the proposal: they contain precommits for it by
    /// q members, of one round and charter.
    pub(in crate::consensus) fn decided_before(&self, proposal: EntryId, at: Place) -> bool {
        let Some(proposed) = self.proposals.get(&proposal) else {
            return false;
        };
        let Some(ballots) = self.ballots.get(&proposed.slot) else {
            return false;
        };
        for (charter, round) in self.sources.get(&proposal).into_iter().flatten() {
            let Some(ballot) = ballots.get(charter) else {
                continue;
            };
            let known: BTreeSet<_> = precommits_of(ballot, *round)
                .flat_map(|casts| casts.supporters_before(&self.dag, proposal, at))
                .collect();
            if known.len() >= self.quorum(*charter) {
                return true;
            }
        }
        false
    }

    /// Returns the decision of a proposal, by the earliest charter and its lowest round. Returns
    /// `None` if the proposal is not decided.
    pub fn decision(&self, proposal: EntryId) -> Option<Decision> {
        // Sources are sorted by charter and round. So of equally early charters the first one is
        // taken, and of its rounds the lowest.
        let sources = self.sources.get(&proposal)?;
        let (charter, round) = *sources
            .iter()
            .min_by_key(|(charter, _)| self.depth(*charter))?;
        let slot = &self.proposals.get(&proposal)?.slot;
        let votes = self.ballots.get(slot)?.get(&charter)?.get(&round)?;
        let mut precommits = BTreeMap::new();
        for cast in votes
            .precommits
            .iter()
            .filter(|cast| cast.proposal == proposal)
        {
            // Of several equal votes the lowest id is taken. So the order of arrival does not
            // matter.
            let id = self.dag.entry(cast.place.entry).id;
            precommits
                .entry(cast.member.clone())
                .and_modify(|known: &mut EntryId| *known = id.min(*known))
                .or_insert(id);
        }
        Some(Decision {
            proposal,
            charter,
            round,
            precommits,
        })
    }

    /// Returns the entries with a valid prevote for a proposal, in any round and under any charter.
    pub fn prevoting(&self, proposal: EntryId) -> Vec<EntryIndex> {
        let slot = self.proposal(proposal).map(|it| &it.slot);
        let Some(ballots) = slot.and_then(|it| self.ballots.get(it)) else {
            return Vec::new();
        };
        let rounds = ballots.values().flat_map(|ballot| ballot.values());
        rounds
            .flat_map(|votes| votes.prevotes.iter())
            .filter(|cast| cast.proposal == proposal)
            .map(|cast| cast.place.entry)
            .collect()
    }

    /// Returns the decided proposals of a slot. There are several only if agreement is broken.
    pub fn decided_in(&self, slot: &Slot) -> Vec<EntryId> {
        self.decided
            .get(slot)
            .into_iter()
            .flatten()
            .copied()
            .collect()
    }

    /// Returns whether a slot has a decision.
    pub fn has_decision(&self, slot: &Slot) -> bool {
        self.decided.contains_key(slot)
    }

    /// Returns whether an entry and its ancestors decide a slot.
    pub fn shows_decision(&self, entry: EntryIndex, slot: &Slot) -> bool {
        self.decided_in(slot)
            .into_iter()
            .any(|id| self.decided_before(id, Place::end_of(entry)))
    }

    /// Returns the ids of the decided proposals about a subject, on whatever chain, in no useful
    /// order.
    pub fn decided_about(&self, subject: &Subject) -> impl Iterator<Item = EntryId> {
        // Slots are sorted by subject, then by base.
        let first = Slot {
            subject: subject.clone(),
            base: EntryId::LOWEST,
        };
        let slots = self.decided.iter_from(&first);
        let about = slots.take_while(move |(slot, _)| slot.subject == first.subject);
        about.flat_map(|(_, decided)| decided).copied()
    }

    /// Returns the slots with more than one decision, on whatever chain. Agreement is broken there.
    pub fn broken_slots(&self) -> impl Iterator<Item = &Slot> {
        self.broken.iter()
    }

    /// Returns how many charters come before this one. Returns `usize::MAX` if it is not known.
    pub(in crate::consensus) fn depth(&self, charter: EntryId) -> usize {
        self.dag
            .charter(charter)
            .map_or(usize::MAX, |node| node.depth)
    }

    /// Returns the threshold q of a charter. Returns `usize::MAX` if the charter is not known, so
    /// that nothing reaches the quorum.
    pub(in crate::consensus) fn quorum(&self, charter: EntryId) -> usize {
        self.dag
            .charter(charter)
            .map_or(usize::MAX, |node| node.charter.threshold().q)
    }

    /// Returns whether the member is frozen: its precommit of a change of this charter is known to
    /// the statement at `at` (rule 6).
    pub(in crate::consensus) fn is_frozen(
        &self,
        member: &MemberName,
        charter: EntryId,
        at: Place,
    ) -> bool {
        self.changes
            .get(&(member.clone(), charter))
            .is_some_and(|places| self.dag.knows(at, places, |()| true))
    }
}

/// Returns the precommits that count together: those of one round (rule 3).
pub(super) fn precommits_of(ballot: &Ballot, round: Round) -> impl Iterator<Item = &Casts> {
    let one = ballot.range(round..=round);
    let rounds = if Mutation::PrecommitsOfOneRound.is_active() {
        ballot.range(..)
    } else {
        one
    };
    rounds.map(|(_, votes)| &votes.precommits)
}
