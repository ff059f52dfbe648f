//! Objections: one rejection stops a change until it is answered (`ledger-spec/deciding.md`,
//! section 5, "Objections"). These are duties: no verdict depends on this file.

use std::collections::{BTreeMap, BTreeSet};

use super::acceptance::{ConditionKind, Conditions};
use super::draft::Draft;
use super::slot::Slot;
use super::tally::Tally;
use crate::charter::{Member, MemberName, RefName};
use crate::id::{Digest, EntryId};
use crate::ledger::{Place, Statement, Verdict};
use crate::mutation::Mutation;

/// With this many rejections of one change, a member can no longer end its objection. Otherwise a
/// faulty member could split the votes of every round.
const FINAL_REJECTIONS: usize = 5;

/// An objection that stands.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Objection {
    /// The member that objects.
    pub member: MemberName,
    /// The first version that it rejected. This is another proposal if the objection has passed on.
    pub rejected: EntryId,
    /// Whether it rejected this very change. Otherwise it has not reviewed this replacement yet.
    pub is_about_this_change: bool,
    /// The position of its latest rejection that is not answered.
    pub place: Place,
    /// Whether the member has rejected so often that it cannot end the objection.
    pub is_final: bool,
    /// The members whose overruling counts.
    pub overruled_by: BTreeSet<MemberName>,
    /// The other members whose overruling would count.
    pub may_overrule: BTreeSet<MemberName>,
    /// How many overrulings end the objection. `None` if its member holds `override`.
    pub needed: Option<usize>,
}

/// A valid `overrule` statement.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Overruling {
    /// The member that overrules.
    pub by: MemberName,
    /// The member that is overruled.
    pub member: MemberName,
    /// The position of the statement.
    pub place: Place,
}

/// The rejections of one change by one member, each with the first version that it is about.
type Rejections = Vec<(EntryId, Place)>;

impl Tally {
    /// Returns the objections to a proposal that stand under the charter in force, by member. Those
    /// to a batch are those to its parts.
    pub fn objections(&self, id: EntryId) -> Vec<Objection> {
        let changes = match self.parts(id) {
            [] => std::slice::from_ref(&id),
            parts => parts,
        };
        changes
            .iter()
            .filter_map(|id| self.conditions(self.charter_in_force(), self.proposal(*id)?))
            .flat_map(|conditions| conditions.that_stand().objections())
            .collect()
    }

    /// Returns whether a member has reviewed a proposal since an objection to it was made.
    pub fn has_reviewed_since(
        &self,
        member: &MemberName,
        id: EntryId,
        objection: &Objection,
    ) -> bool {
        self.reviews_by(member, id)
            .filter_map(|word| self.at(word.rank))
            .any(|review| self.dag.precedes(objection.place, review))
    }

    /// Returns the overrulings on all versions of a proposal, whether or not they end an objection.
    pub fn overrulings(&self, id: EntryId) -> Vec<Overruling> {
        let mut overrulings = Vec::new();
        for place in self
            .overrulings
            .get(&self.first_version(id))
            .into_iter()
            .flatten()
        {
            let entry = self.dag.entry(place.entry);
            if let Some(Statement::Overrule(overrule)) = entry.statements.get(place.statement) {
                overrulings.push(Overruling {
                    by: entry.member.clone(),
                    member: overrule.member.clone(),
                    place: *place,
                });
            }
        }
        overrulings
    }

    /// Returns what proposals of the same change have in common. Returns `None` for a batch, and
    /// for a proposal that changes no file.
    pub(super) fn key_of_change(&self, id: EntryId) -> Option<(Digest, RefName)> {
        let change = self.ref_change(id)?;
        let has_files = change.change != Digest::of(b"") && !change.is_batch();
        has_files.then(|| (change.change, change.name.clone()))
    }

