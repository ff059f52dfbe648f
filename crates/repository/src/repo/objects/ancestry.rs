//! Finds out whether one commit is an ancestor of another, and which commits are new since a base.
//!
//! Reads raw objects only. Ignores replace refs, grafts, commit graphs and shallow boundaries.

use std::collections::{BTreeSet, BinaryHeap, HashMap, HashSet};
use std::ops::ControlFlow;

use git_quorum_core::id::Oid;

use super::database::Objects;
use super::tree::Links;
use crate::repo::RepoError;

/// Caches the parents and times of commits, so that several queries read each commit only once.
pub struct Ancestry<'a> {
    objects: &'a Objects,
    links: HashMap<Oid, Links>,
}

/// From which of the two ends of a walk a commit is reachable.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Reachable {
    from_start: bool,
    from_base: bool,
}

impl Reachable {
    const FROM_START: Self = Self {
        from_start: true,
        from_base: false,
    };
    const FROM_BASE: Self = Self {
        from_start: false,
        from_base: true,
    };

    fn union(self, other: Self) -> Self {
        Self {
            from_start: self.from_start || other.from_start,
            from_base: self.from_base || other.from_base,
        }
    }
}

/// The commits that a walk still has to follow, the latest first.
///
/// Commit times can be false, so they only choose the order, which keeps a walk short. The walk
/// ends when no commit is left that is reachable only from the start.
#[derive(Default)]
struct Frontier {
    reachable: HashMap<Oid, Reachable>,
    by_time: BinaryHeap<(u64, Oid)>,
    /// The queued commits that are reachable only from the start.
    only_from_start: HashSet<Oid>,
}

impl Frontier {
    fn add(&mut self, commit: Oid, from: Reachable, time: u64) {
        let known = self.reachable.entry(commit).or_default();
        let now = known.union(from);
        if *known == now {
            return;
        }
        *known = now;
        if now == Reachable::FROM_START {
            self.only_from_start.insert(commit);
        } else {
            self.only_from_start.remove(&commit);
        }
        self.by_time.push((time, commit));
    }

    fn next(&mut self) -> Option<(Oid, Reachable)> {
        if self.only_from_start.is_empty() {
            return None;
        }
        let (_, commit) = self.by_time.pop()?;
        self.only_from_start.remove(&commit);
        Some((commit, self.reachable.get(&commit).copied()?))
    }

    fn is_reachable_from_start(&self, commit: Oid) -> bool {
        self.reachable.get(&commit).is_some_and(|it| it.from_start)
    }
}

impl<'a> Ancestry<'a> {
    /// Creates an empty cache.
    pub fn new(objects: &'a Objects) -> Self {
        Self {
            objects,
            links: HashMap::new(),
        }
    }

    /// Returns whether `ancestor` is `commit` itself or one of its ancestors. Tags are peeled.
    ///
    /// # Errors
    /// If a part of the history is missing that could contain `ancestor`.
    pub fn contains(&mut self, commit: Oid, ancestor: Oid) -> Result<bool, RepoError> {
        let (ancestor, commit) = (self.peel(ancestor)?, self.peel(commit)?);
        // An ancestor that cannot be read is an error, even if no commit leads to it.
        self.links(ancestor)?;
        if let Some(known) = self.objects.commit_cache().contains(commit, ancestor) {
            return Ok(known);
        }
        self.walk(commit, Some(ancestor), |_| ControlFlow::Continue(()))
    }

    /// Returns a commit and all its ancestors. Fails if one is missing.
    pub(super) fn ancestors(&mut self, commit: Oid) -> Result<HashSet<Oid>, RepoError> {
        let mut ancestors = HashSet::new();
        self.walk(commit, None, |visited| {
            ancestors.insert(visited);
            ControlFlow::Continue(())
        })?;
        Ok(ancestors)
    }

