//! The commits of a batch: one merge for each part, each on top of the one before
//! (`ledger-spec/change.md`, "Batches"). The rules determine every byte of them.

use super::changed_paths::{ChangedPaths, ChangedSince};
use super::renewal::RenewalCommit;
use crate::consensus::Tally;
use crate::id::{EntryId, Oid};
use crate::ledger::{RefProposal, limits};
use crate::repo::{Objects, RepoError};

/// The parts of a batch, and the commit that brings all of them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MergedParts {
    /// The parts, sorted.
    pub parts: Vec<EntryId>,
    /// The last merge.
    pub to: Oid,
}

/// What a batch on a decision has room for: changes that meet nothing that changed since, and no
/// other part.
struct Room<'a> {
    objects: &'a Objects,
    since: ChangedSince<'a>,
    taken: ChangedPaths,
}

impl<'a> Room<'a> {
    fn on(base: EntryId, (tally, objects): (&'a Tally, &'a Objects)) -> Self {
        Self {
            objects,
            since: ChangedSince::until(base, (tally, objects)),
            taken: ChangedPaths::default(),
        }
    }

    /// Takes the paths of a change, if there is room for them. Returns whether there was.
    fn take(&mut self, change: &RefProposal) -> Result<bool, RepoError> {
        let own = ChangedPaths::between(self.objects, change.from, change.to)?;
        let has_room = !own.meets_any(&self.taken) && !self.since.meets(change, &own)?;
        if has_room {
            self.taken.add(own);
        }
        Ok(has_room)
    }
}

/// Returns which candidates a batch on the decision `base` has room for, sorted. An earlier
/// candidate goes before a later one. Leaves out those whose commits are not here.
pub fn fitting_parts(
    (tally, objects): (&Tally, &Objects),
    base: EntryId,
    candidates: &[EntryId],
) -> Result<Vec<EntryId>, RepoError> {
    let mut room = Room::on(base, (tally, objects));
    let mut fitting = Vec::new();
    for id in candidates {
        let Some(change) = tally.ref_change(*id) else {
            continue;
        };
        let is_here = match change.to {
            Some(to) => objects.contains(to)?,
            None => false,
        };
        if is_here && fitting.len() < limits::PARTS && room.take(change)? {
            fitting.push(*id);
        }
    }
    fitting.sort();
    Ok(fitting)
}

/// Makes the merges of a batch on `from`, with the parts that [`fitting_parts`] found. Returns
/// `None` if fewer than two can be merged.
pub fn merge_parts(
    (tally, objects): (&Tally, &Objects),
    from: Oid,
    parts: &[EntryId],
) -> Result<Option<MergedParts>, RepoError> {
    let mut batch = MergedParts {
        parts: Vec::new(),
        to: from,
    };
    for id in parts {
        let Some(change) = tally.ref_change(*id) else {
            continue;
        };
        let Some(commit) = RenewalCommit::new(objects, *id, change, batch.to)? else {
            continue;
        };
        if let Some(merged) = commit.store(objects)? {
            batch.parts.push(*id);
            batch.to = merged;
        }
    }
    if batch.parts.len() < 2 {
        return Ok(None);
    }
    Ok(Some(batch))
}

/// Returns whether a batch proposes the merges that the rules determine. Returns `true` for every
/// other proposal.
///
/// The work is that of checking a renewal of each part. It ends at the first difference.
pub(super) fn is_true_batch(
    tally: &Tally,
    objects: &Objects,
    batch: &RefProposal,
) -> Result<bool, RepoError> {
    if !batch.is_batch() {
        return Ok(true);
    }
    let (Some(from), Some(to)) = (batch.from, batch.to) else {
        return Ok(false);
    };
    // The last merge names the one before it. So the merges are read backwards, and small commits
    // are compared before large trees.
    let mut steps = Vec::new();
    let mut last = to;
    for id in batch.carries.iter().rev() {
        let Some(part) = tally.ref_change(*id) else {
            return Ok(false);
        };
        let parents = objects.parents(last)?;
        let Some(before) = parents.first().copied() else {
            return Ok(false);
        };
        let is_merge = match RenewalCommit::new(objects, *id, part, before)? {
            Some(commit) => commit.is(objects, last)?,
            None => false,
        };
        if !is_merge {
            return Ok(false);
        }
        steps.push((part, before, last));
        last = before;
    }
    if last != from {
        return Ok(false);
    }
    let mut room = Room::on(batch.base, (tally, objects));
    for (part, before, after) in steps.into_iter().rev() {
        let brought = objects.change_digest(Some(before), Some(after))?;
        if brought != part.change || !room.take(part)? {
            return Ok(false);
        }
    }
    Ok(true)
}
