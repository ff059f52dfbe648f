//! An index from commits to the decisions that brought them into a ref. It saves a search of all
//! decisions.

use super::slot::{Slot, Subject};
use super::tally::{Proposal, Tally};
use crate::charter::RefName;
use crate::id::{EntryId, Oid};

impl Tally {
    /// Indexes the values of the decisions that have joined the chain of this root. The chain ended
    /// at `before`, and ends at `now`.
    pub(super) fn record_values(&mut self, root: EntryId, before: &Slot, now: &Slot) {
        let new: Vec<_> = self
            .behind(now.clone())
            .take_while(|decided| decided.id != before.base)
            .map(|decided| (decided.id, decided.slot.base, decided.height))
            .collect();
        for (id, base, height) in new.into_iter().rev() {
            self.record_values_of(id);
            if self.is_break(id, base) {
                self.breaks.insert((now.subject.clone(), root), height);
            }
        }
    }

    /// Indexes the value of a decision, and the values that it takes over from other proposals.
    fn record_values_of(&mut self, id: EntryId) {
        let parts = self.parts(id).iter().copied();
        let brought: Vec<_> = parts.chain([id]).collect();
        for part in brought {
            for version in [self.first_version(part), part] {
                let change = self.ref_change(version);
                let value = change.and_then(|change| Some((change.to?, change.name.clone())));
                if let Some(value) = value {
                    self.by_value.insert(value, id);
                }
            }
        }
    }

    /// Returns whether the value after a decision need not contain the value before it.
    fn is_break(&self, id: EntryId, base: EntryId) -> bool {
        let before = self.ref_change(base).and_then(|change| change.to);
        self.ref_change(id)
            .is_some_and(|change| change.rewrite || change.to.is_none() || change.from != before)
    }

    /// Returns a decision that may have let this commit into a ref. If it did, no later decision let
    /// the commit in again.
    ///
    /// Finds only commits that are the value of a proposal. Compare the values before and after the
    /// decision: the ref may have had the commit before.
    pub fn decision_with(&self, name: &RefName, commit: Oid) -> Option<&Proposal> {
        let proposal = self.proposal(*self.by_value.get(&(commit, name.clone()))?)?;
        let subject = Subject::Ref(name.clone());
        let latest = self.decisions_back(&subject)?.next()?;
        let last_break = self.breaks.get(&(subject, latest.root)).copied();
        let is_on_chain = proposal.root == latest.root && proposal.height <= latest.height;
        let is_kept = last_break.is_none_or(|height| height <= proposal.height);
        (is_on_chain && is_kept && self.broken_slots().next().is_none()).then_some(proposal)
    }
}
