//! The rules for votes (`ledger-spec/deciding.md`, section 3). Each rule reads the vote, its charter
//! and its ancestors. So later entries change no verdict.

use super::agreement::{agreement_statement, pre_authentication_encoding};
use super::discount::Discount;
use super::hand_over::Inheritance;
use super::tally::{Proposal, Tally};
use super::vote_context::VoteContext;
use super::weakened::{lock_unless_mutated, unless_mutated};
use crate::id::EntryId;
use crate::ledger::{Phase, Place, Precommit, Prevote, Round, VoteStatement};

impl Tally {
    /// Judges a prevote. The checks have the order of the conditions in section 3.
    pub(super) fn judge_prevote(&self, vote: &Prevote, at: Place) -> Result<(), Discount> {
        let vote = VoteStatement {
            phase: Phase::Prevote,
            round: vote.round,
            proposal: vote.proposal,
        };
        let case = self.open_case(vote, at)?;
        check_order(&case)?;
        unless_mutated(check_entered(&case))?;
        unless_mutated(check_support(&case))?;
        lock_unless_mutated(&case, check_lock(&case))?;
        check_hand_over(&case)
    }

    /// Judges a precommit, except for its agreement signature.
    pub(super) fn judge_precommit(
        &self,
        proposal: EntryId,
        round: Round,
        at: Place,
    ) -> Result<(), Discount> {
        let vote = VoteStatement {
            phase: Phase::Precommit,
            round,
            proposal,
        };
        let case = self.open_case(vote, at)?;
        check_order(&case)?;
        unless_mutated(check_entered(&case))?;
        unless_mutated(check_prevote_quorum(&case))
    }

    /// Checks that the signature of a precommit is its author's, over the agreement statement.
    pub(super) fn check_agreement_signature(
        &self,
        vote: &Precommit,
        at: Place,
    ) -> Result<(), Discount> {
        let entry = self.dag.entry(at.entry);
        let charter = self.dag.charter(entry.charter);
        let author = charter.and_then(|node| node.charter.member(&entry.member));
        let statement = agreement_statement(self, entry.charter, vote.proposal, vote.round);
        let (Some(author), Some(body)) = (author, statement) else {
            return unless_mutated(Err(Discount::BadAgreementSignature));
        };
        let signed = pre_authentication_encoding(&body);
        if author.key.verifies(&signed, &vote.signature) {
            Ok(())
        } else {
            unless_mutated(Err(Discount::BadAgreementSignature))
        }
    }

    /// Checks conditions 1 to 5, which do not depend on the round, and collects what the further
    /// conditions read.
    fn open_case(&self, vote: VoteStatement, at: Place) -> Result<VoteContext<'_>, Discount> {
        let entry = self.dag.entry(at.entry);
        let (member, charter) = (&entry.member, entry.charter);
        let electorate = self.electorate(charter, at)?;
        let proposal = self.known_proposal(vote.proposal, at)?;
        let slot = &proposal.slot;
        if self.root(charter, &slot.subject) != Some(proposal.root) {
            return Err(Discount::NotProtected);
        }
        self.check_base(charter, proposal, at)?;
        if !electorate.votes(member) {
            return Err(Discount::NotAVoter);
        }
        if !slot.subject.is_charter() && self.is_frozen(member, charter, at) {
            unless_mutated(Err(Discount::Frozen))?;
        }
        let inheritance = self.inheritance(charter, slot, at);
        if matches!(inheritance, Inheritance::Decided(decided) if decided != proposal.id) {
            return Err(Discount::SlotDecided);
        }
        let ballots = self.ballots.get(slot);
        Ok(VoteContext {
            tally: self,
            member,
            charter,
            electorate,
            proposal,
            phase: vote.phase,
            round: vote.round,
            ballot: ballots.and_then(|ballots| ballots.get(&charter)),
            inheritance,
            at,
        })
    }

    /// Checks that the base of the slot is decided among the ancestors of the vote. The slot of a
    /// charter change must have the vote's charter as its base.
    fn check_base(&self, charter: EntryId, proposal: &Proposal, at: Place) -> Result<(), Discount> {
        let base = proposal.slot.base;
        if proposal.slot.subject.is_charter() {
            return if base == charter {
                Ok(())
            } else {
                Err(Discount::WrongBase)
            };
        }
        // The root of a ref is a charter of the lineage, and decided because the vote's charter is.
        // The root of an answer is its question, which the proposal knows. A stacked proposal is its
        // own base, so no vote for it counts.
        if base == proposal.root || proposal.is_for_forge() || self.decided_before(base, at) {
            return Ok(());
        }
        Err(Discount::BaseNotDecided)
    }
}

