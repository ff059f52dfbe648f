//! Lists the files of a commit with those of its submodules, and writes none.

use std::cell::LazyCell;

use git_quorum_core::id::{Digest, Oid};

use super::budget::Budget;
use crate::repo::text::clean_bytes;
use crate::repo::{Objects, Repo, RepoError, TreeFile};

/// The files of a commit.
pub(in crate::repo) struct Listing {
    pub commit: Oid,
    /// The commit comes first, and each submodule after the part that contains it.
    pub parts: Vec<Part>,
    /// The paths of the submodules whose commit is in no repository of this clone.
    pub lacking: Vec<String>,
    /// The digest of all `.gitattributes` with their paths.
    pub attributes: Digest,
}

/// A commit, or one of its submodules.
pub(in crate::repo) struct Part {
    /// Its directory. That of the commit itself is empty.
    pub path: Vec<u8>,
    pub repo: Repo,
    pub commit: Oid,
    /// Its files, links and submodules, in the order of their paths below that directory.
    pub files: Vec<(Vec<u8>, TreeFile)>,
}

impl Objects {
    /// Lists what [`Objects::export_whole`] would write, within the same limits.
    pub(in crate::repo) fn list_whole(&self, commit: Oid) -> Result<Listing, RepoError> {
        let submodules = LazyCell::new(|| self.repo().submodules());
        let mut budget = Budget::new(commit);
        let (mut parts, mut lacking, mut attributes) = (Vec::new(), Vec::new(), Vec::new());
        let mut pending = vec![(Vec::new(), self, self.peel(commit)?)];
        while let Some((top, objects, commit)) = pending.pop() {
            let changed = objects.changed_files(None, Some(commit))?.into_iter();
            let files = Vec::from_iter(changed.filter_map(|it| Some((it.path, it.new?))));
            for (path, file) in &files {
                budget.take_path()?;
                if file.is_submodule() {
                    budget.take_submodule()?;
                    let whole = key_below(&top, path);
                    let mut holders = submodules.iter();
                    match holders.find(|it| matches!(it.contains(file.oid), Ok(true))) {
                        Some(holder) => pending.push((whole, holder, file.oid)),
                        None => lacking.push(clean_bytes(&whole)),
                    }
                } else if path.ends_with(b".gitattributes") {
                    attributes.extend([&key_below(&top, path), file.oid.bytes()].concat());
                }
            }
            parts.push(Part {
                path: top,
                repo: objects.repo().clone(),
                commit,
                files,
            });
        }
        Ok(Listing {
            commit,
            parts,
            lacking,
            attributes: Digest::of(&attributes),
        })
    }
}

/// Joins two paths, of which either may be empty.
pub(in crate::repo) fn key_below(directory: &[u8], name: &[u8]) -> Vec<u8> {
    if directory.is_empty() || name.is_empty() {
        return [directory, name].concat();
    }
    [directory, b"/", name].concat()
}
