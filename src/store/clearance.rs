//! Merges a forge proposal onto a commit, and finds the range in which a forge has merged it
//! (`ledger-spec/pull-requests.md`, sections 6 and 10). Stores nothing.

use super::changed_paths::ChangedPaths;
use super::file_merge::FileMerger;
use super::file_plan::{FileConflict, FilePlan, Rules};
use super::request_head::lists_authors;
use crate::consensus::{Period, Tally};
use crate::id::{EntryId, Oid};
use crate::ledger::{Receipt, RefProposal};
use crate::repo::{Carried, Objects, RepoError};

/// The result of merging a forge proposal onto a commit.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum MergedOnto {
    /// The id of the merged tree. The tree need not be in the object database.
    Tree(Oid),
    /// The merge has a conflict in these files. The list is empty if no file is to blame, for
    /// example because a tree is malformed or too large to compare.
    Conflict(Vec<FileConflict>),
}

impl MergedOnto {
    /// Returns the merged tree, or `None` for a conflict.
    pub fn tree(&self) -> Option<Oid> {
        match self {
            Self::Tree(tree) => Some(*tree),
            Self::Conflict(_) => None,
        }
    }
}

/// Merges the change of a forge proposal onto a commit, line by line.
///
/// # Errors
/// If an object that the merge needs is missing or damaged. That is never a conflict.
pub fn merged_onto(
    objects: &Objects,
    change: &RefProposal,
    commit: Oid,
) -> Result<MergedOnto, RepoError> {
    let (Some(from), Some(to)) = (change.from, change.to) else {
        return Ok(MergedOnto::Conflict(Vec::new()));
    };
    match merge(objects, Carried { from, to }, commit) {
        Err(error) if error.is_about_content() => Ok(MergedOnto::Conflict(Vec::new())),
        merged => merged,
    }
}

fn merge(objects: &Objects, change: Carried, onto: Oid) -> Result<MergedOnto, RepoError> {
    let own = objects.changed_files(Some(change.from), Some(change.to))?;
    let since = ChangedPaths::between(objects, Some(change.from), Some(onto))?;
    let mut plan = FilePlan::default();
    plan.add_files(own, &[&since], Rules::Forge, &mut FileMerger::new(objects))?;
    if !plan.conflicts.is_empty() {
        return Ok(MergedOnto::Conflict(plan.conflicts));
    }
    match objects.carried_tree(change, onto, &plan.merged_files())? {
        Some(tree) => Ok(MergedOnto::Tree(tree)),
        None => Ok(MergedOnto::Conflict(Vec::new())),
    }
}

/// Returns the receipt for a proposal whose request the forge has merged. `after` is the commit
/// that the merge left on the branch. Returns `None` if the proposal is no forge proposal, or if
/// `after` has no parent.
///
/// A squash or a merge commit adds one commit. A rebase adds several, and forges do not say how
/// many. So the receipt names the longest possible range whose tree is exact, or else the longest
/// possible one.
pub fn receipt_for(
    tally: &Tally,
    objects: &Objects,
    proposal: EntryId,
    after: Oid,
) -> Result<Option<Receipt>, RepoError> {
    let (Some(period), Some(change)) = (tally.period_of(proposal), tally.ref_change(proposal))
    else {
        return Ok(None);
    };
    let receipt = |before| Receipt {
        after,
        before,
        proposal,
    };
    let candidates = possible_befores(tally, objects, &period, proposal, after)?;
    if candidates.len() > 1 {
        let tree = objects.outline(after)?.tree;
        for before in candidates.iter().rev() {
            if merged_onto(objects, change, *before)? == MergedOnto::Tree(tree) {
                return Ok(Some(receipt(*before)));
            }
        }
    }
    Ok(candidates.last().copied().map(receipt))
}

/// Returns the commits at which a merge that ends at `after` can have begun, the latest first.
///
/// A range of several commits is possible if an honest voter's tip lists their authors, and no
/// seen commit is inside it.
fn possible_befores(
    tally: &Tally,
    objects: &Objects,
    period: &Period,
    proposal: EntryId,
    after: Oid,
) -> Result<Vec<Oid>, RepoError> {
    let from = tally.ref_change(proposal).and_then(|change| change.from);
    let mut tips = tally.tips_for(proposal);
    let last = objects.outline(after)?;
    let mut befores = Vec::from_iter(last.parents.first().copied());
    let Some(author) = last.author else {
        return Ok(befores);
    };
    let mut authors = vec![author];
    while let Some(&commit) = befores.last() {
        if Some(commit) == from || commit == period.start || tally.is_seen(period, commit) {
            break;
        }
        let outline = objects.outline(commit)?;
        let Some(author) = outline.author else {
            break;
        };
        authors.push(author);
        authors.sort();
        tips.retain(|tip| lists_authors(tip.statement, &authors));
        if !tally.are_from_more_than_f(tips.iter().copied()) {
            break;
        }
        befores.extend(outline.parents);
    }
    Ok(befores)
}
