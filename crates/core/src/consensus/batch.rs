//! Batches: one decision that brings the changes of several accepted proposals into a ref
//! (`ledger-spec/deciding.md`, section 2, "Batches").

use std::collections::{BTreeMap, BTreeSet};

use super::discount::Discount;
use super::renewal::is_plain_move;
use super::report::State;
use super::slot::Slot;
use super::tally::{Proposal, Tally};
use crate::charter::{Charter, MemberName};
use crate::id::EntryId;
use crate::ledger::{Place, RefProposal, Round};
use crate::mutation::{LaterMutation, Mutation};

impl Tally {
    /// Returns the parts of a batch, sorted. The list is empty for every other proposal.
    pub fn parts(&self, id: EntryId) -> &[EntryId] {
        let change = self.ref_change(id);
        change.map_or(&[], |change| change.carries.as_slice())
    }

    /// Returns the parts of a batch, or else the proposal itself.
    pub fn parts_or_itself(&self, id: EntryId) -> Vec<EntryId> {
        match self.parts(id) {
            [] => vec![id],
            parts => parts.to_vec(),
        }
    }

    /// Returns the decided batch that carries a proposal. Returns `None` if there is none.
    pub fn deciding_batch(&self, id: EntryId) -> Option<EntryId> {
        let batches = self.batches.get(&self.first_version(id))?;
        batches
            .iter()
            .copied()
            .find(|batch| self.is_decided(*batch))
    }

    /// Returns how many changes a decision and those before it have brought.
    pub fn changes_up_to(&self, decided: EntryId) -> usize {
        // The root of a chain of refs is a charter, and brings no change.
        match self.proposal(decided) {
            Some(last) if last.slot.subject.ref_name().is_some() => last
                .changes_before
                .saturating_add(self.parts(decided).len().max(1)),
            _ => 0,
        }
    }

    /// Returns whether a decision is a version of a proposal, or a batch that carries it. `first`
    /// is the first version of the proposal.
    pub fn brings(&self, decided: EntryId, first: EntryId) -> bool {
        self.first_version(decided) == first || self.parts(decided).binary_search(&first).is_ok()
    }

    /// Returns the proposals that the next batch in this slot can carry, sorted. Approvals that were
    /// retracted do not count. Does not look at objects.
    pub fn candidates_for_batch(&self, slot: &Slot) -> Vec<EntryId> {
        let groups = self.groups(slot, &self.waiting_for(slot));
        let mut all = groups.into_iter().map(|group| group.parts);
        let mut parts = all
            .find(|parts| parts.iter().any(|part| !self.has_failed(*part)))
            .unwrap_or_default();
        parts.sort();
        parts
    }

    /// Returns those of the changes that wait for a slot which the rules let a batch carry.
    pub(super) fn possible_parts(&self, slot: &Slot, waiting: &[EntryId]) -> Vec<EntryId> {
        let mut parts = Vec::new();
        for id in waiting {
            if let Some(node) = self.dag.charter(self.charter_in_force())
                && let Some(change) = self.ref_change(*id)
                && self.proposal(*id).is_some_and(|first| {
                    first.slot != *slot && self.can_be_accepted(self.charter_in_force(), first)
                })
                && can_be_checked_in_batch(&node.charter, change)
            {
                parts.push(*id);
            }
        }
        parts
    }

    /// Returns the renewals, batches and exempt proposals in open slots. Nobody has to approve them, so
    /// a tool looks at their objects before it votes.
    pub fn unreviewed(&self) -> Vec<EntryId> {
        let mut unreviewed = Vec::new();
        for slot in self.next_ref_slots() {
            for rival in self.rivals(&slot) {
                let change = self.content(rival).as_ref_change();
                let is_exempt = self.is_exempt(self.charter_in_force(), rival.id)
                    && !LaterMutation::ComparingExempt.is_active();
                if is_exempt || change.is_some_and(RefProposal::is_renewal_or_batch) {
                    unreviewed.push(rival.id);
                }
            }
        }
        unreviewed
    }

    /// Returns whether a member must not vote for a proposal of its own accord. `unsound` are the
    /// renewals and batches that do not match their objects, as far as the member can tell.
    ///
    /// A proposal with a prevote quorum is never doubtful. Any other is doubtful if:
    /// - it is unknown or not backed, or a former member signed it too late, or
    /// - it is in `unsound`, and at most f others have prevoted it. If more have, one of them is
    ///   honest and has looked at the objects, which this member may only be missing.
    pub fn is_doubtful(
        &self,
        id: EntryId,
        member: &MemberName,
        unsound: &BTreeSet<EntryId>,
    ) -> bool {
        let Some(proposal) = self.proposal(id) else {
            return true;
        };
        if self.is_past_doubt(proposal) {
            return false;
        }
        if self.is_stranded(proposal) {
            return true;
        }
        // A test can switch off the rule that a proposal must be backed.
        let is_backed = self.is_backed(proposal) || Mutation::StandingApprovals.is_active();
        !is_backed || (unsound.contains(&id) && !self.others_have_looked(proposal, member))
    }

    /// Returns whether a proposal is among those that are known not to match their objects, and has
    /// no prevote quorum. Fewer prevotes prove nothing against what the member has seen itself.
    pub fn is_refuted(&self, id: EntryId, mismatched: &BTreeSet<EntryId>) -> bool {
        mismatched.contains(&id)
            && !self
                .proposal(id)
                .is_some_and(|proposal| self.is_past_doubt(proposal))
    }