    /// Returns the rejections of a first version, and of all proposals of the same change.
    fn rejections_of(&self, first: EntryId) -> BTreeMap<&MemberName, Rejections> {
        let mut same = BTreeSet::from([first]);
        if let Some(change) = self.key_of_change(first)
            && !Mutation::PassingObjections.is_active()
        {
            same.extend(self.rejected.get(&change).into_iter().flatten());
        }
        let mut rejections: BTreeMap<_, Rejections> = BTreeMap::new();
        for proposal in same {
            let reviews = self
                .versions(proposal)
                .filter_map(|id| self.reviews.get(&id));
            for (member, words) in reviews.flatten() {
                for word in words.iter().filter(|word| word.said == Verdict::Reject) {
                    let place = self.at(word.rank).map(|place| (proposal, place));
                    rejections.entry(member).or_default().extend(place);
                }
            }
        }
        rejections
    }

    /// Returns a first version, and those that it replaces, directly or through others. Does not go
    /// on from a proposal for which `is_last` holds.
    fn with_replaced(
        &self,
        first: EntryId,
        is_last: impl Fn(EntryId) -> bool,
    ) -> BTreeSet<EntryId> {
        let (mut found, mut pending) = (BTreeSet::new(), vec![first]);
        while let Some(proposal) = pending.pop().and_then(|id| self.proposal(id)) {
            if !found.insert(proposal.id)
                || is_last(proposal.id)
                || Mutation::PassingObjections.is_active()
            {
                continue;
            }
            for statement in &self.dag.entry(proposal.place.entry).statements {
                if let Statement::Withdraw(withdraw) = statement
                    && let Ok(old) = self.known_proposal(withdraw.proposal, proposal.place)
                    && old.author == proposal.author
                {
                    pending.push(self.first_version(old.id));
                }
            }
        }
        found
    }

    /// Returns whether the member of a rejection has approved or abstained on a proposal after it.
    fn is_answered_on(&self, rejection: Place, proposal: EntryId) -> bool {
        self.reviews_by(&self.dag.entry(rejection.entry).member, proposal)
            .filter(|word| word.said != Verdict::Reject)
            .filter_map(|word| self.at(word.rank))
            .any(|answer| self.dag.precedes(rejection, answer))
    }
}

