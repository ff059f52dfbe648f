//! Lists the objects that a commit reaches, also in a damaged repository.
//!
//! An object that cannot be read is listed if another object names it. The search ends there.

use std::collections::HashSet;

use git_quorum_core::id::Oid;

use super::database::Objects;
use super::tree;

impl Objects {
    /// Returns a commit and its ancestors.
    pub fn reached_commits(&self, commit: Oid) -> HashSet<Oid> {
        let mut reached = HashSet::new();
        let mut open = vec![commit];
        while let Some(commit) = open.pop() {
            if reached.insert(commit)
                && let Ok(outline) = self.outline(commit)
            {
                open.extend(outline.parents);
            }
        }
        reached
    }

    /// Returns the trees and blobs of these commits. Reads no blob.
    pub fn reached_contents(&self, commits: &HashSet<Oid>) -> HashSet<Oid> {
        let outlines = commits.iter().filter_map(|it| self.outline(*it).ok());
        let mut open: Vec<_> = outlines.map(|outline| outline.tree).collect();
        let mut trees = HashSet::new();
        let mut blobs = HashSet::new();
        while let Some(oid) = open.pop() {
            if trees.insert(oid)
                && let Ok(raw) = self.raw_tree(oid)
                && let Ok(entries) = tree::entries(oid, &raw)
            {
                for entry in entries {
                    if entry.is_tree() {
                        open.push(entry.oid);
                    } else if entry.mode != tree::GITLINK {
                        blobs.insert(entry.oid);
                    }
                }
            }
        }
        trees.extend(blobs);
        trees
    }
}