    /// Returns whether more than f other members have prevoted a proposal.
    fn others_have_looked(&self, proposal: &Proposal, member: &MemberName) -> bool {
        let charter = self.charter_in_force();
        let Some(node) = self.dag.charter(charter) else {
            return false;
        };
        let ballots = self.ballots.get(&proposal.slot);
        let ballot = ballots.and_then(|ballots| ballots.get(&charter));
        let mut voters = BTreeSet::new();
        for votes in ballot.into_iter().flat_map(BTreeMap::values) {
            voters.extend(votes.prevotes.supporters(proposal.id));
        }
        voters.remove(member);
        voters.len() > node.charter.threshold().f
    }

    /// Returns whether a member would vote for one of the proposals in a slot. Other proposals must
    /// wait then, because several accepted proposals split the votes.
    pub fn is_under_vote(
        &self,
        slot: &Slot,
        member: &MemberName,
        unsound: &BTreeSet<EntryId>,
    ) -> bool {
        !self.under_vote(slot, member, unsound).is_empty()
    }

    /// Returns the accepted proposals in a slot that are not doubtful to a member.
    pub fn under_vote(
        &self,
        slot: &Slot,
        member: &MemberName,
        unsound: &BTreeSet<EntryId>,
    ) -> Vec<EntryId> {
        let rivals = self.rivals(slot).map(|rival| rival.id);
        rivals
            .filter(|id| {
                self.state(*id) == Some(State::Approved) && !self.is_doubtful(*id, member, unsound)
            })
            .collect()
    }

    /// Returns how many members may make a batch in this slot before a member does. Returns `None`
    /// if the member does not vote, or has made a batch there.
    pub fn turn_for_batch(&self, slot: &Slot, member: &MemberName) -> Option<usize> {
        let makers = self.batch_makers(slot);
        makers.iter().position(|name| *name == member)
    }

    /// Returns the voting members that have made no batch in a slot, in the order of their turns.
    pub fn batch_makers(&self, slot: &Slot) -> Vec<&MemberName> {
        let mut voters = self.voters_in_turns(slot);
        voters.retain(|name| self.batches_by(slot, name).next().is_none());
        voters
    }

    /// Returns the voting members in the order in which they carry changes into a slot.
    ///
    /// Members that precommitted the base come first, because they are likely to be active still.
    pub(super) fn voters_in_turns(&self, slot: &Slot) -> Vec<&MemberName> {
        let charter = self.dag.charter(self.charter_in_force());
        let (Some(node), Some(decision)) = (charter, self.decision(slot.base)) else {
            return Vec::new();
        };
        let mut voters: Vec<_> = node.charter.voters().map(|voter| &voter.name).collect();
        let count = voters.len();
        voters.rotate_left(slot.leader_index(Round::FIRST, count).min(count));
        voters.sort_by_key(|name| !decision.precommits.contains_key(*name));
        voters
    }

    /// Checks what a batch needs beyond other proposals. `slot` and `root` are those of the batch,
    /// and the caller has already checked its base.
    pub(super) fn check_batch(
        &self,
        batch: &RefProposal,
        (slot, root): (&Slot, EntryId),
        at: Place,
    ) -> Result<(), Discount> {
        if !batch.is_batch() {
            return Ok(());
        }
        let charter = self.dag.charter(self.dag.entry(at.entry).charter);
        let is_allowed = charter.is_some_and(|node| {
            let mut parts = batch.carries.iter();
            node.charter.rules().carry_over
                && parts.all(|part| self.is_part(&node.charter, *part, (slot, root), at))
        });
        let is_batch = is_plain_move(batch)
            && self.starts_at_its_base(batch)
            && self.is_only_batch_of_member(slot, at);
        if is_allowed && is_batch {
            Ok(())
        } else {
            Err(Discount::NotABatch)
        }
    }

    /// Returns whether a batch in this slot can carry a proposal.
    fn is_part(
        &self,
        charter: &Charter,
        part: EntryId,
        (slot, root): (&Slot, EntryId),
        at: Place,
    ) -> bool {
        let (Ok(part), Some(change)) = (self.known_proposal(part, at), self.ref_change(part))
        else {
            return false;
        };
        part.slot.subject == slot.subject
            && part.root == root
            && !change.is_renewal_or_batch()
            && is_plain_move(change)
            && can_be_checked_in_batch(charter, change)
            && !self.rests_on_old_answers(change, Some(at))
            && part.slot != *slot
            && self.is_reached(slot, part)
    }

    /// Returns whether the statement at `at` knows no batch by its member in this slot.
    ///
    /// Why: a batch needs no new approvals. Many of them would split the votes.
    fn is_only_batch_of_member(&self, slot: &Slot, at: Place) -> bool {
        let member = &self.dag.entry(at.entry).member;
        let mut batches = self.batches_by(slot, member);
        !batches.any(|batch| self.dag.precedes(batch.place, at))
    }

    /// Returns the batches that a member has made for a slot.
    fn batches_by(&self, slot: &Slot, member: &MemberName) -> impl Iterator<Item = &Proposal> {
        let rivals = self.rivals(slot);
        rivals.filter(move |rival| rival.proposer == *member && !self.parts(rival.id).is_empty())
    }
}

/// Returns whether a batch gets all checks that a change needs. A check that passed on one part says
/// nothing about all parts together.
fn can_be_checked_in_batch(charter: &Charter, change: &RefProposal) -> bool {
    let mut checks = charter.rules().checks.iter();
    charter.version().checks_batches || !checks.any(|check| change.touches.contains(&check.name))
}
