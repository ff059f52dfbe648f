//! What a tally stores about proposals and votes.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::charter::MemberName;
use crate::consensus::casts::Casts;
use crate::consensus::discount::Discount;
use crate::consensus::slot::Slot;
use crate::id::EntryId;
use crate::ledger::{Dag, Phase, Place, Round};

/// A valid proposal.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Proposal {
    /// The id of the proposal: the id of its entry.
    pub id: EntryId,
    /// The member whose entry makes the proposal.
    pub proposer: MemberName,
    /// The member that answers for the change: the proposer of its first version.
    pub author: MemberName,
    /// The charter under which the proposal is made.
    pub charter: EntryId,
    /// The slot in which the proposal competes with its rivals.
    pub slot: Slot,
    /// The charter at which the chain of the slot starts.
    pub root: EntryId,
    /// The base of the ground of a stacked proposal. `None` for all others.
    pub(crate) ground: Option<EntryId>,
    /// How many decisions of the chain come before the slot, or before the ground.
    pub height: usize,
    /// How many changes these decisions have brought. A batch brings several.
    pub(crate) changes_before: usize,
    /// The position of the statement in the ledger.
    pub place: Place,
}

/// A vote that was cast, whether or not it counts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Vote {
    /// The phase of the vote.
    pub phase: Phase,
    /// The round of the vote.
    pub round: Round,
    /// The proposal that the vote is for.
    pub proposal: EntryId,
    /// The position of the statement in the ledger.
    pub place: Place,
    /// Whether the vote counts.
    pub counts: bool,
}

/// A statement that does not count.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Discounted {
    /// The position of the statement in the ledger.
    pub place: Place,
    /// The reason why the statement does not count.
    pub discount: Discount,
}

/// The valid votes of one round.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(in crate::consensus) struct RoundVotes {
    pub(in crate::consensus) prevotes: Casts,
    pub(in crate::consensus) precommits: Casts,
}

impl RoundVotes {
    pub(in crate::consensus) fn phase(&self, phase: Phase) -> &Casts {
        match phase {
            Phase::Prevote => &self.prevotes,
            Phase::Precommit => &self.precommits,
        }
    }

    /// Returns whether a vote of the member, of either phase, is known to the statement at `at`.
    pub(in crate::consensus) fn has_voted(
        &self,
        dag: &Dag,
        member: &MemberName,
        at: Place,
    ) -> bool {
        [&self.prevotes, &self.precommits]
            .iter()
            .any(|casts| casts.knows_cast(dag, member, at, |_| true))
    }

    /// Returns how many members have a vote, of either phase, that is known to the statement at
    /// `at`.
    pub(in crate::consensus) fn voters_before(&self, dag: &Dag, at: Place) -> usize {
        let voters: BTreeSet<_> = self
            .prevotes
            .members()
            .chain(self.precommits.members())
            .collect();
        voters
            .into_iter()
            .filter(|member| self.has_voted(dag, member, at))
            .count()
    }
}

/// The valid votes of one slot under one charter, by round.
pub(in crate::consensus) type Ballot = BTreeMap<Round, RoundVotes>;
