//! Remembers commits in memory, because a list of changes asks about the same history once for each.

use std::collections::{HashMap, HashSet};

use git_quorum_core::id::Oid;

use super::tree::Links;

/// How many parsed commits are kept before all are forgotten.
const COMMITS_KEPT: usize = 8192;

#[derive(Default)]
pub(super) struct CommitCache {
    links: HashMap<Oid, Links>,
    /// All ancestors of a few commits.
    histories: HashMap<Oid, HashSet<Oid>>,
}

impl CommitCache {
    pub(crate) fn links(&self, commit: Oid) -> Option<Links> {
        self.links.get(&commit).cloned()
    }

    pub(crate) fn add_links(&mut self, commit: Oid, links: &Links) {
        if self.links.len() >= COMMITS_KEPT {
            self.links.clear();
        }
        // A commit can name any number of parents, so keeping all would not limit the memory.
        if links.parents.len() <= 2 {
            self.links.insert(commit, links.clone());
        }
    }

    pub(crate) fn add_history(&mut self, commit: Oid, ancestors: HashSet<Oid>) {
        self.histories.insert(commit, ancestors);
    }

    /// Returns whether a commit contains another one. `None` unless its history is remembered.
    pub(crate) fn contains(&self, commit: Oid, ancestor: Oid) -> Option<bool> {
        Some(self.histories.get(&commit)?.contains(&ancestor))
    }
}