    /// Returns the commits of `wanted` that `commit` contains and `base` does not. Tags are peeled.
    ///
    /// # Errors
    /// If a part of the history is missing that could contain one of them.
    pub fn new_among(
        &mut self,
        wanted: &BTreeSet<Oid>,
        commit: Oid,
        base: Option<Oid>,
    ) -> Result<BTreeSet<Oid>, RepoError> {
        let commit = self.peel(commit)?;
        let base = base.map(|base| self.peel(base)).transpose()?;
        let mut found = Vec::new();
        self.walk(commit, base, |visited| {
            if wanted.contains(&visited) {
                found.push(visited);
            }
            if found.len() == wanted.len() {
                ControlFlow::Break(())
            } else {
                ControlFlow::Continue(())
            }
        })?;
        // A commit that claims a wrong time can be visited before the base leads to it.
        let mut new = BTreeSet::new();
        for commit in found.into_iter().rev() {
            // A child of a new commit is new, which saves a walk for all but the first of a series.
            let has_new_parent = self.links.get(&commit).is_some_and(|links| {
                links
                    .parents
                    .iter()
                    .any(|it| new.contains(it) || Some(*it) == base)
            });
            let is_old = match base {
                Some(base) if !has_new_parent => self.contains(base, commit)?,
                _ => false,
            };
            if !is_old {
                new.insert(commit);
            }
        }
        Ok(new)
    }

    /// The same as [`Self::new_among`], and removes the result from `wanted`.
    pub fn take_new(
        &mut self,
        wanted: &mut BTreeSet<Oid>,
        commit: Oid,
        base: Option<Oid>,
    ) -> Result<BTreeSet<Oid>, RepoError> {
        let new = self.new_among(wanted, commit, base)?;
        for commit in &new {
            wanted.remove(commit);
        }
        Ok(new)
    }

    /// Returns the commits of a value, the latest first. Does not go on to the parents of a commit
    /// that `is_last`, or that cannot be read. A tag of a blob or a tree has no commits.
    pub fn history(&mut self, value: Option<Oid>, is_last: impl Fn(Oid) -> bool) -> Vec<Oid> {
        let mut frontier = Frontier::default();
        if let Some(value) = value {
            match self.peel(value) {
                Err(_) if self.objects.names_blob_or_tree(value) => {}
                peeled => frontier.add(peeled.unwrap_or(value), Reachable::FROM_START, 0),
            }
        }
        let mut commits = Vec::new();
        while let Some((commit, from)) = frontier.next() {
            commits.push(commit);
            if !is_last(commit)
                && let Ok(links) = self.links(commit)
            {
                for parent in links.parents.clone() {
                    frontier.add(parent, from, self.time(parent));
                }
            }
        }
        commits
    }

