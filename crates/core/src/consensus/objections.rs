//! Objections: one rejection stops a change until it is answered (`ledger-spec/duties.md`,
//! "Objections"). These are duties: no verdict depends on this file.

use std::collections::{BTreeMap, BTreeSet};

use super::acceptance::{ConditionKind, Conditions};
use super::admission::Admission;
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
    /// Whether that is the same change. Otherwise the member has not reviewed this replacement yet.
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

/// The rejections by one member that bear on a first version, each with the first version that it
/// is about.
#[derive(Default)]
struct Rejections {
    /// Those of this proposal, and of its author's other proposals of the same change.
    own: Vec<(EntryId, Place)>,
    /// Those that hold until the member reviews it: of the proposals that it replaces, and of the
    /// same changes by anybody.
    passed: Vec<(EntryId, Place)>,
}

impl Tally {
    /// Returns the objections to a proposal that stand under the charter in force, by member. Those
    /// to a batch are those to its parts.
    pub fn objections(&self, id: EntryId) -> Vec<Objection> {
        self.objections_under(self.charter_in_force(), id)
    }

    /// The same as [`Tally::objections`] under another charter, such as the one of a decision.
    pub fn objections_under(&self, charter: EntryId, id: EntryId) -> Vec<Objection> {
        self.parts_or_itself(id)
            .iter()
            .filter_map(|id| self.conditions(charter, self.proposal(*id)?))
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
            .filter_map(|stance| self.at(stance.rank))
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

    /// Returns the parts of a batch, or the first version of another proposal.
    fn changes_in(&self, id: EntryId) -> Vec<EntryId> {
        self.parts_or_itself(self.first_version(id))
    }

    /// Returns what proposals of the same change have in common. Returns `None` for a batch, and
    /// for a proposal that changes no file.
    pub(super) fn key_of_change(&self, id: EntryId) -> Option<(Digest, RefName)> {
        let change = self.ref_change(id)?;
        let has_files = change.change != Digest::of(b"") && !change.is_batch();
        has_files.then(|| (change.change, change.name.clone()))
    }

    /// Returns the rejections that bear on a first version, by member.
    fn rejections_of(&self, first: EntryId) -> BTreeMap<&MemberName, Rejections> {
        let mut sources = self.with_replaced(first);
        if !Mutation::PassingObjections.is_active() {
            let changes: BTreeSet<_> = sources
                .iter()
                .filter_map(|id| self.key_of_change(*id))
                .collect();
            sources.extend(
                changes
                    .iter()
                    .filter_map(|it| self.rejected.get(it))
                    .flatten(),
            );
        }
        sources.extend(self.proposals_of_same_request(first));
        let author = |id| self.proposal(id).map(|proposal| &proposal.author);
        let mut by_member: BTreeMap<_, Rejections> = BTreeMap::new();
        for source in sources {
            let is_own = self.is_same_change(source, first) && author(source) == author(first);
            let reviews = self.versions(source).filter_map(|id| self.reviews.get(&id));
            for (member, stances) in reviews.flatten() {
                for stance in stances
                    .iter()
                    .filter(|stance| stance.value == Verdict::Reject)
                {
                    let Rejections { own, passed } = by_member.entry(member).or_default();
                    let list = if is_own { own } else { passed };
                    list.extend(self.at(stance.rank).map(|place| (source, place)));
                }
            }
        }
        by_member
    }

    /// Returns whether two proposals are one, or change the same files of one ref in the same way.
    pub fn is_same_change(&self, one: EntryId, other: EntryId) -> bool {
        let change = self.key_of_change(one);
        one == other || (change.is_some() && change == self.key_of_change(other))
    }

    /// Returns a first version, and those that it replaces, directly or through others.
    fn with_replaced(&self, first: EntryId) -> BTreeSet<EntryId> {
        let proposer = |id| self.proposal(id).map(|proposal| &proposal.proposer);
        let mut pending = vec![first];
        let mut found = BTreeSet::new();
        let mut of_known_requests = BTreeSet::new();
        while let Some(proposal) = pending.pop().and_then(|id| self.proposal(id)) {
            if !found.insert(proposal.id) || Mutation::PassingObjections.is_active() {
                continue;
            }
            // Each request is looked up once, however many proposals it has.
            if !of_known_requests.contains(&proposal.id) {
                let mut others = self.proposals_of_same_request(proposal.id);
                others.retain(|id| proposer(*id) == Some(&proposal.proposer));
                of_known_requests.extend(others.iter().copied());
                pending.extend(others);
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

    /// Returns the rejection for which a member objects to a first version, overruled or not.
    fn open_rejection(
        &self,
        member: &MemberName,
        first: EntryId,
        rejections: &Rejections,
    ) -> Option<(EntryId, Place)> {
        let own = self.latest_open(&rejections.own, &BTreeSet::from([first]));
        // A review is the member's stance on this proposal, whatever it said about others.
        if own.is_some() || self.reviews_by(member, first).next().is_some() {
            return own;
        }
        self.latest_open(&rejections.passed, &self.with_replaced(first))
    }

    /// Returns the latest rejection that is not answered, on the rejected proposal or on one of
    /// `answerable_on`. No answer counts once the rejections are final.
    fn latest_open(
        &self,
        rejections: &[(EntryId, Place)],
        answerable_on: &BTreeSet<EntryId>,
    ) -> Option<(EntryId, Place)> {
        let open = rejections.iter().filter(|(rejected, place)| {
            let mut proposals = answerable_on.iter().chain([rejected]);
            are_final(rejections) || !proposals.any(|it| self.is_answered_on(*place, *it))
        });
        open.max_by_key(|(_, place)| self.rank(*place)).copied()
    }

    /// Returns whether the member of a rejection has approved or abstained on a proposal after it.
    fn is_answered_on(&self, rejection: Place, proposal: EntryId) -> bool {
        self.reviews_by(&self.dag.entry(rejection.entry).member, proposal)
            .filter(|stance| stance.value != Verdict::Reject)
            .filter_map(|stance| self.at(stance.rank))
            .any(|answer| self.dag.precedes(rejection, answer))
    }
}

fn are_final(rejections: &[(EntryId, Place)]) -> bool {
    rejections.len() >= FINAL_REJECTIONS && !Mutation::FinalObjection.is_active()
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
        let mut objections = Vec::new();
        for (name, rejections) in self.tally.rejections_of(first) {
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

    /// Returns the objection that a member has not ended, overruled or not.
    fn objection_by(&self, member: &Member, rejections: &Rejections) -> Option<Objection> {
        let tally = self.tally;
        let first = tally.first_version(self.proposal.id);
        let latest @ (rejected, place) = tally.open_rejection(&member.name, first, rejections)?;
        // An overruling of an older objection says nothing about what the member finds here.
        let to_know = if Mutation::OverruledForGood.is_active() {
            std::slice::from_ref(&latest)
        } else if rejections.own.is_empty() {
            &rejections.passed
        } else {
            &rejections.own
        };
        let mut overrulings: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for overruling in tally.overrulings(first) {
            let knows =
                |(_, rejection): &(_, Place)| tally.dag.precedes(*rejection, overruling.place);
            if overruling.member == member.name
                && (to_know.iter().any(knows) || Mutation::OverrulingKnows.is_active())
            {
                overrulings
                    .entry(overruling.by)
                    .or_default()
                    .push(overruling.place);
            }
        }
        let (overruled_by, may_overrule) = self
            .electorate
            .voters()
            .filter(|voter| self.may_overrule(voter, member))
            .map(|voter| voter.name.clone())
            .partition(|voter| {
                let places = overrulings.get(voter).map_or(&[][..], Vec::as_slice);
                tally.has_standing_amendment(voter, first, places)
            });
        Some(Objection {
            member: member.name.clone(),
            rejected,
            is_about_this_change: tally.is_same_change(rejected, first),
            place,
            is_final: are_final(&rejections.own),
            overruled_by,
            may_overrule,
            needed: self.overrulings_needed(member),
        })
    }

    fn may_overrule(&self, voter: &Member, objector: &Member) -> bool {
        let is_own = self.tally.is_written_by(self.proposal.id, &voter.domain)
            && !Mutation::OverrulingByOthers.is_active();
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
            .flat_map(|it| tally.changes_in(it.id))
            .flat_map(|first| tally.rejections_of(first).into_values())
            .any(|it| self.has_not_relayed(&it.own) || self.has_not_relayed(&it.passed))
    }

    /// Further rejections change nothing once they are final, so nobody can force more entries.
    fn has_not_relayed(&self, rejections: &[(EntryId, Place)]) -> bool {
        let Some(own) = self.own_last() else {
            return false;
        };
        // Nobody builds on an entry that is no longer admitted, so relaying it would never end.
        let admission = Admission::of(&self.tally);
        let (mut relayed, mut lacking) = (0, false);
        for (_, place) in rejections {
            if self.tally.dag.reaches(place.entry, own) {
                relayed += 1;
            } else if admission.admits(place.entry) {
                lacking = true;
            }
        }
        lacking && relayed < FINAL_REJECTIONS
    }
}