impl Conditions<'_> {
    /// Returns the objections that stand. Rules of validity see none, and a batch has none.
    pub(super) fn objections(&self) -> Vec<Objection> {
        let applies = self.must_stand && self.electorate.policy().objections;
        if !applies
            || self.is_batch()
            || !self.overrides(None).is_empty()
            || Mutation::Objections.is_active()
        {
            return Vec::new();
        }
        let first = self.tally.first_version(self.proposal.id);
        let mut by_member: BTreeMap<_, BTreeMap<_, _>> = BTreeMap::new();
        for source in self.tally.with_replaced(first, |_| false) {
            for (member, rejections) in self.tally.rejections_of(source) {
                by_member
                    .entry(member)
                    .or_default()
                    .insert(source, rejections);
            }
        }
        let mut objections = Vec::new();
        for (name, rejections) in by_member {
            if let Some(member) = self.electorate.member(name)
                && self.may_object(member)
                && let Some(objection) = self.objection_by(member, &rejections)
                && objection
                    .needed
                    .is_none_or(|needed| objection.overruled_by.len() < needed)
            {
                objections.push(objection);
            }
        }
        objections
    }

    fn may_object(&self, member: &Member) -> bool {
        let holds_requirement = self.known_touched().iter().any(|touched| {
            touched.kind == ConditionKind::Requirement && touched.condition.by.include(member)
        });
        member.vote || holds_requirement || self.electorate.policy().may_override(member)
    }

    /// Returns the objection that a member has not ended, overruled or not. `rejections` has those
    /// of this change and of the changes that it replaces.
    fn objection_by(
        &self,
        member: &Member,
        rejections: &BTreeMap<EntryId, Rejections>,
    ) -> Option<Objection> {
        let tally = self.tally;
        let first = tally.first_version(self.proposal.id);
        // A review of a replacement is the member's word on it, whatever it said before.
        let has_reviewed = |id| tally.reviews_by(&member.name, id).next().is_some();
        let (mut open, mut is_final) = (Vec::new(), false);
        for source in tally.with_replaced(first, has_reviewed) {
            let all = rejections.get(&source).map_or(&[][..], Vec::as_slice);
            let are_final = all.len() >= FINAL_REJECTIONS && !Mutation::FinalObjection.is_active();
            is_final |= are_final && source == first;
            for &(rejected, place) in all {
                let is_answered_on = |proposal| tally.is_answered_on(place, proposal);
                if are_final || !(is_answered_on(rejected) || is_answered_on(source)) {
                    open.push((source == first, tally.rank(place), rejected));
                }
            }
        }
        let (is_about_this_change, rank, rejected) = open.into_iter().max()?;
        let place = tally.at(rank)?;

        let mut may_overrule: BTreeSet<_> = self
            .electorate
            .voters()
            .filter(|voter| self.may_overrule(voter, member))
            .map(|voter| voter.name.clone())
            .collect();
        let mut overruled_by = BTreeSet::new();
        for overruling in tally.overrulings(first) {
            let knows = |rejection| tally.dag.precedes(rejection, overruling.place);
            let knows_rejection = if Mutation::OverruledForGood.is_active() {
                knows(place)
            } else {
                rejections
                    .values()
                    .flatten()
                    .any(|(_, place)| knows(*place))
            };
            if overruling.member == member.name
                && may_overrule.contains(&overruling.by)
                && (knows_rejection || Mutation::OverrulingKnows.is_active())
                && tally.amendment_stands(first, overruling.place)
            {
                may_overrule.remove(&overruling.by);
                overruled_by.insert(overruling.by);
            }
        }
        Some(Objection {
            member: member.name.clone(),
            rejected,
            is_about_this_change,
            place,
            is_final,
            overruled_by,
            may_overrule,
            needed: self.overrulings_needed(member),
        })
    }

    fn may_overrule(&self, voter: &Member, objector: &Member) -> bool {
        let is_own =
            self.author == Some(&voter.domain) && !Mutation::OverrulingByOthers.is_active();
        !is_own
            && voter.name != objector.name
            && self.overrulings_needed(objector).is_some()
            && !self.approval_by(voter).is_over()
    }

    fn overrulings_needed(&self, objector: &Member) -> Option<usize> {
        let is_trusted = self.electorate.policy().may_override(objector)
            && !Mutation::OverridersObjection.is_active();
        if is_trusted || Mutation::Overruling.is_active() {
            None
        } else if Mutation::OverrulingByMany.is_active() {
            Some(1)
        } else {
            Some(self.electorate.threshold().f + 1)
        }
    }
}

impl Draft {
    /// Returns whether others may lack a rejection that keeps the member from voting in a slot.
    pub(super) fn owes_rejection(&self, slot: &Slot) -> bool {
        let tally = &self.tally;
        let has_objections = tally
            .dag
            .charter(self.charter)
            .is_some_and(|node| node.charter.policy().objections);
        if !has_objections || Mutation::RelayingObjections.is_active() {
            return false;
        }
        tally
            .rivals(slot)
            .filter(|it| {
                tally.is_accepted(it.id) && !tally.is_backed(it) && !tally.is_past_doubt(it)
            })
            .flat_map(|it| tally.parts(it.id).iter().chain([&it.id]))
            .flat_map(|id| tally.with_replaced(tally.first_version(*id), |_| false))
            .flat_map(|source| tally.rejections_of(source).into_values())
            .any(|rejections| self.has_not_relayed(&rejections))
    }

    /// Further rejections change nothing once they are final, so nobody can force more entries.
    fn has_not_relayed(&self, rejections: &Rejections) -> bool {
        let Some(own) = self.own_last() else {
            return false;
        };
        let relayed = rejections
            .iter()
            .filter(|(_, place)| self.tally.dag.reaches(place.entry, own));
        relayed.count() < rejections.len().min(FINAL_REJECTIONS)
    }
}