    pub fn objects(&self) -> &'a Objects {
        self.objects
    }

    /// Returns the latest `limit` commits that `commit` contains and `base` does not, and how many
    /// more there are. Commits with wrong times can make that number too large. Tags are peeled.
    pub fn latest_new(
        &mut self,
        commit: Oid,
        base: Option<Oid>,
        limit: usize,
    ) -> Result<(Vec<Oid>, usize), RepoError> {
        let commit = self.peel(commit)?;
        let base = base.map(|base| self.peel(base)).transpose()?;
        let mut visited = Vec::new();
        self.walk(commit, base, |new| {
            visited.push(new);
            ControlFlow::Continue(())
        })?;
        let more = visited.len().saturating_sub(limit);
        visited.truncate(limit);
        let new = self.new_among(&visited.iter().copied().collect(), commit, base)?;
        visited.retain(|commit| new.contains(commit));
        Ok((visited, more))
    }

    /// Visits all commits that `start` leads to and `base` does not, and perhaps some more. Returns
    /// whether `start` leads to `base`, or `false` if `visit` stops the walk.
    fn walk(
        &mut self,
        start: Oid,
        base: Option<Oid>,
        mut visit: impl FnMut(Oid) -> ControlFlow<()>,
    ) -> Result<bool, RepoError> {
        let mut frontier = Frontier::default();
        let mut first_error = None;
        if let Some(base) = base {
            frontier.add(base, Reachable::FROM_BASE, self.time(base));
        }
        frontier.add(start, Reachable::FROM_START, self.time(start));
        while let Some((commit, from)) = frontier.next() {
            tracing::trace!("commit walked");
            let is_new = from == Reachable::FROM_START;
            if is_new && visit(commit).is_break() {
                return Ok(false);
            }
            match self.links(commit) {
                Ok(links) => {
                    for parent in links.parents.clone() {
                        frontier.add(parent, from, self.time(parent));
                    }
                }
                // The rest of the history may still lead to the base.
                Err(error) if is_new => first_error = first_error.or(Some(error)),
                Err(_) => {}
            }
        }
        if base.is_some_and(|base| frontier.is_reachable_from_start(base)) {
            return Ok(true);
        }
        first_error.map_or(Ok(false), Err)
    }

    /// The time that a commit claims. A commit that cannot be read comes last in a walk: perhaps
    /// the base leads to it too, and then it does not matter.
    pub fn time(&mut self, commit: Oid) -> u64 {
        self.links(commit)
            .map_or(0, |links| links.time.unwrap_or_default())
    }

    /// Returns the commit that a value is or that a tag names.
    pub fn peel(&mut self, value: Oid) -> Result<Oid, RepoError> {
        match self.links(value) {
            Ok(_) => Ok(value),
            Err(_) => self.objects.peel(value),
        }
    }

    fn links(&mut self, commit: Oid) -> Result<&Links, RepoError> {
        use std::collections::hash_map::Entry;
        match self.links.entry(commit) {
            Entry::Occupied(known) => Ok(known.into_mut()),
            Entry::Vacant(free) => Ok(free.insert(self.objects.links(commit)?)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::{Dice, Sandbox};

    /// Stores a commit that claims this time.
    fn commit(objects: &Objects, parents: &[Oid], number: usize, time: usize) -> Oid {
        let parents: String = parents.iter().map(|p| format!("parent {p}\n")).collect();
        let raw = format!(
            "tree 4b825dc642cb6eb9a060e54bf8d69288fbee4904\n{parents}\
             author a <a> {number} +0000\ncommitter a <a> {time} +0000\n\nx\n"
        );
        objects.write_commit(raw.as_bytes()).unwrap()
    }

    #[test]
    fn what_a_commit_contains_does_not_depend_on_the_times_that_commits_claim() {
        let sandbox = Sandbox::new();
        let objects = sandbox.bare("r").objects().unwrap();
        for seed in 0..60 {
            let mut dice = Dice(seed);
            let mut commits: Vec<Oid> = Vec::new();
            let mut contained: Vec<BTreeSet<Oid>> = Vec::new();
            for number in 0..8 {
                let count = dice.roll(3).min(number);
                let parents: BTreeSet<_> = (0..count).map(|_| dice.roll(number)).collect();
                let ids: Vec<_> = parents.iter().map(|parent| commits[*parent]).collect();
                let new = commit(&objects, &ids, number, dice.roll(9));
                let old = parents.iter().flat_map(|parent| contained[*parent].clone());
                contained.push(old.chain([new]).collect());
                commits.push(new);
            }
            let mut ancestry = Ancestry::new(&objects);
            let all = commits.iter().copied().collect();
            for (one, in_one) in commits.iter().zip(&contained) {
                assert_eq!(ancestry.new_among(&all, *one, None).unwrap(), *in_one);
                for (other, in_other) in commits.iter().zip(&contained) {
                    let found = ancestry.new_among(&all, *one, Some(*other)).unwrap();
                    assert_eq!(found, in_one - in_other, "seed {seed}");
                    let is_contained = ancestry.contains(*one, *other).unwrap();
                    assert_eq!(is_contained, in_one.contains(other), "seed {seed}");
                }
            }
        }
    }

    #[test]
    fn a_missing_commit_matters_only_if_it_could_change_the_answer() {
        let sandbox = Sandbox::new();
        let objects = sandbox.bare("r").objects().unwrap();
        let missing = Oid::new([7; 20]);
        let base = commit(&objects, &[missing], 0, 5);
        let [one, two] = [1, 2].map(|number| commit(&objects, &[base], number, 6));
        let stranger = commit(&objects, &[], 3, 1);
        let contains = |commit, ancestor| Ancestry::new(&objects).contains(commit, ancestor);
        assert!(contains(one, base).unwrap());
        assert!(!contains(one, two).unwrap(), "both lead to the missing one");
        assert!(contains(one, stranger).is_err());
        assert!(contains(one, missing).is_err());
    }
}
