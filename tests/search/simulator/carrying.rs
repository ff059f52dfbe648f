//! Simulates the commits of renewals and batches, and false ones of liars.
//!
//! There are no Git objects here. The id of a commit shows whether the commit is the one that the
//! rules determine. Some members never get the objects of some batches.

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{Slot, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Statement, limits};
use git_quorum_team::runtime::tick::Merges;
use git_quorum_team::{Error, Workspace as _};

use crate::simulator::member::Desk;
use crate::simulator::plan::Plan;
use crate::simulator::timeline::World;

/// The first byte of a commit id if the commit contains a change that nobody reviewed.
const FALSE: u8 = 0xba;

/// The first byte if the batch contains exactly the changes of its parts.
const TRUE: u8 = 0x60;

/// Returns the id of the commit that a renewal or batch proposes. The id is different for each
/// base.
fn commit(mark: u8, base: EntryId) -> Oid {
    let mut bytes = [mark; 20];
    let (_, rest) = bytes.split_at_mut(1);
    rest.copy_from_slice(&base.bytes()[..19]);
    Oid::new(bytes)
}

/// Returns whether a proposal is a renewal or batch with a change that nobody reviewed.
pub fn is_false(tally: &Tally, id: EntryId) -> bool {
    tally.ref_change(id).is_some_and(|change| {
        change.is_renewal_or_batch() && change.to == Some(commit(FALSE, change.base))
    })
}

/// Returns whether the member has the objects of a renewal or batch, and they match the proposal.
pub fn is_sound(plan: &Plan, tally: &Tally, seat: usize, id: EntryId) -> bool {
    let all_arrive = plan.checks_batches || plan.cast.is_some();
    let lacks_objects = !all_arrive && (usize::from(id.bytes()[0]) + seat).is_multiple_of(5);
    !is_false(tally, id) && !lacks_objects
}

fn batch(tally: &Tally, slot: &Slot, mut parts: Vec<EntryId>, mark: u8) -> Option<RefProposal> {
    let base = tally.ref_change(slot.base)?.clone();
    parts.truncate(limits::PARTS);
    parts.sort();
    Some(RefProposal {
        base: slot.base,
        because: vec![],
        from: base.to,
        renews: None,
        text: String::new(),
        title: RefProposal::batch_title(parts.len()),
        carries: parts,
        to: Some(commit(mark, slot.base)),
        ..base
    })
}

/// No change conflicts with a decision here.
impl Merges for Desk<'_> {
    fn can_renew(&self, _: EntryId, _: &Slot) -> Result<bool, Error> {
        Ok(self.world.plan.carries)
    }

    fn can_batch(&self, _: &[EntryId], _: &Slot) -> Result<bool, Error> {
        Ok(self.world.plan.makes_batches)
    }

    fn renewal(&self, change: EntryId, slot: &Slot) -> Result<Option<(RefProposal, usize)>, Error> {
        Ok(renewal(self.tally(), slot, change, true).map(|renewal| (renewal, 0)))
    }

    fn batch(&self, parts: &[EntryId], slot: &Slot) -> Result<Option<RefProposal>, Error> {
        Ok(batch(self.tally(), slot, parts.to_vec(), TRUE))
    }
}

pub fn renewal(tally: &Tally, slot: &Slot, first: EntryId, matches: bool) -> Option<RefProposal> {
    let from = tally.ref_change(slot.base)?.to;
    let old = tally.ref_change(first)?.clone();
    Some(RefProposal {
        base: slot.base,
        from,
        renews: Some(first),
        to: Some(commit(if matches { 0x61 } else { FALSE }, slot.base)),
        ..old
    })
}

/// Returns a liar's batch. It contains a change that nobody reviewed, or leaves out a proposal that
/// waits.
pub fn lie(world: &mut World, tally: &Tally, name: &MemberName) -> Option<Statement> {
    let mut slots = tally.next_ref_slots();
    let slot = slots.find(|slot| {
        tally.candidates_for_batch(slot).len() > 1 && tally.turn_for_batch(slot, name).is_some()
    })?;
    let mut parts = tally.candidates_for_batch(&slot);
    if parts.len() > 2 && world.rng.chance(50) {
        parts.pop();
    }
    let mark = if world.rng.chance(70) { FALSE } else { TRUE };
    batch(tally, &slot, parts, mark).map(Statement::Propose)
}

/// Returns whether several accepted proposals wait for one slot. Then a batch is due.
pub fn waits(tally: &Tally) -> bool {
    let mut slots = tally.next_ref_slots();
    slots.any(|slot| tally.candidates_for_batch(&slot).len() > 1)
}
