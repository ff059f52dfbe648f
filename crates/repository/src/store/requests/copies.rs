//! Recognises the commits that a rebase has copied from a request
//! (`ledger-spec/pull-requests.md`, "After a merge").

use std::collections::BTreeSet;

use git_quorum_core::id::{Digest, Oid};
use git_quorum_core::lines;

use super::clearance::{MergedOnto, merge};
use crate::repo::{Carried, Objects, RepoError};
use crate::store::changes::file_merge::FileMerger;

/// The changes that the commits of a request make, each with its author digest.
pub(super) struct Originals<'a> {
    objects: &'a Objects,
    changes: Vec<(Digest, Carried)>,
}

/// What a commit does, whatever its files are called.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Edit {
    Added(Vec<u8>),
    Removed(Vec<u8>),
    /// A file without lines gets this content.
    Replaced(Oid),
}

impl<'a> Originals<'a> {
    /// Reads the commits that the heads reach and `from` does not. Skips a head that is not here.
    pub(crate) fn of(
        objects: &'a Objects,
        from: Oid,
        heads: BTreeSet<Oid>,
    ) -> Result<Self, RepoError> {
        let mut changes = Vec::new();
        for head in heads {
            if objects.contains(head)? {
                for commit in objects.repo().commits_between(&[from], head)? {
                    changes.extend(change_of(objects, commit)?);
                }
            }
        }
        Ok(Self { objects, changes })
    }

    /// Removes the original of a commit. Returns `false` if the commit is no copy.
    pub(crate) fn take(&mut self, commit: Oid) -> Result<bool, RepoError> {
        let Some((author, change)) = change_of(self.objects, commit)? else {
            return Ok(false);
        };
        for (index, (original_author, original)) in self.changes.iter().enumerate() {
            if *original_author == author && is_copy(self.objects, change, *original)? {
                self.changes.remove(index);
                return Ok(true);
            }
        }
        Ok(false)
    }
}

/// Returns `None` for a commit without an author digest, such as a merge commit.
fn change_of(objects: &Objects, to: Oid) -> Result<Option<(Digest, Carried)>, RepoError> {
    let outline = objects.outline(to)?;
    let change = outline.parents.first().map(|&from| Carried { from, to });
    Ok(outline.author.zip(change))
}

fn is_copy(objects: &Objects, copy: Carried, original: Carried) -> Result<bool, RepoError> {
    if let MergedOnto::Tree(tree) = merge(objects, original, copy.from)? {
        return Ok(tree == objects.outline(copy.to)?.tree);
    }
    // Git follows renames, which are conflicts in our merge.
    match (edits(objects, copy), edits(objects, original)) {
        (Ok(of_copy), Ok(of_original)) => Ok(of_copy == of_original),
        (Err(error), _) | (_, Err(error)) if !error.is_about_content() => Err(error),
        _ => Ok(false),
    }
}

fn edits(objects: &Objects, change: Carried) -> Result<Vec<Edit>, RepoError> {
    let merger = FileMerger::new(objects);
    let mut edits = Vec::new();
    for file in objects.changed_files(Some(change.from), Some(change.to))? {
        let old = merger.text_of(file.old)?;
        let new = merger.text_of(file.new)?;
        for line in lines::added(&old, &new) {
            edits.push(Edit::Added(line.to_vec()));
        }
        for line in lines::added(&new, &old) {
            edits.push(Edit::Removed(line.to_vec()));
        }
        if new.is_empty() {
            edits.extend(file.new.map(|it| Edit::Replaced(it.oid)));
        }
    }
    edits.sort();
    Ok(edits)
}
