//! The commits of a batch: one merge for each part, each on top of the one before
//! (`ledger-spec/change.md`, "Batches"). The rules determine every byte of them.

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, limits};

use super::carrier::Carrier;
use super::changed_paths::ChangedPaths;
use crate::repo::{Objects, RepoError};

/// The parts of a batch, and the commit that brings all of them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MergedParts {
    /// The parts, sorted.
    pub parts: Vec<EntryId>,
    /// The last merge.
    pub to: Oid,
}

/// Returns which candidates a batch has room for, sorted. An earlier candidate goes before a later
/// one. Leaves out those whose commits are not here.
pub fn fitting_parts(
    carrier: Carrier<'_>,
    candidates: &[EntryId],
) -> Result<Vec<EntryId>, RepoError> {
    first_fitting(carrier, candidates, limits::PARTS)
}

/// Returns whether [`fitting_parts`] finds enough parts for a batch. Stops at the second one.
pub fn can_form_batch(carrier: Carrier<'_>, candidates: &[EntryId]) -> Result<bool, RepoError> {
    Ok(first_fitting(carrier, candidates, 2)?.len() == 2)
}

fn first_fitting(
    mut carrier: Carrier<'_>,
    candidates: &[EntryId],
    most: usize,
) -> Result<Vec<EntryId>, RepoError> {
    let Carrier { tally, objects, .. } = carrier;
    let mut fitting = Vec::new();
    for id in candidates {
        if let Some(change) = tally.ref_change(*id)
            && let Some(to) = change.to
            && objects.contains(to)?
            && fitting.len() < most
            && carrier.take(*id)?
        {
            fitting.push(*id);
        }
    }
    fitting.sort();
    Ok(fitting)
}

/// Makes the merges of a batch on `from`, with the parts that [`fitting_parts`] found. Returns
/// `None` if fewer than two can be merged.
pub fn merge_parts(
    mut carrier: Carrier<'_>,
    from: Oid,
    parts: &[EntryId],
) -> Result<Option<MergedParts>, RepoError> {
    let mut batch = MergedParts {
        parts: Vec::new(),
        to: from,
    };
    for id in parts {
        if let Some(merged) = carrier.store(*id, batch.to)? {
            batch.parts.push(*id);
            batch.to = merged;
        }
    }
    if batch.parts.len() < 2 {
        return Ok(None);
    }
    Ok(Some(batch))
}

/// Returns whether a batch proposes the merges that the rules determine.
///
/// The work is that of checking a renewal of each part. It ends at the first difference.
pub(super) fn is_true_batch(
    carrier: &mut Carrier<'_>,
    batch: &RefProposal,
) -> Result<bool, RepoError> {
    let objects = carrier.objects;
    let (Some(from), Some(to)) = (batch.from, batch.to) else {
        return Ok(false);
    };
    // The last merge names the one before it. So the merges are read backwards, and small commits
    // are compared before large trees.
    let mut steps = Vec::new();
    let mut last = to;
    for id in batch.carries.iter().rev() {
        let parents = objects.parents(last)?;
        let Some(before) = parents.first().copied() else {
            return Ok(false);
        };
        let is_merge = match carrier.commit_for(*id, before)? {
            Some(commit) => commit.is(objects, last)?,
            None => false,
        };
        if !is_merge {
            return Ok(false);
        }
        steps.push((*id, before, last));
        last = before;
    }
    if last != from {
        return Ok(false);
    }
    for (part, before, after) in steps.into_iter().rev() {
        let brought = objects.change_digest(Some(before), Some(after))?;
        if !carrier.confirm(part, before, after, brought)? {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Returns the paths of the proposal `first` to which its renewal or batch gives contents that no
/// reviewer saw. Does not check the merge.
pub fn merged_paths(
    tally: &Tally,
    objects: &Objects,
    carrying: &RefProposal,
    first: EntryId,
) -> Result<Vec<Vec<u8>>, RepoError> {
    let (Some(change), Some(last)) = (tally.ref_change(first), carrying.to) else {
        return Ok(Vec::new());
    };
    let later = carrying.carries.iter().filter(|part| **part > first);
    let (mut before, mut merge) = (None, last);
    for step in objects.first_parent_line(last).take(later.count() + 1) {
        let (commit, parents) = step?;
        (before, merge) = (parents.first().copied(), commit);
    }
    let brought = ChangedPaths::between(objects, before, Some(merge))?;
    let mut paths = Vec::new();
    for file in objects.changed_files(change.from, change.to)? {
        if brought
            .file(&file.path)
            .is_some_and(|brought| *brought != file)
        {
            paths.push(file.path);
        }
    }
    Ok(paths)
}
