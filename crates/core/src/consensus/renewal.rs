//! Renewals: the same change of a ref, proposed again on a later decision. What members said about
//! one version of a proposal counts for all versions (`ledger-spec/deciding.md`, section 2,
//! "Renewals").

use super::acceptance::Conditions;
use super::discount::Discount;
use super::slot::Slot;
use super::tally::{Proposal, Tally};
use crate::charter::MemberName;
use crate::id::EntryId;
use crate::ledger::{Entry, Place, RefProposal, limits};

impl Tally {
    /// Returns the first version of a proposal: the one that it renews, or the proposal itself.
    pub fn first_version(&self, id: EntryId) -> EntryId {
        let change = self.ref_change(id);
        change.and_then(|change| change.renews).unwrap_or(id)
    }

    /// Returns all versions of a proposal: the first one, and then its renewals by id.
    pub fn versions(&self, id: EntryId) -> impl Iterator<Item = EntryId> {
        let first = self.first_version(id);
        let renewals = self.renewals.get(&first).into_iter().flatten().copied();
        std::iter::once(first).chain(renewals)
    }

    /// Returns the version of a proposal that was decided, or the decided batch that carries it, or
    /// else the version that its author made last.
    ///
    /// Anybody can sign a renewal with wrong commits. So those of other members count only after a
    /// look at their objects: see [`Tally::renewals_by_others`].
    pub fn current_version(&self, id: EntryId) -> EntryId {
        if let Some(batch) = self.deciding_batch(id) {
            return batch;
        }
        let current = self
            .versions(id)
            .filter_map(|version| self.proposal(version))
            .filter(|it| it.proposer == it.author || self.is_decided(it.id))
            .max_by_key(|it| {
                (
                    self.is_decided(it.id),
                    self.dag.entry(it.place.entry).seq,
                    it.id,
                )
            });
        current.map_or(id, |version| version.id)
    }

    /// Returns the renewals that other members than the author have made in the open slot, and that
    /// can be accepted there. The list is empty if the change needs none of them.
    pub fn renewals_by_others(&self, id: EntryId) -> Vec<EntryId> {
        let mut renewals: Vec<_> = self
            .versions(id)
            .filter_map(|version| self.proposal(version))
            .filter(|version| version.proposer != version.author && !self.is_stranded(version))
            .collect();
        let Some(open) = renewals
            .first()
            .and_then(|it| self.next_slot(&it.slot.subject))
        else {
            return Vec::new();
        };
        if self.deciding_batch(id).is_some()
            || self
                .versions(id)
                .any(|version| self.needs_no_renewal(version, &open))
        {
            return Vec::new();
        }
        renewals.retain(|it| it.slot == open && self.can_be_accepted(self.charter_in_force(), it));
        renewals.into_iter().map(|version| version.id).collect()
    }

    /// Returns whether another member's renewal lists a check that the first version does not. Its
    /// failures say nothing about the change.
    pub(super) fn claims_other_checks(&self, id: EntryId) -> bool {
        let (Some(renewal), Some(first)) =
            (self.proposal(id), self.proposal(self.first_version(id)))
        else {
            return false;
        };
        let (Some(claimed), Some(change)) = (self.ref_change(id), self.ref_change(first.id)) else {
            return false;
        };
        renewal.proposer != renewal.author
            && self.can_be_accepted(renewal.charter, first)
            && !claimed
                .touches
                .iter()
                .all(|name| change.touches.contains(name))
    }

    /// Returns how many turns a member waits before it renews the change of another one. The author
    /// has the first turn. Returns `None` if the member renews only its own changes.
    pub fn turn_for_renewal(&self, slot: &Slot, member: &MemberName) -> Option<usize> {
        let renewers = self.renewers(slot);
        Some(renewers.iter().position(|name| *name == member)? + 1)
    }

    /// Returns the members that renew changes of others in a slot, in the order of their turns.
    pub fn renewers(&self, slot: &Slot) -> Vec<&MemberName> {
        if self.dag.version(self.charter_in_force()).lets_anybody_renew {
            self.voters_in_turns(slot)
        } else {
            Vec::new()
        }
    }

