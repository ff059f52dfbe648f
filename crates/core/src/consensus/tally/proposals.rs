//! Proposals: what was proposed, by whom, and what members said about it.

use std::collections::BTreeSet;

use serde::Serialize;

use super::Tally;
use super::items::Proposal;
use crate::charter::{CheckName, MemberName, RefName};
use crate::consensus::slot::{Slot, Subject};
use crate::id::{Digest, EntryId, Oid};
use crate::ledger::{
    CharterProposal, Comment, Content, Entry, EntryIndex, Place, RefProposal, Statement,
};

/// A member's last report on a check of a proposal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schemars", derive(schemars::JsonSchema))]
pub struct CheckResult {
    /// The name of the check.
    pub check: CheckName,
    /// The member that reported.
    pub member: MemberName,
    /// Whether the check passed.
    pub passed: bool,
    /// The entry that contains the report.
    pub entry: EntryId,
}

impl Tally {
    /// Returns the valid proposal with this id. Returns `None` if there is none.
    pub fn proposal(&self, id: EntryId) -> Option<&Proposal> {
        self.proposals.get(&id)
    }

    /// Returns all valid proposals, by id.
    pub fn proposals(&self) -> impl Iterator<Item = &Proposal> {
        self.proposals.values()
    }

    /// Returns the valid proposals from this id on, by id.
    pub fn proposals_from(&self, first: EntryId) -> impl Iterator<Item = &Proposal> {
        self.proposals
            .iter_from(&first)
            .map(|(_, proposal)| proposal)
    }

    /// Returns the values that valid proposals give their refs, in order and from this one on.
    pub fn proposed_values_from(&self, first: Oid) -> impl Iterator<Item = (Oid, EntryId)> {
        let found = self
            .by_proposed_value
            .iter_from(&(Some(first), EntryId::LOWEST));
        found.filter_map(|((value, id), ())| Some(((*value)?, *id)))
    }

    /// Returns the valid proposals that give a ref this value, by id. `None` finds deletions.
    pub fn proposals_of(&self, value: Option<Oid>) -> impl Iterator<Item = &Proposal> {
        self.by_proposed_value
            .iter_from(&(value, EntryId::LOWEST))
            .take_while(move |((proposed, _), ())| *proposed == value)
            .filter_map(|((_, id), ())| self.proposal(*id))
    }

    /// Returns the valid proposals with this change digest, by id, without renewals and batches.
    pub fn first_versions_of(&self, change: Digest) -> impl Iterator<Item = &Proposal> {
        self.by_change
            .iter_from(&(change, EntryId::LOWEST))
            .take_while(move |((digest, _), ())| *digest == change)
            .filter_map(|((_, id), ())| self.proposal(*id))
    }

    /// Indexes a new proposal by its value and its change.
    pub(super) fn index_content(&mut self, id: EntryId) {
        let Some(proposal) = self.ref_change(id) else {
            return;
        };
        let RefProposal { to, change, .. } = *proposal;
        if !proposal.is_renewal_or_batch() {
            self.by_change.insert_new((change, id), ());
        }
        self.by_proposed_value.insert_new((to, id), ());
    }

    /// Returns the valid proposals of a member whose entries have at least this sequence number,
    /// the earliest first.
    pub fn proposals_by(&self, member: &MemberName, seq: u64) -> impl Iterator<Item = &Proposal> {
        let first = (member.clone(), seq, EntryId::LOWEST);
        let keys = self.by_proposer.iter_from(&first).map(|(key, ())| key);
        keys.take_while(move |(proposer, ..)| *proposer == first.0)
            .filter_map(|(.., id)| self.proposals.get(id))
    }

    /// Returns the valid proposals of a slot, by id.
    pub fn rivals(&self, slot: &Slot) -> impl Iterator<Item = &Proposal> {
        self.by_slot
            .get(slot)
            .into_iter()
            .flatten()
            .filter_map(|id| self.proposals.get(id))
    }

    /// Returns how many valid proposals a slot has.
    pub fn rival_count(&self, slot: &Slot) -> usize {
        self.by_slot.get(slot).map_or(0, BTreeSet::len)
    }

