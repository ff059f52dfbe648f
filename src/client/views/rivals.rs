//! Which proposals for one slot conflict. All others can go in too, one after the other.

use std::collections::BTreeMap;

use crate::client::list::Bounded;
use crate::client::session::Session;
use crate::consensus::Proposal;
use crate::id::EntryId;
use crate::ledger::RefProposal;
use crate::store::ChangedPaths;

/// How many rivals a proposal names.
const RIVALS_SHOWN: usize = 8;

/// The paths of proposals that were compared before. `None` if the commits are not here.
#[derive(Default)]
pub(super) struct KnownPaths(BTreeMap<EntryId, Option<ChangedPaths>>);

impl KnownPaths {
    fn read(&mut self, session: &Session, id: EntryId, change: &RefProposal) {
        self.0.entry(id).or_insert_with(|| {
            let objects = session.loaded.objects();
            let (_, charter) = session.charter().ok()?;
            let paths = ChangedPaths::between(objects, change.from, change.to).ok()?;
            Some(paths.without_edits_merged_by(charter.workflow()))
        });
    }

    /// Whether two changes touch the same files. Unknown files are no conflict.
    fn meet(&self, one: EntryId, other: EntryId) -> bool {
        match (self.0.get(&one), self.0.get(&other)) {
            (Some(Some(one)), Some(Some(other))) => one.meets_any(other),
            _ => false,
        }
    }
}

impl Session {
    /// The other proposals for the slot of a proposal that could not go in after it.
    pub(super) fn conflicting_rivals(
        &self,
        proposal: &Proposal,
        paths: &mut KnownPaths,
    ) -> Bounded<EntryId> {
        let rivals = self.loaded.tally.rivals(&proposal.slot);
        let mut conflicting = Vec::new();
        for rival in rivals {
            if self.conflict(proposal, rival, paths) {
                conflicting.push(rival.id);
            }
        }
        Bounded::first(conflicting, RIVALS_SHOWN)
    }

    fn conflict(&self, one: &Proposal, other: &Proposal, paths: &mut KnownPaths) -> bool {
        let tally = &self.loaded.tally;
        !tally.is_withdrawn(other.id)
            && self.overlap(one, other, paths)
            && tally.first_version(one.id) != tally.first_version(other.id)
            && !self.carries(one, other)
            && !self.carries(other, one)
    }

    fn overlap(&self, one: &Proposal, other: &Proposal, paths: &mut KnownPaths) -> bool {
        let tally = &self.loaded.tally;
        let changes = (
            tally.content(one).as_ref_change(),
            tally.content(other).as_ref_change(),
        );
        let (Some(ours), Some(theirs)) = changes else {
            // Two charters, or two answers to one question.
            return true;
        };
        if !self.can_follow(ours) || !self.can_follow(theirs) {
            return true;
        }
        paths.read(self, one.id, ours);
        paths.read(self, other.id, theirs);
        paths.meet(one.id, other.id)
    }

    fn carries(&self, batch: &Proposal, part: &Proposal) -> bool {
        let tally = &self.loaded.tally;
        tally
            .parts(batch.id)
            .contains(&tally.first_version(part.id))
    }

    /// Whether a change can be carried to a later decision, if it touches other files.
    fn can_follow(&self, change: &RefProposal) -> bool {
        let carries_over = self
            .charter()
            .is_ok_and(|(_, charter)| charter.rules().carry_over);
        let is_move = change.from.is_some() && change.to.is_some() && !change.rewrite;
        carries_over && is_move && change.name.as_str().starts_with("refs/heads/")
    }
}