    /// Returns the open slot to which a renewal can carry a proposal. Returns
    /// `None` if the proposal can be accepted where it is, if it is settled otherwise, or if the
    /// rules permit no renewal. Does not look at objects, nor at [`Tally::renewals_by_others`].
    pub fn slot_for_renewal(&self, id: EntryId) -> Option<Slot> {
        let first = self.proposal(self.first_version(id))?;
        let change = self.ref_change(first.id)?;
        let charter = self.charter_in_force();
        let next = self.next_slot(&first.slot.subject)?;

        // A long ledger has many old proposals. Most are too far behind, which is quickly seen.
        let may_carry = self.dag.charter(charter)?.charter.rules().carry_over
            && is_plain_move(change)
            && !change.is_batch()
            && self.is_reached(&next, first)
            && !self.rests_on_old_answers(change, None)
            && !self
                .versions(id)
                .any(|version| self.needs_no_renewal(version, &next))
            && !self.is_withdrawn(id)
            && !self.is_rejected(charter, id)
            && self.root(charter, &first.slot.subject) == Some(first.root);
        may_carry.then_some(next)
    }

    /// Returns whether a version is decided, or is the author's and can be accepted in the open slot.
    fn needs_no_renewal(&self, version: EntryId, open: &Slot) -> bool {
        let Some(proposal) = self.proposal(version) else {
            return false;
        };
        self.is_decided(version)
            || (proposal.slot == *open
                && proposal.proposer == proposal.author
                && !self.is_stranded(proposal)
                && self.can_be_accepted(self.charter_in_force(), proposal))
    }

    /// Returns whether everybody has approved a proposal who must, and only a renewal is missing.
    /// Such a proposal waits for its turn.
    pub(super) fn is_queued(&self, id: EntryId) -> bool {
        self.slot_for_renewal(id).is_some() && self.is_reviewed(id)
    }

    /// Returns whether a proposal has the approvals that the charter in force asks for. Leaves out
    /// checks, because a renewal needs new ones.
    ///
    /// A version under a charter with other requirements does not say what it needs now, so its renewals
    /// answer for it. While there is none, the approval rule does: somebody has to make that renewal.
    pub fn is_reviewed(&self, id: EntryId) -> bool {
        let Some(conditions) = self.conditions_in_force(id).map(Conditions::that_stand) else {
            return false;
        };
        if conditions.is_batch()
            || conditions.has_same_scopes()
            || conditions.proposal.is_for_forge()
        {
            return conditions.are_approvals_met();
        }
        let versions = self
            .versions(id)
            .filter_map(|version| self.conditions_in_force(version));
        let renewals = Vec::from_iter(versions.filter(Conditions::has_same_scopes));
        if renewals.is_empty() {
            return self.slot_for_renewal(id).is_some()
                && conditions.has_approvals(None)
                && conditions.objections().is_empty();
        }
        renewals
            .into_iter()
            .any(|renewal| renewal.that_stand().are_approvals_met())
    }

    /// Returns whether this very version, and each undecided change below it, has all approvals that the
    /// charter in force asks for. Trusted paths are no approval.
    pub fn has_all_approvals(&self, id: EntryId) -> bool {
        let mut changes = std::iter::once(id).chain(self.undecided_below(id));
        changes.all(|change| {
            let conditions = self.conditions_in_force(change).map(Conditions::that_stand);
            conditions.is_some_and(|conditions| {
                conditions.are_approvals_met() && !conditions.relies_on_trust()
            })
        })
    }

    /// Checks what a renewal needs beyond other proposals. `slot` and `root` are those of the
    /// renewal, and its base is checked.
    pub(super) fn check_renewal(
        &self,
        renewal: &RefProposal,
        (slot, root): (&Slot, EntryId),
        at: Place,
    ) -> Result<(), Discount> {
        let Some(first) = renewal.renews else {
            return Ok(());
        };
        let entry = self.dag.entry(at.entry);
        let is_allowed = self
            .dag
            .charter(entry.charter)
            .is_some_and(|node| node.charter.rules().carry_over);
        let known = self.known_proposal(first, at).ok();
        let is_renewal = known.is_some_and(|first| {
            (first.proposer == entry.member || self.dag.version(entry.charter).lets_anybody_renew)
                && self.is_same(first, renewal)
                && first.root == root
                && self.starts_at_its_base(renewal)
                && self.is_only_version(first, slot, at)
                && !self.rests_on_old_answers(renewal, Some(at))
                && self.is_reached(slot, first)
        });
        if is_allowed && is_renewal {
            Ok(())
        } else {
            Err(Discount::NotARenewal)
        }
    }

