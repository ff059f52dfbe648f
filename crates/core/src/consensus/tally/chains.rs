//! Chains: which decisions follow each other, and what is decided next.

use std::collections::BTreeSet;

use super::Tally;
use super::items::Proposal;
use crate::charter::ProposedCharter;
use crate::consensus::slot::{Slot, Subject};
use crate::id::EntryId;

/// The decided proposals of a subject, in order, and the end of the chain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Chain {
    /// The charter at which the chain starts.
    pub root: EntryId,
    /// The decided proposals, the first one first.
    pub decided: Vec<EntryId>,
    /// The first slot that does not have exactly one decision.
    pub next: Slot,
    /// The decisions of the next slot if there are several: agreement is broken there. Otherwise
    /// the list is empty.
    pub rivals: Vec<EntryId>,
}

impl Tally {
    /// Returns the chain of the charter. The last charter of this chain is in force.
    pub fn charter_chain(&self) -> Chain {
        self.walk(Subject::Charter, self.dag.ledger())
    }

    /// Returns the charter in force: the last charter of the charter's chain.
    pub fn charter_in_force(&self) -> EntryId {
        self.next_in(Subject::Charter, self.dag.ledger()).base
    }

    /// Returns the chain of a subject under the charter in force. Returns `None` if that charter
    /// does not protect the ref.
    pub fn chain(&self, subject: &Subject) -> Option<Chain> {
        Some(self.walk(
            subject.clone(),
            self.root(self.charter_in_force(), subject)?,
        ))
    }

    /// Returns the slot at which [`Tally::chain`] ends. Returns `None` if the charter in force does
    /// not protect the ref.
    pub fn next_slot(&self, subject: &Subject) -> Option<Slot> {
        Some(self.next_in(
            subject.clone(),
            self.root(self.charter_in_force(), subject)?,
        ))
    }

    /// Returns the slot that is decided next for each ref that valid proposals are about.
    pub fn next_ref_slots(&self) -> impl Iterator<Item = Slot> {
        self.proposed_refs()
            .filter_map(|name| self.next_slot(&Subject::Ref(name.clone())))
    }

    /// Returns the decided proposals of [`Tally::chain`], the last one first. The iterator looks
    /// each proposal up only when it reaches it. Returns `None` if the charter in force does not
    /// protect the ref.
    pub fn decisions_back<'a>(
        &'a self,
        subject: &Subject,
    ) -> Option<impl Iterator<Item = &'a Proposal> + use<'a>> {
        Some(self.behind(self.next_slot(subject)?))
    }

    pub(in crate::consensus) fn next_in(&self, subject: Subject, root: EntryId) -> Slot {
        let chain = (subject, root);
        let base = self.heads.get(&chain).copied().unwrap_or(root);
        Slot {
            subject: chain.0,
            base,
        }
    }

    fn walk(&self, subject: Subject, root: EntryId) -> Chain {
        let next = self.next_in(subject, root);
        let mut decided: Vec<_> = self.behind(next.clone()).map(|p| p.id).collect();
        decided.reverse();
        // The chain goes past a slot with one decision. So these are none or several.
        let rivals = self.decided_in(&next);
        Chain {
            root,
            decided,
            next,
            rivals,
        }
    }

    /// Returns the root of a subject under `charter`. Returns `None` if `charter` does not protect
    /// the ref, or if the question is not known.
    ///
    /// The root of a ref is the first charter of the lineage that has protected the ref without a
    /// gap, and in the same mode, up to `charter`. The root of the charter's own chain is the first
    /// charter. The root of a question is the question itself.
    pub(in crate::consensus) fn root(
        &self,
        charter: EntryId,
        subject: &Subject,
    ) -> Option<EntryId> {
        match subject {
            Subject::Charter => Some(self.dag.ledger()),
            Subject::Question(id) => self.questions.contains_key(id).then_some(*id),
            Subject::Ref(name) => {
                let mode = self.dag.charter(charter)?.charter.forge().branch(name);
                let protecting = self.dag.lineage(charter).take_while(|(_, node)| {
                    node.charter.protects(name) && node.charter.forge().branch(name) == mode
                });
                protecting.last().map(|(id, _)| id)
            }
        }
    }

    /// Returns the decided proposals of the chain before a slot, the latest first.
    ///
    /// The root ends the chain. The root may be a proposal too, but a proposal of a charter. A forge
    /// proposal or a stacked one is the base of its own slot, and is on no chain.
    pub(in crate::consensus) fn behind(&self, slot: Slot) -> impl Iterator<Item = &Proposal> {
        let last = self.proposal(slot.base);
        std::iter::successors(last, |later| self.proposal(later.slot.base)).take_while(
            move |decided| decided.slot.subject == slot.subject && decided.slot.base != decided.id,
        )
    }

    /// Returns the decisions about refs that are on no chain of the charter in force. The ref is no
    /// longer protected, or was not for a while, or agreement is broken. Leaves out clearances.
    pub fn decided_elsewhere(&self) -> Vec<EntryId> {
        if !self.broken.is_empty() {
            let chains = self.proposed_refs().filter_map(|name| {
                let subject = Subject::Ref(name.clone());
                Some(self.chain(&subject)?.decided)
            });
            let on_chains: BTreeSet<_> = chains.flatten().collect();
            let decided = self.sources.iter().map(|(id, _)| *id);
            return decided
                .filter(|id| !on_chains.contains(id) && self.ref_change(*id).is_some())
                .filter(|id| !self.is_for_forge(*id))
                .collect();
        }
        // Every decision is on the chain of its root. So chains with other roots have the rest.
        let charter = self.charter_in_force();
        let last_question = (Subject::Question(EntryId::HIGHEST), EntryId::HIGHEST);
        let heads = self.heads.iter_from(&last_question);
        let of_refs = heads.filter(|((subject, _), _)| subject.ref_name().is_some());
        let others =
            of_refs.filter(|((subject, root), _)| self.root(charter, subject) != Some(*root));
        let chains = others.map(|((subject, _), head)| Slot {
            subject: subject.clone(),
            base: *head,
        });
        chains
            .flat_map(|end| self.behind(end))
            .map(|proposal| proposal.id)
            .collect()
    }

    /// Returns the format version of a decided charter that this program does not know. Returns
    /// `None` if there is no such charter. If there is one, no verdict may be given
    /// (UPGRADE_NEEDED).
    pub fn upgrade_needed(&self) -> Option<u64> {
        let slots = self
            .by_slot
            .iter()
            .take_while(|(slot, _)| slot.subject.is_charter());
        slots
            .flat_map(|(_, rivals)| rivals)
            .filter(|id| self.is_decided(**id))
            .find_map(|id| match &self.charter_change(*id)?.charter {
                ProposedCharter::Newer { version, .. } => Some(*version),
                ProposedCharter::Known(_) if self.dag.charter(*id).is_some() => None,
                // It changes more than the version, so it is no upgrade.
                ProposedCharter::Known(charter) => Some(charter.version().number),
            })
    }
}
