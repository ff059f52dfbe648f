//! The last word counts: a member can retract an approval, and a check that passed can fail
//! later. Rules of validity count both for ever. Tools do not (`ledger-spec/duties.md`,
//! "The last word").

use std::collections::{BTreeMap, BTreeSet};

use super::admission::Admission;
use super::stances::{Rank, Stance, Stances, Support};
use super::tally::{Proposal, Tally};
use crate::charter::{CheckName, MemberName};
use crate::id::EntryId;
use crate::ledger::{Place, Verdict};
use crate::mutation::Mutation;

/// If a member's stances lie on forks of its lane, this many stances of support count as the second
/// retraction. The order of forks need not show that anything was retracted.
const SUPPORTS_ON_FORKS: usize = 5;

impl Tally {
    /// Returns whether a member retracted its approval of a proposal for good, or its report that
    /// `check` has passed.
    pub fn is_taken_back_for_good(
        &self,
        id: EntryId,
        member: &MemberName,
        check: Option<&CheckName>,
    ) -> bool {
        match check {
            Some(check) => self.pass_by(member, check, id).is_over(),
            None => self.approval_by(member, id).is_over(),
        }
    }

    /// Returns the members that have reviewed or checked a proposal, in whatever version.
    pub(super) fn judges(&self, proposal: EntryId) -> BTreeSet<&MemberName> {
        let mut judges = BTreeSet::new();
        for version in self.versions(proposal) {
            judges.extend(
                self.reviews
                    .get(&version)
                    .into_iter()
                    .flat_map(BTreeMap::keys),
            );
            let reports = self
                .checks
                .get(&version)
                .into_iter()
                .flat_map(BTreeMap::keys);
            judges.extend(reports.map(|(_, member)| member));
        }
        judges
    }

    /// Returns whether a member still approves a proposal, in whatever version.
    pub(super) fn approval_by(&self, member: &MemberName, proposal: EntryId) -> Support {
        let stances = self.supporting_stances(member, proposal);
        let mut support = self.support_after(&stances);
        let last = stances
            .last_key_value()
            .and_then(|(rank, _)| self.at(*rank));
        if support.has_last_word && last.is_some_and(|last| self.is_given_up(proposal, last)) {
            support.has_last_word = false;
        }
        support
    }

    /// Returns whether one of these overrides or overrulings by a member stands: its approval
    /// stands, and was not retracted in between.
    pub(super) fn has_standing_amendment(
        &self,
        member: &MemberName,
        proposal: EntryId,
        places: &[Place],
    ) -> bool {
        if places.is_empty() || !self.approval_by(member, proposal).stands() {
            return false;
        }
        let mut against = self.supporting_stances(member, proposal);
        against.retain(|_, supports| !*supports);
        places
            .iter()
            .any(|at| self.answers_all(&against, *at) && !self.is_given_up(proposal, *at))
    }

    /// Returns the reviews of a member on all versions of a proposal, in no particular order.
    pub(super) fn reviews_by(
        &self,
        member: &MemberName,
        proposal: EntryId,
    ) -> impl Iterator<Item = &Stance<Verdict>> {
        self.versions(proposal)
            .filter_map(move |version| self.reviews.get(&version)?.get(member))
            .flat_map(Stances::iter)
    }

    fn supporting_stances(&self, member: &MemberName, proposal: EntryId) -> BTreeMap<Rank, bool> {
        let reviews = self.reviews_by(member, proposal);
        reviews
            .map(|stance| (stance.rank, stance.value == Verdict::Approve))
            .collect()
    }

    /// Returns whether a member still reports that a check has passed on this version of a
    /// proposal.
    pub(super) fn pass_by(
        &self,
        member: &MemberName,
        check: &CheckName,
        proposal: EntryId,
    ) -> Support {
        let mut support = self.support_after(&self.reports_by(member, check, proposal));
        // Otherwise an author that reports on its own change could begin afresh with each renewal.
        let slot = self.proposal(proposal).map(|proposal| &proposal.slot);
        for other in self.versions(proposal) {
            if other != proposal && self.proposal(other).map(|other| &other.slot) == slot {
                let stances = self.reports_by(member, check, other);
                support.retractions += self.support_after(&stances).retractions;
            }
        }
        support
    }

