//! Rules that a test has taken away or weakened (`mutation.rs`). The files with the rules do not
//! know these switches. In a release build each function here returns the answer of the rule.

use std::collections::BTreeSet;

use super::discount::Discount;
use super::hand_over::Inheritance;
use super::slot::Slot;
use super::tally::Tally;
use super::vote_context::VoteContext;
use crate::charter::{Charter, Version};
use crate::id::EntryId;
use crate::ledger::{Place, Round};
use crate::mutation::Mutation;

/// Returns the verdict of a rule, unless a test has taken the rule away.
pub(super) fn unless_mutated(verdict: Result<(), Discount>) -> Result<(), Discount> {
    let Err(discount) = &verdict else {
        return Ok(());
    };
    let rule = match discount {
        Discount::NotARenewal | Discount::NotABatch => Mutation::Carrying,
        Discount::NoAnswerCited(_) => Mutation::CitedAnswer,
        Discount::Frozen => Mutation::Freeze,
        Discount::RoundWentBack { .. } => Mutation::MonotoneRounds,
        Discount::SecondVote => Mutation::OneVoteARound,
        Discount::RoundNotEntered { .. } => Mutation::Entering,
        Discount::NotApproved { .. } => Mutation::Approvals,
        Discount::Locked { .. } => Mutation::Lock,
        Discount::NoPrevoteQuorum => Mutation::PrevoteQuorum,
        Discount::BadAgreementSignature => Mutation::AgreementSignature,
        _ => return verdict,
    };
    if rule.is_active() { Ok(()) } else { verdict }
}

/// Returns what a charter's format version allows, without what a test has taken away.
pub(super) fn version_unless_mutated(charter: &Charter) -> Version {
    let mut version = charter.version();
    version.checks_batches &= !Mutation::ChecksOnBatches.is_active();
    version.knows_earlier_authors &= !Mutation::EarlierAuthors.is_active();
    version
}

/// Returns the verdict on a lock, unless a test lets fewer or other prevotes release it.
pub(super) fn lock_unless_mutated(
    case: &VoteContext<'_>,
    verdict: Result<(), Discount>,
) -> Result<(), Discount> {
    match verdict {
        Err(Discount::Locked { round, .. }) if has_weak_release(case, round) => Ok(()),
        verdict => unless_mutated(verdict),
    }
}

fn has_weak_release(case: &VoteContext<'_>, locked_in: Round) -> bool {
    let by_later = Mutation::UnlockByLater.is_active();
    let by_fewer = Mutation::UnlockByQuorum.is_active();
    let by_several_rounds = Mutation::UnlockByOneRound.is_active();
    if !by_later && !by_fewer && !by_several_rounds {
        return false;
    }
    let first = if by_later {
        Some(Round::FIRST)
    } else if by_several_rounds {
        Some(locked_in)
    } else {
        locked_in.next()
    };
    let Some(first) = first else {
        return false;
    };
    let quorum = case.quorum() - usize::from(by_fewer);
    let mut together = BTreeSet::new();
    let mut most = 0;
    for (round, votes) in case.ballot.into_iter().flatten() {
        if (first..case.round).contains(round) {
            let prevoted: BTreeSet<_> = case.supporters_in(&votes.prevotes).collect();
            most = most.max(prevoted.len());
            together.extend(prevoted);
        }
    }
    most >= quorum || (by_several_rounds && together.len() >= quorum)
}

impl Tally {
    /// Returns how earlier charters bind votes in a slot, by the ancestors of `at` (rule 6).
    pub(super) fn inheritance(&self, charter: EntryId, slot: &Slot, at: Place) -> Inheritance {
        if Mutation::HandOver.is_active() {
            Inheritance::Nothing
        } else {
            self.hand_over(charter, slot, at)
        }
    }
}
