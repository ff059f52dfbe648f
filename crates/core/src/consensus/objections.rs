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
    /// How many overrulings end the objection. Under an approval rule, they must come from as many
    /// fault domains. `None` if its member holds `override`.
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
pub(super) struct Rejections<'a> {
    /// The names under which the member has signed, its present one included.
    names: BTreeSet<&'a MemberName>,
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
    fn rejections_of(&self, first: EntryId) -> BTreeMap<&MemberName, Rejections<'_>> {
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
                    let Rejections { names, own, passed } = by_member.entry(member).or_default();
                    names.insert(member);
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
        first: EntryId,
        rejections: &Rejections<'_>,
    ) -> Option<(EntryId, Place)> {
        let Rejections { names, own, passed } = rejections;
        let open = self.latest_open(own, names, &BTreeSet::from([first]));
        // A review is the member's stance on this proposal, whatever it said about others.
        if open.is_some()
            || names
                .iter()
                .any(|it| self.reviews_by(it, first).next().is_some())
        {
            return open;
        }
        self.latest_open(passed, names, &self.with_replaced(first))
    }

    /// Returns the latest rejection that none of these `names` has answered, on the rejected proposal
    /// or on one of `answerable_on`. No answer counts once the rejections are final.
    fn latest_open(
        &self,
        rejections: &[(EntryId, Place)],
        names: &BTreeSet<&MemberName>,
        answerable_on: &BTreeSet<EntryId>,
    ) -> Option<(EntryId, Place)> {
        let open = rejections.iter().filter(|(rejected, place)| {
            let mut proposals = answerable_on.iter().chain([rejected]);
            are_final(rejections) || !proposals.any(|it| self.is_answered_on(*place, names, *it))
        });
        open.max_by_key(|(_, place)| self.rank(*place)).copied()
    }

    /// Returns whether one of these names has approved or abstained on a proposal after a rejection.
    fn is_answered_on(
        &self,
        rejection: Place,
        names: &BTreeSet<&MemberName>,
        proposal: EntryId,
    ) -> bool {
        names
            .iter()
            .flat_map(|name| self.reviews_by(name, proposal))
            .filter(|stance| stance.value != Verdict::Reject)
            .filter_map(|stance| self.at(stance.rank))
            .any(|answer| self.dag.precedes(rejection, answer))
    }

    /// Returns a name and those that its member has got with new keys since, up to a charter.
    fn names_since<'a>(&'a self, charter: EntryId, name: &'a MemberName) -> Vec<&'a MemberName> {
        let mut lineage = Vec::new();
        for (_, node) in self.dag.lineage(charter) {
            lineage.push(&node.charter);
            if node.charter.member(name).is_some() {
                break;
            }
        }
        lineage.reverse();
        let mut names = vec![name];
        for (before, after) in lineage.iter().zip(lineage.iter().skip(1)) {
            names.extend(names.last().and_then(|last| after.renamed(before, last)));
        }
        names
    }
}

fn are_final(rejections: &[(EntryId, Place)]) -> bool {
    rejections.len() >= FINAL_REJECTIONS && !Mutation::FinalObjection.is_active()
}

impl<'a> Conditions<'a> {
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
        let mut objections = Vec::new();
        for (name, rejections) in self.rejections() {
            if let Some(member) = self.electorate.member(name)
                && self.may_object(member)
                && let Some(objection) = self.objection_by(member, &rejections)
                && objection
                    .needed
                    .is_none_or(|needed| self.threshold().weight(&objection.overruled_by) < needed)
            {
                objections.push(objection);
            }
        }
        objections
    }

    /// Returns the rejections that bear on the proposal, by member. Under an approval rule they
    /// follow a member to its new key.
    pub(super) fn rejections(&self) -> BTreeMap<&'a MemberName, Rejections<'a>> {
        let tally = self.tally;
        let by_signer = tally.rejections_of(tally.first_version(self.proposal.id));
        if self.threshold().is_quorum() {
            return by_signer;
        }
        let mut by_member: BTreeMap<_, Rejections> = BTreeMap::new();
        for (signer, rejections) in by_signer {
            let names = tally.names_since(self.charter, signer);
            let present = names.last().copied().unwrap_or(signer);
            let all = by_member.entry(present).or_default();
            all.names.extend(names);
            all.own.extend(rejections.own);
            all.passed.extend(rejections.passed);
        }
        by_member
    }

    fn may_object(&self, member: &Member) -> bool {
        let holds_requirement = self.known_touched().iter().any(|touched| {
            touched.kind == ConditionKind::Requirement && touched.condition.by.include(member)
        });
        // A model may hold a requirement, but people must be able to go on without it.
        self.threshold().is_held_by(member)
            || (holds_requirement && !member.is_model())
            || self.electorate.policy().may_override(member)
    }

    /// Returns the objection that a member has not ended, overruled or not.
    fn objection_by(&self, member: &Member, rejections: &Rejections<'_>) -> Option<Objection> {
        let tally = self.tally;
        let first = tally.first_version(self.proposal.id);
        let latest @ (rejected, place) = tally.open_rejection(first, rejections)?;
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
            if rejections.names.contains(&overruling.member)
                && (to_know.iter().any(knows) || Mutation::OverrulingKnows.is_active())
            {
                overrulings
                    .entry(overruling.by)
                    .or_default()
                    .push(overruling.place);
            }
        }
        let needed = self.overrulings_needed(member);
        let (overruled_by, may_overrule) = self
            .others_than(member)
            .filter(|it| needed.is_some() && !self.approval_by(it).is_over())
            .map(|it| it.name.clone())
            .partition(|name| {
                let places = overrulings.get(name).map_or(&[][..], Vec::as_slice);
                tally.has_standing_amendment(name, first, places)
            });
        Some(Objection {
            member: member.name.clone(),
            rejected,
            is_about_this_change: tally.is_same_change(rejected, first),
            place,
            is_final: are_final(&rejections.own),
            overruled_by,
            may_overrule,
            needed,
        })
    }

    /// Returns the members whose overrulings of an objector count.
    fn others_than(&self, objector: &Member) -> impl Iterator<Item = &'a Member> {
        let threshold = self.threshold();
        let is_charter = self.proposal.slot.subject.is_charter();
        let author_counts =
            (is_charter && !threshold.is_quorum()) || Mutation::OverrulingByOthers.is_active();
        threshold.holders().filter(move |it| {
            it.name != objector.name
                && (author_counts || !self.tally.is_written_by(self.proposal.id, &it.domain))
        })
    }

    fn overrulings_needed(&self, objector: &Member) -> Option<usize> {
        let is_trusted = self.electorate.policy().may_override(objector)
            && !Mutation::OverridersObjection.is_active();
        if is_trusted || Mutation::Overruling.is_active() {
            return None;
        }
        if Mutation::OverrulingByMany.is_active() {
            return Some(1);
        }
        let threshold = self.threshold();
        let more_than_f = self.electorate.threshold().f + 1;
        let Some(rule) = threshold.rule() else {
            return Some(more_than_f);
        };
        let others = threshold.weight(self.others_than(objector).map(|it| &it.name));
        let least = if rule.by.is_none() { more_than_f } else { 1 };
        Some(rule.count.min(others).max(least))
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