    fn reports_by(
        &self,
        member: &MemberName,
        check: &CheckName,
        version: EntryId,
    ) -> BTreeMap<Rank, bool> {
        if let Some(reports) = self.checks.get(&version)
            && let Some(stances) = reports.get(&(check.clone(), member.clone()))
        {
            let mut reports = BTreeMap::from_iter(stances.iter().map(|it| (it.rank, it.value)));
            if self.is_for_forge(version) {
                // A failure on one head of a request retracts no pass on another head.
                let head = self.last_reported_head(version, check, member);
                reports.retain(|rank, _| self.reported_head(*rank) == head);
            }
            return reports;
        }
        BTreeMap::new()
    }

    /// Follows what a member said, from the first stance to the last. `true` supports the proposal.
    fn support_after(&self, stances: &BTreeMap<Rank, bool>) -> Support {
        let mut support = Support::default();
        let mut supported = false;
        for supports in stances.values() {
            if supported && !supports {
                support.retractions += 1;
            }
            supported = *supports;
        }
        if self.wavers_on_forks(stances) {
            support.retractions = support.retractions.max(2);
        }
        let last = stances.iter().rfind(|(_, supports)| **supports);
        let Some(last) = last.and_then(|(rank, _)| self.at(*rank)) else {
            return support;
        };
        // A member that works on two machines may approve on one and reject on the other. Then the
        // approval does not know the rejection, and does not answer it.
        support.has_last_word = self.answers_all(stances, last);
        support
    }

    fn wavers_on_forks(&self, stances: &BTreeMap<Rank, bool>) -> bool {
        let supports = stances.values().filter(|supports| **supports).count();
        if supports < SUPPORTS_ON_FORKS || supports == stances.len() {
            return false;
        }
        let places = stances.keys().filter_map(|rank| self.at(*rank));
        !places.is_sorted_by(|earlier, later| self.dag.precedes(*earlier, *later))
    }

    /// Returns whether the statement at `at` knows each of these stances that does not support.
    fn answers_all(&self, stances: &BTreeMap<Rank, bool>, at: Place) -> bool {
        let mut against = stances.iter().rev().filter(|(_, supports)| !**supports);
        against.all(|(rank, _)| {
            self.at(*rank)
                .is_some_and(|stance| self.dag.precedes(stance, at))
        })
    }

    /// Returns whether the author has withdrawn a proposal, and the statement at `last` does not
    /// know it: it was given to a change that the author answered for.
    fn is_given_up(&self, proposal: EntryId, last: Place) -> bool {
        let mut unknown: Vec<&Place> = Vec::new();
        for version in self.versions(proposal) {
            if let Some(withdrawals) = self.withdrawals.get(&version) {
                if self.dag.knows(last, withdrawals, |_| true) {
                    return false;
                }
                unknown.extend(withdrawals.iter());
            }
        }
        // Nobody builds on an entry that is no longer admitted. So no review could ever know it.
        let admission = Admission::of(self);
        unknown.iter().any(|place| admission.admits(place.entry))
    }

    pub(super) fn at(&self, (_, entry, statement): Rank) -> Option<Place> {
        let entry = self.dag.find(entry)?;
        Some(Place { entry, statement })
    }

    /// Returns whether standing approvals and reports alone make a proposal accepted under the
    /// charter in force, and nobody objects to it.
    pub(super) fn is_backed(&self, proposal: &Proposal) -> bool {
        let conditions = self.conditions(self.charter_in_force(), proposal);
        conditions.is_some_and(|conditions| conditions.that_stand().are_met(None))
    }

    /// Returns whether a quorum has prevoted a proposal, in any round and under any charter. Then it
    /// can be decided already, and no change of mind stops it.
    pub fn is_past_doubt(&self, proposal: &Proposal) -> bool {
        let Some(ballots) = self.ballots.get(&proposal.slot) else {
            return false;
        };
        !Mutation::PastDoubt.is_active()
            && ballots.iter().any(|(charter, ballot)| {
                let quorum = self.quorum(*charter);
                let mut rounds = ballot.values();
                rounds.any(|votes| votes.prevotes.supporters(proposal.id).count() >= quorum)
            })
    }
}
