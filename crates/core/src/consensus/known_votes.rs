//! The votes of a slot that one member knows, by round.

use std::collections::{BTreeMap, BTreeSet};

use super::draft::Draft;
use super::slot::Slot;
use crate::charter::MemberName;
use crate::id::EntryId;
use crate::ledger::{Phase, Round};

/// The votes of a slot under one charter.
#[derive(Default)]
pub(super) struct KnownVotes {
    pub(super) rounds: BTreeMap<Round, RoundOfVotes>,
}

/// The votes of one round.
#[derive(Default)]
pub(super) struct RoundOfVotes {
    pub(super) voters: BTreeSet<MemberName>,
    pub(super) prevotes: BTreeMap<EntryId, BTreeSet<MemberName>>,
    pub(super) precommits: BTreeMap<EntryId, BTreeSet<MemberName>>,
}

impl KnownVotes {
    /// Returns the votes that a draft knows, under its charter.
    pub(super) fn of(draft: &Draft, slot: &Slot) -> Self {
        let ballots = draft.tally.ballots.get(slot);
        let ballot = ballots.and_then(|ballots| ballots.get(&draft.charter));
        let mut known = Self::default();
        for (round, votes) in ballot.into_iter().flatten() {
            for phase in [Phase::Prevote, Phase::Precommit] {
                for cast in votes.phase(phase).known(&draft.tally.dag, draft.place()) {
                    let seen = known.rounds.entry(*round).or_default();
                    seen.voters.insert(cast.member.clone());
                    let of_phase = match phase {
                        Phase::Prevote => &mut seen.prevotes,
                        Phase::Precommit => &mut seen.precommits,
                    };
                    let supporters = of_phase.entry(cast.proposal).or_default();
                    supporters.insert(cast.member.clone());
                }
            }
        }
        known
    }

    /// Returns how many members have voted in the round.
    pub(super) fn voters_in(&self, round: Round) -> usize {
        self.rounds.get(&round).map_or(0, |seen| seen.voters.len())
    }
}

impl RoundOfVotes {
    /// Returns the proposal that a quorum has prevoted. Returns `None` if there is none.
    pub(super) fn prevote_quorum(&self, quorum: usize) -> Option<EntryId> {
        let mut prevoted = self.prevotes.iter();
        let (id, _) = prevoted.find(|(_, members)| members.len() >= quorum)?;
        Some(*id)
    }

    /// Returns the proposal that the member has precommitted. Returns `None` if there is none.
    pub(super) fn precommit_of(&self, member: &MemberName) -> Option<EntryId> {
        let mut precommitted = self.precommits.iter();
        let (id, _) = precommitted.find(|(_, members)| members.contains(member))?;
        Some(*id)
    }

    /// Returns whether no proposal can reach a quorum of prevotes any more.
    pub(super) fn is_split(&self, members: usize, quorum: usize) -> bool {
        let prevoted: BTreeSet<_> = self.prevotes.values().flatten().collect();
        let most = self.prevotes.values().map(BTreeSet::len).max().unwrap_or(0);
        most + members.saturating_sub(prevoted.len()) < quorum
    }
}
