//! Step 1 of the walk: numbers the commits on the first-parent line of a branch.

use std::collections::HashMap;

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::{Objects, RepoError};
use serde::{Deserialize, Serialize};

/// The commits that have a position.
///
/// A commit's position depends only on its own ancestors. So when the branch moves, a commit can
/// gain or lose its position, but never gets another one.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(from = "StoredLine")]
pub(super) struct Line {
    start: Oid,
    has_start: bool,
    /// The commits from position 1 on.
    commits: Vec<Oid>,
    #[serde(skip)]
    positions: HashMap<Oid, usize>,
}

#[derive(Deserialize)]
struct StoredLine {
    start: Oid,
    has_start: bool,
    commits: Vec<Oid>,
}

impl From<StoredLine> for Line {
    fn from(stored: StoredLine) -> Self {
        Self {
            start: stored.start,
            has_start: stored.has_start,
            positions: stored.commits.iter().copied().zip(1..).collect(),
            commits: stored.commits,
        }
    }
}

/// The commits that a move of the branch has taken off the line.
#[derive(Debug, Default)]
pub(super) struct Removed {
    /// The lowest position that they had. `None` if the branch has only moved forward.
    lowest: Option<usize>,
    pub commits: Vec<Oid>,
}

impl Line {
    /// Returns the line of a deleted branch.
    pub(crate) fn empty(start: Oid) -> Self {
        Self {
            start,
            has_start: false,
            commits: Vec::new(),
            positions: HashMap::new(),
        }
    }

    /// Moves the line to another value of the branch. Reads only the commits that are new.
    pub(crate) fn move_to(
        &mut self,
        objects: &Objects,
        value: Option<Oid>,
    ) -> Result<Removed, RepoError> {
        let mut added = Vec::new();
        let mut next = value;
        while let Some(commit) = next
            && commit != self.start
            && !self.positions.contains_key(&commit)
        {
            added.push(commit);
            next = objects.outline(commit)?.parents.first().copied();
        }
        let kept = next.and_then(|it| self.positions.get(&it)).copied();
        let has_start = match kept {
            Some(_) => self.has_start,
            None => next.is_some(),
        };

        let kept = kept.unwrap_or(0);
        let mut removed = Removed {
            lowest: (kept < self.last()).then_some(kept + 1),
            commits: self.commits.split_off(kept),
        };
        if self.has_start && !has_start {
            removed.lowest = Some(0);
            removed.commits.push(self.start);
        }
        for commit in &removed.commits {
            self.positions.remove(commit);
        }
        self.has_start = has_start;
        for commit in added.into_iter().rev() {
            self.commits.push(commit);
            self.positions.insert(commit, self.commits.len());
        }
        Ok(removed)
    }

    pub(crate) fn position(&self, commit: Oid) -> Option<usize> {
        if commit == self.start {
            return self.has_start.then_some(0);
        }
        self.positions.get(&commit).copied()
    }

    /// Returns the positions of two commits if both have one, and the first comes first.
    pub(crate) fn range(&self, before: Oid, after: Oid) -> Option<(usize, usize)> {
        let range = (self.position(before)?, self.position(after)?);
        (range.0 < range.1).then_some(range)
    }

    pub(crate) fn commit_at(&self, position: usize) -> Option<Oid> {
        match position.checked_sub(1) {
            Some(index) => self.commits.get(index).copied(),
            None => self.has_start.then_some(self.start),
        }
    }

    /// Returns the commits from position 1 on.
    pub(crate) fn commits(&self) -> &[Oid] {
        &self.commits
    }

    /// Returns the commits after position `before`, up to and including position `after`.
    pub(crate) fn between(&self, before: usize, after: usize) -> &[Oid] {
        self.commits.get(before..after).unwrap_or_default()
    }

    /// Returns the highest position, or 0 if no commit follows `start`.
    pub(crate) fn last(&self) -> usize {
        self.commits.len()
    }

    pub(crate) fn has_start(&self) -> bool {
        self.has_start
    }

    /// Returns the value of the branch. Returns `None` if it is deleted.
    pub(crate) fn value(&self) -> Option<Oid> {
        self.commit_at(self.last())
    }
}

/// The positions that a finding rests on.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct PositionsRead {
    highest: Option<usize>,
    /// The commits that had no position.
    unplaced: Vec<Oid>,
}

impl PositionsRead {
    /// Notes that the finding rests on the position of a commit, or on its having none.
    pub(crate) fn add(&mut self, line: &Line, commit: Oid) {
        match line.position(commit) {
            Some(position) => self.highest = self.highest.max(Some(position)),
            None if self.unplaced.last() == Some(&commit) => {}
            None => self.unplaced.push(commit),
        }
    }

    /// Adds the positions that another finding rests on.
    pub(crate) fn extend(&mut self, other: Self) {
        self.highest = self.highest.max(other.highest);
        self.unplaced.extend(other.unplaced);
    }

    /// Returns whether a move of the line has given or taken one of these positions.
    pub(crate) fn have_changed(&self, line: &Line, removed: &Removed) -> bool {
        (removed.lowest.is_some() && removed.lowest <= self.highest)
            || self.unplaced.iter().any(|it| line.position(*it).is_some())
    }
}
