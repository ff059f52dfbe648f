//! Merges a forge proposal onto a commit (`ledger-spec/pull-requests.md`, section 6).
//! Stores nothing.

use git_quorum_core::id::Oid;
use git_quorum_core::ledger::RefProposal;

use crate::repo::{Carried, Objects, RepoError};
use crate::store::changes::changed_paths::ChangedPaths;
use crate::store::changes::file_merge::FileMerger;
use crate::store::changes::file_plan::{FileConflict, FilePlan, Rules};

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
    merge(objects, Carried { from, to }, commit)
}

/// Does what [`merged_onto`] does, for the change between any two commits.
pub(in crate::store) fn merge(
    objects: &Objects,
    change: Carried,
    onto: Oid,
) -> Result<MergedOnto, RepoError> {
    match merge_files(objects, change, onto) {
        Err(error) if error.is_about_content() => Ok(MergedOnto::Conflict(Vec::new())),
        merged => merged,
    }
}

fn merge_files(objects: &Objects, change: Carried, onto: Oid) -> Result<MergedOnto, RepoError> {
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
