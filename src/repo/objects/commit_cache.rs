//! Remembers commits in memory, because a list of changes asks about the same history once for each.

use std::collections::{HashMap, HashSet};
use std::sync::{MutexGuard, PoisonError};

use super::ancestry::Ancestry;
use super::database::Objects;
use super::tree::Links;
use crate::id::Oid;
use crate::repo::RepoError;

/// How many parsed commits are kept before all are forgotten.
const COMMITS_KEPT: usize = 8192;

#[derive(Default)]
pub(super) struct CommitCache {
    links: HashMap<Oid, Links>,
    /// All ancestors of the commits that [`Objects::remember_history`] was given.
    histories: HashMap<Oid, HashSet<Oid>>,
}

impl CommitCache {
    pub fn links(&self, commit: Oid) -> Option<Links> {
        self.links.get(&commit).cloned()
    }

    pub fn add_links(&mut self, commit: Oid, links: &Links) {
        if self.links.len() >= COMMITS_KEPT {
            self.links.clear();
        }
        // A commit can name any number of parents, so keeping all would not limit the memory.
        if links.parents.len() <= 2 {
            self.links.insert(commit, links.clone());
        }
    }

    /// Returns whether a commit contains another one. `None` unless its history is remembered.
    pub fn contains(&self, commit: Oid, ancestor: Oid) -> Option<bool> {
        Some(self.histories.get(&commit)?.contains(&ancestor))
    }
}

impl Objects {
    /// Reads the whole history of a commit, so that questions about its ancestors need no walk.
    pub(crate) fn remember_history(&self, commit: Oid) -> Result<(), RepoError> {
        if !self.commit_cache().histories.contains_key(&commit) {
            let ancestors = Ancestry::new(self).ancestors(commit)?;
            self.commit_cache().histories.insert(commit, ancestors);
        }
        Ok(())
    }

    pub(super) fn commit_cache(&self) -> MutexGuard<'_, CommitCache> {
        self.commits.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
