//! Forge proposals: their requests, and which of them tools still look at.

use std::collections::BTreeSet;

use super::period::Period;
use crate::charter::MemberName;
use crate::consensus::slot::Slot;
use crate::consensus::tally::{Proposal, Tally};
use crate::id::EntryId;
use crate::ledger::{ForgeStatement, PullRequest, Receipt, Statement};

impl Tally {
    /// Returns whether this is the id of a forge proposal.
    pub fn is_for_forge(&self, id: EntryId) -> bool {
        self.proposal(id).is_some_and(Proposal::is_for_forge)
    }

    /// Returns the request that the entry of a forge proposal names. Returns `None` for a local
    /// change, and for a proposal in direct mode.
    pub fn named_request(&self, id: EntryId) -> Option<&PullRequest> {
        self.named_request_of(self.proposal(id)?)
    }

    pub(in crate::consensus) fn named_request_of(
        &self,
        proposal: &Proposal,
    ) -> Option<&PullRequest> {
        match self.dag.entry(proposal.place.entry).statements.get(1)? {
            Statement::Forge(ForgeStatement::Request(request))
                if request.proposal.is_none() && proposal.is_for_forge() =>
            {
                Some(request)
            }
            _ => None,
        }
    }

    /// Returns the request to show for a forge proposal: the one that its entry names, or else the
    /// lowest one to which a member has bound it. Returns `None` if it has none yet.
    pub fn request_of(&self, id: EntryId) -> Option<&PullRequest> {
        if let Some(named) = self.named_request(id) {
            return Some(named);
        }
        let bound = self.requests_for(id).into_iter();
        let first = bound.min_by_key(|it| (it.statement.number, self.rank(it.place)))?;
        Some(first.statement)
    }

    /// Returns the member whose account opened the request that a proposal names, as the
    /// proposal's own charter has it.
    pub(in crate::consensus) fn account_holder(&self, proposal: &Proposal) -> Option<&MemberName> {
        let request = self.named_request_of(proposal)?;
        let charter = &self.dag.charter(proposal.charter)?.charter;
        charter.forge().member_with(&request.account)
    }

    /// Returns the proposals for which [`Tally::request_of`] has this number, by id.
    pub fn proposals_of_request(&self, period: &Period, number: u64) -> Vec<EntryId> {
        let claimed = self.requests.get(&(period.key(), number));
        let ids = claimed.into_iter().flatten().copied();
        ids.filter(|id| self.request_of(*id).is_some_and(|it| it.number == number))
            .collect()
    }

    /// Returns all proposals of the request of a forge proposal, by id. The list is empty if the
    /// proposal has no request.
    ///
    /// A local change counts for every request to which a member has bound it. Otherwise a faulty
    /// member could take it away from the objections of its true request.
    pub fn proposals_of_same_request(&self, id: EntryId) -> Vec<EntryId> {
        let Some(period) = self.period_of(id) else {
            return Vec::new();
        };
        let mut proposals = BTreeSet::new();
        for number in self.request_numbers(id) {
            let claimed = self.requests.get(&(period.key(), number));
            for other in claimed.into_iter().flatten() {
                if self
                    .named_request(*other)
                    .is_none_or(|it| it.number == number)
                {
                    proposals.insert(*other);
                }
            }
        }
        proposals.into_iter().collect()
    }

    /// Returns the number that the entry of a proposal names, or else all to which it is bound.
    fn request_numbers(&self, id: EntryId) -> BTreeSet<u64> {
        if let Some(named) = self.named_request(id) {
            return BTreeSet::from([named.number]);
        }
        let bound = self.requests_for(id).into_iter();
        bound.map(|it| it.statement.number).collect()
    }

    /// Returns the forge proposals of all periods that are the same change as this one, by id. The
    /// list is empty for an empty change.
    pub fn forge_proposals_of_same_change(&self, id: EntryId) -> Vec<EntryId> {
        let same = self.key_of_change(id);
        let ids = same.and_then(|change| self.forge_changes.get(&change));
        ids.into_iter().flatten().copied().collect()
    }

    /// Returns the receipts in the entry of a forge proposal, whether or not they count.
    pub fn receipts_in(&self, id: EntryId) -> Vec<&Receipt> {
        let Some(proposal) = self.proposal(id) else {
            return Vec::new();
        };
        let mut receipts = Vec::new();
        for statement in &self.dag.entry(proposal.place.entry).statements {
            if let Statement::Forge(ForgeStatement::Receipt(receipt)) = statement {
                receipts.push(receipt);
            }
        }
        receipts
    }

    /// Returns whether a forge proposal proposes what the forge has merged already.
    pub fn is_follow_up(&self, id: EntryId) -> bool {
        self.is_for_forge(id) && !self.receipts_in(id).is_empty()
    }

    /// Returns the forge proposals of the present periods that tools still look at, by id.
    ///
    /// Leaves out those that a least quorum has revoked, which includes the merged ones. Also
    /// leaves out withdrawn proposals that need no revocation, and decided follow-ups. A proposal
    /// with a prevote quorum stays until it is decided.
    pub fn unfinished(&self) -> impl Iterator<Item = &Proposal> {
        let proposals = self.unfinished.iter().filter_map(|id| self.proposal(*id));
        proposals.filter(|it| self.root(self.charter_in_force(), &it.slot.subject) == Some(it.root))
    }

    /// Returns whether tools still look at a forge proposal of any period.
    pub fn is_unfinished(&self, id: EntryId) -> bool {
        self.unfinished.contains(&id)
    }

    /// Returns whether a slot can be decided next under the charter in force: it is the end of its
    /// chain, or belongs to a forge proposal of the present period.
    pub fn is_next(&self, slot: &Slot) -> bool {
        match self.proposal(slot.base) {
            Some(own) if own.is_for_forge() => {
                self.root(self.charter_in_force(), &slot.subject) == Some(own.root)
            }
            _ => self.next_slot(&slot.subject).as_ref() == Some(slot),
        }
    }
}
