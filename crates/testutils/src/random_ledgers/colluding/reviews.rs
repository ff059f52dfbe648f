//! Approvals, objections and overrulings, by holders of a rule and by others.

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;

use super::{Team, charters};
use crate::lab::*;

impl Team {
    /// Returns those who hold the rule for a proposal, in random order.
    fn holders(&mut self, id: EntryId) -> Vec<String> {
        let charter = self.charter().clone();
        let rule = match self.lab.tally.ref_change(id) {
            Some(_) => charter.approval_of_changes(),
            None => charter.approval_of_charters(),
        };
        self.members(|it| rule.is_held_by(it))
    }

    /// All voters approve, or one fault domain, or a few members of any kind. Some try an override.
    pub(super) fn approve_at_random(&mut self, id: EntryId) {
        let members = match self.rng.below(10) {
            0..3 => self.members(|it| it.vote),
            3..5 => self.members(|it| it.domain.as_str() == "p"),
            _ => {
                let mut some = self.members(|_| true);
                some.truncate(1 + self.rng.below(3));
                some
            }
        };
        for member in members {
            let mut said = vec![approve(id)];
            if self.rng.chance(20) {
                said.push(override_of(id));
            }
            self.say(&member, said);
        }
    }

    /// Holders approve, until they are enough.
    pub(super) fn approve_by_holders(&mut self, id: EntryId) {
        for holder in self.holders(id) {
            self.say(&holder, vec![approve(id)]);
            let tally = &self.lab.tally;
            let approvers = tally.approvers(self.branch.charter, id);
            let rule = tally.approval_threshold(self.branch.charter, id);
            if rule.is_some_and(|it| it.is_met_by(approvers)) {
                return;
            }
        }
    }

    /// Members argue about one of the latest changes. The objector may get a new key meanwhile.
    pub(super) fn object(&mut self) {
        let id = self.recent();
        let somebody = self.anybody();
        let objector = self.object_to(id, &somebody);
        if self.rng.chance(25)
            && let Some(next) = charters::with_new_key(self.charter(), &objector)
        {
            self.adopt(next);
            let somebody = self.anybody();
            self.object_to(id, &somebody);
        }
    }

    /// Mostly a holder rejects. Then some holders and `somebody` overrule it, or it comes round.
    /// Returns the objector.
    pub(super) fn object_to(&mut self, id: EntryId, somebody: &str) -> String {
        let mut members = self.holders(id);
        members.insert(self.rng.below(members.len() + 1), somebody.to_owned());
        let objector = members.remove(0);
        // Otherwise the others answer an earlier rejection, which may have the member's old name.
        if self.rng.chance(75) {
            self.say(&objector, vec![review(id, Verdict::Reject)]);
        }
        members.truncate(self.rng.below(4));
        for member in members {
            self.say(&member, vec![approve(id), overrule(&objector, id)]);
        }
        if self.rng.chance(20) {
            let verdict = self.rng.pick(&[Verdict::Approve, Verdict::Abstain]);
            self.say(&objector, vec![review(id, verdict)]);
        }
        objector
    }
}
