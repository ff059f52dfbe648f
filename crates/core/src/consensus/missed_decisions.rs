//! Decisions that others lack, and that a member must relay (`ledger-spec/duties.md`, rule 5e).

use super::draft::Draft;
use super::tally::Proposal;
use crate::ledger::Place;

impl Draft {
    /// Returns whether others lack a decision that the member's own last entry does not build on.
    ///
    /// A member that knows a decision votes no more in its slot. A faulty member could show its
    /// precommit to this member alone. Without the relay nobody else would learn of the decision.
    pub(super) fn owes_decision(&self) -> bool {
        let tally = &self.tally;
        let Some(own) = self.own_last() else {
            return false;
        };
        let end_of_own_entry = Place::end_of(own);
        for subject in tally.subjects() {
            for decided in tally.decisions_back(subject).into_iter().flatten() {
                if tally.decided_before(decided.id, end_of_own_entry) {
                    break;
                }
                if self.is_missed(decided) {
                    return true;
                }
            }
        }
        let mut clearances = tally
            .voted_again
            .iter()
            .filter_map(|id| tally.proposal(*id));
        clearances.any(|clearance| {
            !tally.decided_before(clearance.id, end_of_own_entry) && self.is_missed(clearance)
        })
    }

    /// Returns whether another member voted later than the decision without knowing it: under a
    /// later charter, or in a later round.
    fn is_missed(&self, decided: &Proposal) -> bool {
        let tally = &self.tally;
        let (Some(decision), Some(ballots)) =
            (tally.decision(decided.id), tally.ballots.get(&decided.slot))
        else {
            return false;
        };
        let decided_in = (tally.depth(decision.charter), decision.round);
        for (charter, ballot) in ballots {
            for (round, votes) in ballot {
                if (tally.depth(*charter), *round) <= decided_in {
                    continue;
                }
                for cast in votes.prevotes.iter().chain(votes.precommits.iter()) {
                    let is_other = *cast.member != self.member;
                    if is_other && !tally.decided_before(decided.id, cast.place) {
                        return true;
                    }
                }
            }
        }
        false
    }
}