    /// Returns the content of a proposal.
    #[allow(
        clippy::unreachable,
        reason = "a Proposal is made from a propose statement, and entries do not change"
    )]
    pub fn content(&self, proposal: &Proposal) -> Content<'_> {
        let entry = self.dag.entry(proposal.place.entry);
        match entry.statements.first().and_then(Statement::content) {
            Some(content) => content,
            None => unreachable!("a proposal's entry begins with its propose statement"),
        }
    }

    /// Returns the content of the valid proposal with this id.
    pub fn content_of(&self, id: EntryId) -> Option<Content<'_>> {
        self.proposal(id).map(|proposal| self.content(proposal))
    }

    /// Returns the ref move that the valid proposal with this id proposes. Returns `None` if there
    /// is no such proposal, or if it changes the charter.
    pub fn ref_change(&self, id: EntryId) -> Option<&RefProposal> {
        self.content_of(id)?.as_ref_change()
    }

    /// Returns the charter that the valid proposal with this id proposes. Returns `None` if there
    /// is no such proposal, or if it changes a ref.
    pub fn charter_change(&self, id: EntryId) -> Option<&CharterProposal> {
        self.content_of(id)?.as_charter_change()
    }

    /// Returns the subjects of all valid proposals, in order.
    pub fn subjects(&self) -> impl Iterator<Item = &Subject> {
        self.subjects_from(self.by_slot.iter().next().map(|(slot, _)| slot))
    }

    /// Returns the refs that valid proposals are about, in order. Skips all other subjects.
    pub fn proposed_refs(&self) -> impl Iterator<Item = &RefName> {
        // Refs come after all questions.
        let last_question = Slot {
            subject: Subject::Question(EntryId::HIGHEST),
            base: EntryId::HIGHEST,
        };
        self.subjects_from(self.by_slot.key_after(&last_question))
            .filter_map(Subject::ref_name)
    }

    /// Returns the subject of this slot, and all subjects after it.
    fn subjects_from<'a>(&'a self, first: Option<&'a Slot>) -> impl Iterator<Item = &'a Subject> {
        // Slots are sorted by subject, then by base. So the slot after the highest base has the
        // next subject.
        let slots = std::iter::successors(first, |slot| {
            self.by_slot.key_after(&Slot {
                subject: slot.subject.clone(),
                base: EntryId::HIGHEST,
            })
        });
        slots.map(|slot| &slot.subject)
    }

    /// Returns whether an entry or one of its ancestors has the author's withdrawal of a change.
    pub fn shows_withdrawal(&self, entry: EntryIndex, id: EntryId) -> bool {
        self.versions(id)
            .filter_map(|version| self.withdrawals.get(&version))
            .any(|places| self.dag.knows(Place::end_of(entry), places, |_| true))
    }

    /// Returns the last report of each member on each check of a proposal.
    pub fn check_results(&self, proposal: EntryId) -> Vec<CheckResult> {
        let mut results = Vec::new();
        for ((check, member), words) in self.checks.get(&proposal).into_iter().flatten() {
            if let Some(last) = words.last() {
                results.push(CheckResult {
                    check: check.clone(),
                    member: member.clone(),
                    passed: last.value,
                    entry: last.rank.1,
                });
            }
        }
        results
    }

    /// Returns the valid comments on one version of a proposal, each with its entry, in the order of
    /// insertion.
    pub fn comments(&self, proposal: EntryId) -> Vec<(&Entry, &Comment)> {
        let mut comments = Vec::new();
        for place in self.comments.get(&proposal).into_iter().flatten() {
            let entry = self.dag.entry(place.entry);
            if let Some(Statement::Comment(comment)) = entry.statements.get(place.statement) {
                comments.push((entry, comment));
            }
        }
        comments
    }

    /// Returns the entries that review or check a proposal, whether or not that counts, in the
    /// order of insertion.
    pub fn judging(&self, proposal: EntryId) -> impl Iterator<Item = EntryIndex> {
        self.mentions(proposal).filter(move |index| {
            self.dag.entry(*index).statements.iter().any(|it| {
                matches!(it, Statement::Review(_) | Statement::Check(_))
                    && it.proposal() == Some(proposal)
            })
        })
    }

    /// Returns the entries with a statement about a proposal, votes aside, whether or not it counts.
    /// They are in the order of insertion.
    pub fn mentions(&self, proposal: EntryId) -> impl Iterator<Item = EntryIndex> {
        self.mentions.get(&proposal).into_iter().flatten().copied()
    }
}
