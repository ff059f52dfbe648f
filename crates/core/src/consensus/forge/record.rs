//! Judges forge proposals and the statements about forge branches, and indexes those that count
//! (`ledger-spec/pull-requests.md`, sections 4 and 5).

use super::period::Period;
use crate::consensus::discount::Discount;
use crate::consensus::tally::{Proposal, Tally};
use crate::id::EntryId;
use crate::ledger::{ForgeStatement, Place, RefProposal, Tip};

impl Tally {
    /// Judges a statement about a forge branch and records it. Returns an error if the statement
    /// does not count.
    pub(in crate::consensus) fn record_forge_statement(
        &mut self,
        statement: &ForgeStatement,
        at: Place,
    ) -> Result<(), Discount> {
        let entry = self.dag.entry(at.entry);
        let charter = entry.charter;
        self.electorate(charter, at)?;
        let proposal = match statement {
            ForgeStatement::Request(request) => Some(request.proposal.unwrap_or(entry.id)),
            ForgeStatement::Tip(tip) => tip.proposal,
            ForgeStatement::Revoke(revoke) => Some(revoke.proposal),
            ForgeStatement::Receipt(receipt) => Some(receipt.proposal),
            ForgeStatement::Acknowledge(_) => None,
        };
        let mut of_proposal = None;
        if let Some(id) = proposal {
            self.known_proposal(id, at)?;
            of_proposal = Some(self.period_of(id).ok_or(Discount::NotProtected)?);
        }
        let period = match statement {
            ForgeStatement::Tip(tip) => Some(self.judge_tip(tip, of_proposal, at)?),
            ForgeStatement::Acknowledge(acknowledge) => {
                self.require_owner(at)?;
                self.period_under(charter, &acknowledge.name)
            }
            ForgeStatement::Revoke(revoke) => {
                if revoke.veto {
                    self.require_owner(at)?;
                } else {
                    self.require_voter(at)?;
                }
                of_proposal
            }
            ForgeStatement::Request(_) | ForgeStatement::Receipt(_) => of_proposal,
        };
        // Nothing reads a statement that was signed outside of its period.
        if let Some(period) = period
            && self.period_under(charter, &period.name).as_ref() == Some(&period)
        {
            self.index_forge_statement(statement, (&period, proposal), at);
        }
        Ok(())
    }

    /// Returns the period of a tip that counts. `of_proposal` is the period of its proposal.
    fn judge_tip(
        &self,
        tip: &Tip,
        of_proposal: Option<Period>,
        at: Place,
    ) -> Result<Period, Discount> {
        let charter = self.dag.entry(at.entry).charter;
        let period = self.period_under(charter, &tip.name);
        let period = period.ok_or(Discount::NotProtected)?;
        if of_proposal.is_some_and(|it| it != period) {
            return Err(Discount::NotProtected);
        }
        self.require_voter(at)?;
        if let Some(id) = tip.proposal {
            let conditions = self.conditions(charter, self.known_proposal(id, at)?);
            let conditions = conditions.ok_or(Discount::CharterNotDecided)?;
            if !conditions.are_met(Some(at)) {
                let approvals = conditions.approvers(Some(at)).len();
                return Err(Discount::NotApproved { approvals });
            }
        }
        Ok(period)
    }

    fn require_voter(&self, at: Place) -> Result<(), Discount> {
        let entry = self.dag.entry(at.entry);
        if self.electorate(entry.charter, at)?.votes(&entry.member) {
            Ok(())
        } else {
            Err(Discount::NotAVoter)
        }
    }

    fn require_owner(&self, at: Place) -> Result<(), Discount> {
        let entry = self.dag.entry(at.entry);
        let electorate = self.electorate(entry.charter, at)?;
        if electorate.may_override(&entry.member) {
            Ok(())
        } else {
            Err(Discount::NotAnOverrider)
        }
    }

    fn index_forge_statement(
        &mut self,
        statement: &ForgeStatement,
        (period, proposal): (&Period, Option<EntryId>),
        at: Place,
    ) {
        self.forge_log.push(at);
        let key = period.key();
        match statement {
            ForgeStatement::Request(request) => {
                let proposals = self.requests.or_default((key, request.number));
                proposals.extend(proposal);
            }
            ForgeStatement::Tip(tip) => self.tips.or_default((key, Some(tip.commit))).push(at),
            ForgeStatement::Receipt(receipt) => {
                let after = Some(receipt.after);
                self.receipts.or_default((key, after)).push(at);
            }
            ForgeStatement::Revoke(revoke) if !revoke.veto => {}
            ForgeStatement::Revoke(_) | ForgeStatement::Acknowledge(_) => {
                self.by_owners.or_default(key).push(at);
            }
        }
        if let Some(id) = proposal {
            self.about_forge_proposals.or_default(id).push(at);
            self.update_unfinished(id);
        }
    }

    /// Indexes a valid forge proposal by its change.
    pub(in crate::consensus) fn record_forge_proposal(&mut self, id: EntryId) {
        if let Some(change) = self.key_of_change(id) {
            self.forge_changes.or_default(change).insert(id);
        }
    }

    /// Updates the indexes of a forge proposal after a vote for it that counts.
    pub(in crate::consensus) fn record_forge_vote(&mut self, id: EntryId) {
        let ballots = self.proposal(id).and_then(|it| self.ballots.get(&it.slot));
        let rounds = ballots.into_iter().flat_map(|it| it.values()).flatten();
        if rounds.count() > 1 {
            self.voted_again.insert(id);
        }
        self.update_unfinished(id);
    }

    /// Notes whether tools still look at a forge proposal: see [`Tally::unfinished`].
    pub(in crate::consensus) fn update_unfinished(&mut self, id: EntryId) {
        let is_over = self.is_withdrawn(id) || (self.is_follow_up(id) && self.is_decided(id));
        let is_finished = self.are_from_least_quorum(self.revocations(id))
            || (is_over && !self.are_from_more_than_f(self.tips_for(id)));
        // A request can be merged and revoked before its last precommit, and its receipt needs the
        // decision.
        let lacks_precommits =
            !self.is_decided(id) && self.proposal(id).is_some_and(|it| self.is_past_doubt(it));
        if is_finished && !lacks_precommits {
            self.unfinished.remove(&id);
        } else {
            self.unfinished.insert(id);
        }
    }
}

impl Proposal {
    /// Returns whether the proposal is for a branch that a forge merges. It has a slot of its own.
    pub fn is_for_forge(&self) -> bool {
        self.slot.base == self.id && !self.is_stacked()
    }
}

/// Checks that a forge proposal moves its branch forward, and builds on the root.
pub(in crate::consensus) fn check_base(
    change: &RefProposal,
    root: EntryId,
) -> Result<(), Discount> {
    let is_move = change.from.is_some() && change.to.is_some() && !change.rewrite;
    if is_move && change.base == root {
        Ok(())
    } else {
        Err(Discount::WrongBase)
    }
}

/// Checks that a forge proposal takes no approvals over from other proposals.
pub(in crate::consensus) fn check_is_first_version(change: &RefProposal) -> Result<(), Discount> {
    if change.renews.is_some() {
        return Err(Discount::NotARenewal);
    }
    if change.is_batch() {
        return Err(Discount::NotABatch);
    }
    Ok(())
}
