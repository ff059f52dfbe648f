//! What the statements of owners mean for forge proposals: their authority, and their vetoes.

use super::period::Period;
use super::signed::Signed;
use crate::consensus::tally::Tally;
use crate::id::EntryId;
use crate::ledger::{Acknowledge, Place, Revoke, Verdict};

impl Tally {
    /// Returns whether the statement at a place has an owner's authority.
    ///
    /// A removed owner can still sign under her old charter. So her statement keeps its authority
    /// only if the proposal of her removal knows it.
    pub fn has_owners_authority(&self, place: Place) -> bool {
        let entry = self.dag.entry(place.entry);
        let mut removal = None;
        for (id, node) in self.dag.lineage(self.charter_in_force()) {
            let is_owner = node.charter.may_override(&entry.member);
            if id == entry.charter {
                return is_owner && removal.is_none_or(|it| self.is_known_to_proposal(place, it));
            }
            if !is_owner {
                removal = Some(id);
            }
        }
        false
    }

    fn is_known_to_proposal(&self, place: Place, id: EntryId) -> bool {
        let proposal = self.proposal(id);
        proposal.is_some_and(|it| self.dag.precedes(place, it.place))
    }

    /// Returns the approvals and abstentions of a proposal that know the statement at `objection`,
    /// and have an owner's authority.
    pub fn owners_answers(&self, proposal: EntryId, objection: Place) -> Vec<Place> {
        let mut answers = self.reviews_by_owners(proposal, |verdict| verdict != Verdict::Reject);
        answers.retain(|answer| self.dag.precedes(objection, *answer));
        answers
    }

    /// Returns whether the statement at `at` knows an owner's review of a proposal that answers
    /// the veto or rejection at `objection`.
    pub fn knows_answer(&self, at: Place, proposal: EntryId, objection: Place) -> bool {
        let answers = self.owners_answers(proposal, objection);
        answers.iter().any(|answer| self.dag.precedes(*answer, at))
    }

    /// Returns the rejections and vetoes that an owner must answer before a forge proposal is
    /// ready. They concern proposals of its request, or of the same change.
    pub fn owners_objections(&self, id: EntryId) -> Vec<Place> {
        let Some(period) = self.period_of(id) else {
            return Vec::new();
        };
        let mut concerned = self.proposals_of_same_request(id);
        concerned.extend(self.forge_proposals_of_same_change(id));
        concerned.push(id);
        concerned.sort();
        concerned.dedup();
        let mut objections = Vec::new();
        for other in &concerned {
            objections.extend(self.reviews_by_owners(*other, |it| it == Verdict::Reject));
        }
        for veto in self.vetoes(&period) {
            if concerned.contains(&veto.statement.proposal) {
                objections.push(veto.place);
            }
        }
        objections
    }

    /// Returns whether a veto is about a proposal: it names that proposal, the same change, or a
    /// proposal whose entry names the same request.
    pub fn is_veto_about(&self, veto: &Revoke, id: EntryId) -> bool {
        let number = |id| self.named_request(id).map(|request| request.number);
        self.is_same_change(veto.proposal, id)
            || (number(id).is_some() && number(id) == number(veto.proposal))
    }

    /// Returns whether a standing rule has ended: a range with the same `from` and `paths` knows
    /// it, or its member has stopped being an owner.
    pub fn has_rule_ended(&self, period: &Period, rule: Signed<'_, Acknowledge>) -> bool {
        let lineage = self.dag.lineage(self.charter_in_force());
        let mut later = lineage.take_while(|(id, _)| *id != rule.charter);
        if later.any(|(_, node)| !node.charter.may_override(rule.member)) {
            return true;
        }
        self.acknowledgements(period).iter().any(|range| {
            range.statement.to.is_some()
                && range.statement.from == rule.statement.from
                && range.statement.paths == rule.statement.paths
                && self.dag.precedes(rule.place, range.place)
        })
    }

    fn reviews_by_owners(&self, proposal: EntryId, wanted: fn(Verdict) -> bool) -> Vec<Place> {
        let by_member = self.reviews.get(&proposal).into_iter().flatten();
        by_member
            .flat_map(|(_, stances)| stances.iter())
            .filter(|stance| wanted(stance.value))
            .filter_map(|stance| self.at(stance.rank))
            .filter(|place| self.has_owners_authority(*place))
            .collect()
    }
}
