//! Proposals for main: first versions, stacks, renewals and batches. Some of each are invalid.

use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Statement};

use super::{Team, Theme};
use crate::lab::*;

impl Team {
    /// Returns a move of main to a new commit, from the value that `base` leads to.
    fn move_on(&mut self, base: EntryId) -> RefProposal {
        self.commits += 1;
        let Statement::Propose(mut change) = propose(base, self.commits) else {
            panic!()
        };
        if let Some(before) = self.lab.tally.ref_change(base) {
            change.from = before.to;
        }
        if self.rng.chance(60) {
            change.touches = vec![name("design")];
        }
        // Members that propose the same change are its earlier authors.
        if self.rng.chance(35) {
            change.change = Digest::of(b"the same");
        }
        change
    }

    /// Returns the last decision on main, and sometimes an earlier one.
    fn base(&mut self) -> EntryId {
        match self.branch.decisions.last() {
            Some(_) if self.rng.chance(10) => self.rng.pick(&self.branch.decisions),
            Some(last) => *last,
            None => self.lab.ledger,
        }
    }

    /// Returns mostly one of the latest changes.
    pub(super) fn recent(&mut self) -> EntryId {
        let changes = &self.branch.changes;
        let among = if self.rng.chance(70) { 2 } else { 8 };
        self.rng
            .pick(&changes[changes.len().saturating_sub(among)..])
    }

    fn add_change(&mut self, change: RefProposal) -> Option<EntryId> {
        let author = self.anybody();
        let id = self.say(&author, vec![Statement::Propose(change)])?;
        self.branch.changes.push(id);
        Some(id)
    }

    fn add_and_review(&mut self, change: RefProposal) {
        let Some(id) = self.add_change(change) else {
            return;
        };
        if self.theme == Theme::Stacks && self.rng.chance(85) {
            self.approve_by_holders(id);
        } else {
            self.approve_at_random(id);
        }
    }

    pub(super) fn propose(&mut self) {
        let base = self.base();
        let mut change = self.move_on(base);
        change.rewrite = self.rng.chance(4);
        self.add_and_review(change);
    }

    /// Proposes a change on top of another one, whatever became of that.
    pub(super) fn stack(&mut self) {
        let first = self.recent();
        let versions = Vec::from_iter(self.lab.tally.versions(first));
        let lower = if self.rng.chance(15) {
            self.rng.pick(&versions)
        } else {
            first
        };
        let mut change = self.move_on(lower);
        match self.rng.below(30) {
            0 => change.from = Some(Oid::new([0xee; 20])),
            1 => change.rewrite = true,
            2 => change.renews = Some(self.recent()),
            _ => {}
        }
        self.add_and_review(change);
    }

    /// Stacks changes until one is refused. Nobody builds on them.
    pub(super) fn stack_too_high(&mut self) {
        let present = self.branch.clone();
        let mut top = self.recent();
        for _ in 0..18 {
            let change = self.move_on(top);
            match self.add_change(change) {
                Some(id) => top = id,
                None => break,
            }
        }
        self.branch = present;
    }

    pub(super) fn land(&mut self) {
        let first = self.draw_change();
        self.land_change(first);
    }

    /// The voters try to land a change: as it is, by a renewal, or in a batch.
    pub(super) fn land_change(&mut self, first: EntryId) {
        let base = self.base();
        let is_in_slot = self.lab.tally.ref_change(first).unwrap().base == base;
        let is_stacked = self.lab.tally.proposal(first).unwrap().is_stacked();
        let is_first = self.branch.decisions.is_empty();
        let proposal = if (is_in_slot && !is_stacked) || is_first || self.rng.chance(8) {
            Some(first)
        } else {
            self.carry(first, base)
        };
        let Some(id) = proposal else {
            return;
        };
        if !self.vote(id) {
            if self.rng.chance(40) {
                return;
            }
            for part in self.lab.tally.parts_or_itself(id) {
                self.approve_by_holders(part);
            }
            if !self.vote(id) {
                return;
            }
        }
        self.branch.decisions.push(id);
    }

    /// Returns mostly a change whose turn may have come, and sometimes any other.
    fn draw_change(&mut self) -> EntryId {
        let tally = &self.lab.tally;
        let mut next = self.branch.changes.clone();
        next.retain(|id| !tally.was_decided(*id) && tally.undecided_below(*id).next().is_none());
        if next.is_empty() || self.rng.chance(35) {
            self.recent()
        } else {
            self.rng.pick(&next)
        }
    }

    /// Any member renews a change, or makes a batch of two. Returns the proposal if it is valid.
    fn carry(&mut self, first: EntryId, base: EntryId) -> Option<EntryId> {
        let RefProposal { from, to, .. } = self.move_on(base);
        let mut carrying = RefProposal {
            base,
            from,
            to,
            ..self.lab.tally.ref_change(first).unwrap().clone()
        };
        let other = self.draw_change();
        if other == first || self.rng.chance(40) {
            carrying.renews = Some(first);
        } else {
            carrying.carries = vec![first.min(other), first.max(other)];
            carrying.title = RefProposal::batch_title(2);
        }
        let member = self.anybody();
        self.say(&member, vec![Statement::Propose(carrying)])
    }
}
