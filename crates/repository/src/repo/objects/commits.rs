//! Follows tags to their commits, and commits to their ancestors.
//!
//! Reads raw objects only. Ignores replace refs, grafts, commit graphs and shallow boundaries.

use std::sync::{MutexGuard, PoisonError};

use git_quorum_core::id::Oid;

use super::ancestry::Ancestry;
use super::commit_cache::CommitCache;
use super::database::{ObjectKind, Objects};
use super::tree::{self, Links};
use crate::repo::RepoError;

/// The largest number of annotated tags between a ref and its commit.
const MAX_TAGS: usize = 8;

impl Objects {
    /// Returns the commit that `value` is, or that the annotated tag `value` names.
    pub fn peel(&self, value: Oid) -> Result<Oid, RepoError> {
        self.peel_with(value, |_| ())
    }

    /// The same, and gives the bytes of each tag on the way to `visit`.
    pub fn peel_with(&self, value: Oid, mut visit: impl FnMut(&[u8])) -> Result<Oid, RepoError> {
        let mut oid = value;
        for _ in 0..MAX_TAGS {
            let object = self.read_whole(oid)?;
            match object.kind {
                ObjectKind::Commit => return Ok(oid),
                ObjectKind::Tag => {
                    visit(&object.data);
                    let target = tree::parse_tag(&object.data, oid.format());
                    oid = target.map_err(|why| RepoError::Malformed { oid, why })?;
                }
                _ => {
                    return Err(RepoError::Malformed {
                        oid,
                        why: "it is neither a commit nor a tag of a commit",
                    });
                }
            }
        }
        Err(RepoError::Malformed {
            oid: value,
            why: "its chain of annotated tags is too long",
        })
    }

    /// Returns whether a value is a blob or a tree, or an annotated tag of one. `false` if it cannot
    /// be read.
    pub fn names_blob_or_tree(&self, value: Oid) -> bool {
        let Err(RepoError::Malformed { oid, .. }) = self.peel(value) else {
            return false;
        };
        self.read_whole(oid).is_ok_and(|object| match object.kind {
            ObjectKind::Blob | ObjectKind::Tree => true,
            ObjectKind::Tag => tree::tags_blob_or_tree(&object.data, oid.format()),
            ObjectKind::Commit => false,
        })
    }

    /// Returns whether `ancestor` is `commit` itself or one of its ancestors. Tags are peeled.
    ///
    /// # Errors
    /// If a part of the history is missing that could contain `ancestor`.
    pub fn is_ancestor(&self, ancestor: Oid, commit: Oid) -> Result<bool, RepoError> {
        Ancestry::new(self).contains(commit, ancestor)
    }

    /// Returns whether first parents alone lead from `commit` to `ancestor`, which it must contain.
    pub fn is_on_first_parent_line(
        &self,
        ancestor: Oid,
        mut commit: Oid,
    ) -> Result<bool, RepoError> {
        let mut ancestry = Ancestry::new(self);
        while commit != ancestor {
            commit = match *self.parents(commit)?.as_slice() {
                [only] => only,
                [first, ..] if ancestry.contains(first, ancestor)? => first,
                _ => return Ok(false),
            };
        }
        Ok(true)
    }

    /// Returns the second parent of `to` if `to` only merges it into `from`, and has its files.
    /// Returns `to` otherwise, also if the commits are not here.
    pub fn behind_plain_merge(&self, from: Option<Oid>, to: Oid) -> Oid {
        if let Ok(merge) = self.links(to)
            && let [first, second] = *merge.parents.as_slice()
            && Some(first) == from
            && self.tree_of(second).is_ok_and(|tree| tree == merge.tree)
            && self.is_ancestor(first, second).unwrap_or(false)
        {
            return second;
        }
        to
    }

    /// Walks along first parents, and yields each commit with its parents. Ends after an error.
    pub fn first_parent_line(
        &self,
        start: Oid,
    ) -> impl Iterator<Item = Result<(Oid, Vec<Oid>), RepoError>> {
        let mut next = Some(start);
        std::iter::from_fn(move || {
            let commit = next.take()?;
            Some(self.parents(commit).map(|parents| {
                next = parents.first().copied();
                (commit, parents)
            }))
        })
    }

    /// Returns the parents of a commit, from its raw bytes.
    pub fn parents(&self, commit: Oid) -> Result<Vec<Oid>, RepoError> {
        Ok(self.links(commit)?.parents)
    }

    /// Returns the tree of a commit, from its raw bytes.
    pub fn tree_of(&self, commit: Oid) -> Result<Oid, RepoError> {
        Ok(self.links(commit)?.tree)
    }

    /// Reads the whole history of a commit, so that questions about its ancestors need no walk.
    pub fn remember_history(&self, commit: Oid) -> Result<(), RepoError> {
        let is_known = self.commit_cache().contains(commit, commit).is_some();
        if !is_known {
            let ancestors = Ancestry::new(self).ancestors(commit)?;
            self.commit_cache().add_history(commit, ancestors);
        }
        Ok(())
    }

    pub(super) fn commit_cache(&self) -> MutexGuard<'_, CommitCache> {
        self.commits.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns what the headers of a commit name.
    pub(super) fn links(&self, commit: Oid) -> Result<Links, RepoError> {
        if let Some(links) = self.commit_cache().links(commit) {
            return Ok(links);
        }
        let read = self.expect(commit, ObjectKind::Commit);
        let raw = read.map_err(|error| match error {
            RepoError::Missing(oid) if self.repo().is_shallow() => RepoError::Shallow(oid),
            error => error,
        })?;
        let links = tree::parse_commit(&raw, commit.format())
            .map_err(|why| RepoError::Malformed { oid: commit, why })?;
        self.commit_cache().add_links(commit, &links);
        Ok(links)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::repo::testing::{Dice, Sandbox};

    #[test]
    fn ancestry_agrees_with_git_on_a_history_with_merges() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let objects = repo.objects().unwrap();
        let mut dice = Dice(2);
        let mut commits: Vec<Oid> = Vec::new();
        for index in 0..9_usize {
            let count = dice.roll(3).min(index);
            let parents: BTreeSet<usize> = (0..count).map(|_| dice.roll(index)).collect();
            let parents: Vec<Oid> = parents.into_iter().map(|p| commits[p]).collect();
            commits.push(sandbox.commit_text(&repo, &parents, &[("f", &index.to_string())]));
        }
        for commit in &commits {
            let printed = sandbox.git(repo.git_dir(), &["rev-list", &commit.to_string()]);
            let history: BTreeSet<Oid> =
                printed.lines().map(|line| line.parse().unwrap()).collect();
            for other in &commits {
                assert_eq!(
                    objects.is_ancestor(*other, *commit).unwrap(),
                    history.contains(other)
                );
            }
        }
        assert!(objects.is_ancestor(Oid::new([9; 20]), commits[0]).is_err());
    }
}
