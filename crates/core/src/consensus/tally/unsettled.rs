//! The proposals that tools still look at. Each one leaves that set once, so the cost of daily work
//! does not grow with the ledger. No verdict depends on the set.

use std::ops::Range;

use super::Tally;
use super::items::Proposal;
use crate::charter::MemberName;
use crate::id::EntryId;
use crate::ledger::limits::RENEWAL_DISTANCE;

/// For how many decisions of its ref a change stays unsettled. Tools can renew it during the first
/// half. The second half gives its author time to learn that they no longer can.
const HORIZON: usize = 2 * RENEWAL_DISTANCE;

impl Tally {
    /// Returns the proposals that somebody can still do something about, by id.
    ///
    /// Leaves out decided ones, and withdrawn ones for a forge branch. A proposal that has lost its
    /// slot is left out once its change is withdrawn, decided or [dormant](Tally::dormant).
    pub fn unsettled(&self) -> impl Iterator<Item = &Proposal> {
        self.unsettled.keys().filter_map(|id| self.proposal(*id))
    }

    /// Returns whether [`Tally::unsettled`] has a proposal.
    pub fn is_unsettled(&self, id: EntryId) -> bool {
        self.unsettled.contains_key(&id)
    }

    /// Returns the first versions of the changes that were neither decided nor withdrawn, although
    /// their refs have had more than 512 decisions since.
    pub fn dormant(&self) -> impl Iterator<Item = &Proposal> {
        self.dormant
            .iter()
            .filter(|(_, is_dormant)| **is_dormant)
            .filter_map(|(id, _)| self.proposal(*id))
    }

    /// Returns how many [dormant](Tally::dormant) changes a member has. Reads none of them.
    pub fn dormant_count(&self, author: &MemberName) -> usize {
        self.dormant_counts.get(author).copied().unwrap_or(0)
    }

    /// Returns how many decisions the chain of a ref has got since the first version of a change.
    /// Returns 0 for a proposal that is on no such chain.
    pub fn decisions_since(&self, id: EntryId) -> usize {
        match self.proposal(self.first_version(id)) {
            Some(first) if first.slot.subject.ref_name().is_some() && !first.is_for_forge() => {
                let open = self.next_in(first.slot.subject.clone(), first.root);
                self.height(&open).saturating_sub(first.height)
            }
            _ => 0,
        }
    }

    /// Adds a new proposal, unless it is settled from the start.
    pub(super) fn add_unsettled(&mut self, id: EntryId) {
        if let Some(first) = self.proposal(self.first_version(id)) {
            self.unsettled.insert(id, first.height);
        }
        self.settle(id);
    }

    /// Looks again at all versions of a change.
    pub(super) fn settle_versions(&mut self, id: EntryId) {
        for version in Vec::from_iter(self.versions(id)) {
            self.settle(version);
        }
    }

    /// Looks again at the proposals that new decisions at these heights may have made dormant.
    pub(super) fn settle_left_behind(&mut self, heights: Range<usize>) {
        let left_behind: Vec<_> = self
            .unsettled
            .iter()
            .filter(|(_, height)| heights.contains(&height.saturating_add(HORIZON)))
            .map(|(id, _)| *id)
            .collect();
        for id in left_behind {
            self.settle(id);
        }
    }

    /// Forgets a proposal if nobody needs to look at it any more.
    pub(super) fn settle(&mut self, id: EntryId) {
        let Some(proposal) = self.proposal(id) else {
            return;
        };
        if proposal.is_for_forge() {
            // No rival ever ends its slot.
            if self.is_decided(id) || self.is_withdrawn(id) {
                self.unsettled.remove(&id);
            }
            self.update_unfinished(id);
        } else if self.has_lost_slot(proposal) {
            let has_ended = self.was_decided(id) || self.is_withdrawn(id);
            if has_ended || self.decisions_since(id) > HORIZON {
                self.unsettled.remove(&id);
                self.set_dormant(id, !has_ended);
            }
        }
    }

    /// Records whether a first version is dormant. Ignores all other proposals.
    fn set_dormant(&mut self, id: EntryId, is_dormant: bool) {
        let was_dormant = self.dormant.get(&id) == Some(&true);
        if was_dormant != is_dormant
            && self
                .ref_change(id)
                .is_some_and(|it| !it.is_renewal_or_batch())
            && let Some(first) = self.proposals.get(&id)
        {
            let count = self.dormant_counts.entry(first.author.clone()).or_default();
            if is_dormant {
                *count += 1;
            } else {
                *count -= 1;
            }
            self.dormant.insert(id, is_dormant);
        }
    }
}