/// Rule 4: the member has not voted in a later round, nor for another proposal in this round and
/// phase.
fn check_order(case: &VoteContext<'_>) -> Result<(), Discount> {
    for (voted, votes) in case.ballot.into_iter().flatten() {
        if *voted > case.round && votes.has_voted(&case.tally.dag, case.member, case.at) {
            let (voted, round) = (*voted, case.round);
            unless_mutated(Err(Discount::RoundWentBack { voted, round }))?;
        }
    }
    let Some(votes) = case.votes_in(case.round) else {
        return Ok(());
    };

    if case.has_voted_for(votes.phase(case.phase), |other| other != case.proposal.id) {
        return unless_mutated(Err(Discount::SecondVote));
    }
    Ok(())
}

/// Rule 5a: q members have voted in the round before.
fn check_entered(case: &VoteContext<'_>) -> Result<(), Discount> {
    let Some(before) = case.round.previous() else {
        return Ok(());
    };
    let votes = case.votes_in(before);
    let voters = votes.map_or(0, |votes| votes.voters_before(&case.tally.dag, case.at));
    if voters >= case.quorum() {
        return Ok(());
    }
    Err(Discount::RoundNotEntered { before, voters })
}

/// Rule 1: the proposal is accepted, or something else supports the prevote.
fn check_support(case: &VoteContext<'_>) -> Result<(), Discount> {
    let id = case.proposal.id;
    let Some(conditions) = case.tally.conditions(case.charter, case.proposal) else {
        return Err(Discount::CharterNotDecided);
    };
    let is_inherited = match case.inheritance {
        Inheritance::Bound(other) | Inheritance::Decided(other) => other == id,
        Inheritance::Nothing => false,
    };
    if conditions.are_met(Some(case.at))
        || case.has_quorum_within(Round::FIRST..case.round)
        || case
            .own_lock()
            .is_some_and(|(_, locked)| locked.contains(&id))
        || is_inherited
    {
        return Ok(());
    }
    let approvals = conditions.approvers(Some(case.at)).len();
    Err(Discount::NotApproved { approvals })
}

/// Rule 4: q prevotes for the proposal, all of one round above the lock's and below the vote's,
/// release each lock on another proposal.
fn check_lock(case: &VoteContext<'_>) -> Result<(), Discount> {
    let Some((locked_in, locked)) = case.own_lock() else {
        return Ok(());
    };
    let Some(other) = locked.iter().find(|locked| **locked != case.proposal.id) else {
        return Ok(());
    };
    let first = locked_in.next();
    if first.is_some_and(|first| case.has_quorum_within(first..case.round)) {
        return Ok(());
    }
    Err(Discount::Locked {
        proposal: *other,
        round: locked_in,
    })
}

/// Rule 6: a handed-down proposal binds like a lock below round 0.
fn check_hand_over(case: &VoteContext<'_>) -> Result<(), Discount> {
    match case.inheritance {
        Inheritance::Bound(other)
            if other != case.proposal.id && !case.has_quorum_within(Round::FIRST..case.round) =>
        {
            Err(Discount::HandedDown(other))
        }
        _ => Ok(()),
    }
}

/// Rule 2: q members have prevoted the proposal in this round.
fn check_prevote_quorum(case: &VoteContext<'_>) -> Result<(), Discount> {
    if case.has_prevote_quorum(case.round) {
        Ok(())
    } else {
        Err(Discount::NoPrevoteQuorum)
    }
}
