//! Stacks: a proposal that builds on one which is not decided (`ledger-spec/stacks.md`).

use super::discount::Discount;
use super::renewal::is_plain_move;
use super::slot::Slot;
use super::tally::{Proposal, Tally};
use crate::charter::Charter;
use crate::id::EntryId;
use crate::ledger::{Place, RefProposal, limits};
use crate::mutation::LaterMutation;

impl Proposal {
    /// Returns whether the proposal builds on one that it did not know to be decided. It has a slot
    /// of its own, and lands only by a renewal or a batch.
    pub fn is_stacked(&self) -> bool {
        self.ground.is_some()
    }

    /// Returns the slot from which the age of the proposal counts: its ground if it is stacked, and
    /// otherwise its own.
    pub fn first_slot(&self) -> Slot {
        Slot {
            subject: self.slot.subject.clone(),
            base: self.ground.unwrap_or(self.slot.base),
        }
    }
}

impl Tally {
    /// Returns whether a proposal cannot be decided in its own slot, or has been: the slot has a
    /// decision, or the proposal is stacked.
    pub fn has_lost_slot(&self, proposal: &Proposal) -> bool {
        proposal.is_stacked() || self.has_decision(&proposal.slot)
    }

    /// Returns the lower change of a stacked change, given any of its versions. Returns `None` for
    /// other proposals.
    pub fn lower_change(&self, id: EntryId) -> Option<EntryId> {
        let first = self.proposal(self.first_version(id))?;
        if !first.is_stacked() {
            return None;
        }
        Some(self.ref_change(first.id)?.base)
    }

    /// Returns the changes below a stacked one, from the top down. They include all that were not
    /// decided when it was proposed, and may include decided ones.
    pub fn changes_below(&self, id: EntryId) -> impl Iterator<Item = EntryId> {
        std::iter::successors(self.lower_change(id), |it| self.lower_change(*it))
            .take(limits::STACK_DEPTH)
    }

    /// Returns the changes below a stacked one that no decision brings yet, from the top down.
    pub fn undecided_below(&self, id: EntryId) -> impl Iterator<Item = EntryId> {
        self.changes_below(id)
            .take_while(|it| !self.was_decided(*it))
    }

    /// Returns the decisions that are a first version, renew it or carry it. There are several only
    /// if agreement is broken.
    pub fn decisions_bringing(&self, first: EntryId) -> impl Iterator<Item = EntryId> {
        self.versions(first)
            .chain(self.batches_with(first))
            .filter(|it| self.is_decided(*it))
    }

    /// Checks a proposal whose base is valid and known, but not decided. Returns the base of its ground.
    pub(super) fn check_stacked(
        &self,
        electorate: &Charter,
        change: &RefProposal,
        root: EntryId,
        at: Place,
    ) -> Result<EntryId, Discount> {
        let is_allowed = electorate.version().has_stacks && electorate.rules().carry_over;
        let fits = self.ref_change(change.base).is_some_and(|lower| {
            is_own_change(change) && is_own_change(lower) && change.from == lower.to
        });
        if !is_allowed || !fits {
            return Err(Discount::BaseNotDecided);
        }
        let mut base = change.base;
        for _ in 0..=limits::STACK_DEPTH {
            if base == root || self.decided_before(base, at) {
                return Ok(base);
            }
            let bringing = self.decisions_bringing(base);
            if let Some(decision) = bringing.filter(|it| self.decided_before(*it, at)).min() {
                return Ok(decision);
            }
            base = self.ref_change(base).ok_or(Discount::BaseNotDecided)?.base;
        }
        Err(Discount::BaseNotDecided)
    }

    /// Returns whether a slot is the ground of a stacked proposal or comes after it, a decision before
    /// the slot brings its lower change, and none brings the proposal itself.
    pub(super) fn is_reached_by_stacked(&self, slot: &Slot, first: &Proposal) -> bool {
        let (Some(ground), Some(lower)) = (first.ground, self.lower_change(first.id)) else {
            return false;
        };
        let needs_lower = !LaterMutation::LowerChangeFirst.is_active();
        // Most stacked proposals wait for their lower change, and no search could find it.
        if needs_lower && !self.was_decided(lower) {
            return false;
        }
        let Some(distance) = self.height(slot).checked_sub(first.height) else {
            return false;
        };
        if distance > limits::RENEWAL_DISTANCE {
            return false;
        }
        let passed = Vec::from_iter(self.behind(slot.clone()).take(distance));
        let reached = passed.last().map_or(slot.base, |it| it.slot.base);
        let mut decisions = passed.iter().map(|it| it.id).chain([ground]);
        reached == ground
            && passed.iter().all(|it| !self.brings(it.id, first.id))
            && (!needs_lower || decisions.any(|it| self.brings(it, lower)))
    }
}

/// Returns whether a proposal moves a branch forward with edits of its own.
fn is_own_change(change: &RefProposal) -> bool {
    is_plain_move(change) && !change.is_renewal_or_batch()
}