    /// Returns whether a charter could accept a proposal, with the approvals and checks that it asks
    /// for.
    pub(super) fn can_be_accepted(&self, charter: EntryId, proposal: &Proposal) -> bool {
        let conditions = self.conditions(charter, proposal);
        conditions.is_some_and(|conditions| conditions.can_be_met())
    }

    /// Returns whether a renewal proposes the same change in the same words.
    fn is_same(&self, first: &Proposal, renewal: &RefProposal) -> bool {
        self.ref_change(first.id).is_some_and(|change| {
            change.name == renewal.name
                && change.change == renewal.change
                && change.title == renewal.title
                && change.text == renewal.text
                && change.because == renewal.because
                && !change.is_renewal_or_batch()
                && is_plain_move(change)
                && is_plain_move(renewal)
        })
    }

    /// Returns whether the statement at `at` knows no version in this slot, by its own member or by
    /// the author, that its charter could still accept.
    ///
    /// Why: each renewal is accepted without new approvals. Many of them would split the votes.
    fn is_only_version(&self, first: &Proposal, slot: &Slot, at: Place) -> bool {
        let Entry {
            charter, member, ..
        } = self.dag.entry(at.entry);
        let others = self.versions(first.id).filter_map(|id| self.proposal(id));
        let mut in_slot = others.filter(|other| {
            other.slot == *slot && [member, &first.proposer].contains(&&other.proposer)
        });
        !in_slot.any(|version| {
            self.dag.precedes(version.place, at) && self.can_be_accepted(*charter, version)
        })
    }

    /// Returns whether the proposal starts from the value of the decision that it builds on.
    pub(super) fn starts_at_its_base(&self, renewal: &RefProposal) -> bool {
        let base = self.ref_change(renewal.base);
        base.is_some_and(|base| base.to == renewal.from)
    }

    /// Returns whether a slot is the one of a first version or comes after it, and no decision in
    /// between is a version or carries it.
    ///
    /// Why: otherwise a change that was decided and then reverted could be decided again by old
    /// approvals.
    pub(super) fn is_reached(&self, slot: &Slot, first: &Proposal) -> bool {
        if first.is_stacked() {
            return self.is_reached_by_stacked(slot, first);
        }
        if *slot == first.slot {
            return true;
        }
        let distance = self.height(slot).saturating_sub(first.height);
        if !(1..=limits::RENEWAL_DISTANCE).contains(&distance) {
            return false;
        }
        // All decisions of a root are on one chain, unless a slot has several. So nothing in between
        // has to be read if no version was decided at all.
        if self.broken_slots().next().is_none() && !self.was_decided(first.id) {
            let mut passed = self.behind(slot.clone());
            return passed.next().is_some_and(|base| {
                base.root == first.root && base.slot.subject == first.slot.subject
            });
        }
        let passed: Vec<_> = self.behind(slot.clone()).take(distance).collect();
        passed.last().is_some_and(|last| last.slot == first.slot)
            && passed
                .iter()
                .all(|decided| !self.brings(decided.id, first.id))
    }

    /// Returns whether a version of a proposal was decided, or a batch that carries it.
    pub fn was_decided(&self, id: EntryId) -> bool {
        self.versions(id).any(|version| self.is_decided(version))
            || self.deciding_batch(id).is_some()
    }

    /// Returns how many decisions of the chain come before a slot.
    pub(super) fn height(&self, slot: &Slot) -> usize {
        self.behind(slot.clone())
            .next()
            .map_or(0, |base| base.height.saturating_add(1))
    }
}

/// Returns whether a change moves a branch forward. Creations, deletions, rewrites and tags cannot
/// be carried to a later decision.
pub(super) fn is_plain_move(change: &RefProposal) -> bool {
    !change.rewrite
        && change.from.is_some()
        && change.to.is_some()
        && change.name.as_str().starts_with("refs/heads/")
}
