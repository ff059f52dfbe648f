//! Keeps the parents of commits in memory, so that many walks read each commit once.
//!
//! Reads raw objects only. Knows nothing of what the walks are for.

use std::collections::HashMap;

use git_quorum_core::id::Oid;

use super::database::Objects;

/// The commits that walks have reached so far. Each has a number, which is its place in `commits`.
#[derive(Default)]
pub struct CommitGraph {
    numbers: HashMap<Oid, usize>,
    commits: Vec<Node>,
    /// The number of the present series of walks.
    series: usize,
}

struct Node {
    oid: Oid,
    /// The numbers of the parents. `None` if the commit was not read.
    parents: Option<Box<[usize]>>,
    /// The last series that counted the commit.
    counted_in: Option<usize>,
}

impl CommitGraph {
    /// Starts a new series of walks, for which no commit is counted yet.
    pub fn start_series(&mut self) {
        self.series += 1;
    }

    /// Counts the commit at `start` and its ancestors, without those that this series has counted.
    /// An annotated tag stands for its commit.
    ///
    /// A parent that cannot be read counts, and ends the walk there. A start that cannot be read
    /// does not count.
    pub fn count_new(&mut self, objects: &Objects, start: Oid) -> usize {
        let mut open = Vec::from_iter(self.number_of_start(objects, start));
        let mut count = 0;
        while let Some(number) = open.pop() {
            let series = Some(self.series);
            if let Some(node) = self.commits.get_mut(number)
                && node.counted_in != series
            {
                node.counted_in = series;
                count += 1;
                self.read(objects, number);
                open.extend(self.parents(number).unwrap_or_default());
            }
        }
        count
    }

    fn number_of_start(&mut self, objects: &Objects, start: Oid) -> Option<usize> {
        if let Some(number) = self.numbers.get(&start)
            && self.parents(*number).is_some()
        {
            return Some(*number);
        }
        Some(self.add(objects.peel(start).ok()?))
    }

    fn parents(&self, number: usize) -> Option<&[usize]> {
        self.commits.get(number)?.parents.as_deref()
    }

    /// Reads the parents of a commit, unless they are known.
    fn read(&mut self, objects: &Objects, number: usize) {
        if let Some(node) = self.commits.get(number)
            && node.parents.is_none()
            && let Ok(parents) = objects.parents(node.oid)
        {
            let numbers = parents.into_iter().map(|parent| self.add(parent)).collect();
            if let Some(node) = self.commits.get_mut(number) {
                node.parents = Some(numbers);
            }
        }
    }

    /// Returns the number of a commit. An unknown commit gets the next one.
    fn add(&mut self, oid: Oid) -> usize {
        *self.numbers.entry(oid).or_insert_with(|| {
            self.commits.push(Node {
                oid,
                parents: None,
                counted_in: None,
            });
            self.commits.len() - 1
        })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;
    use crate::repo::testing::{Dice, Sandbox};

    /// Stores commits with random parents. The first id names no object.
    fn history(objects: &Objects, dice: &mut Dice) -> Vec<Oid> {
        let mut commits = vec![Oid::new([7; 20])];
        for number in 1..30 {
            let parents: String = (0..dice.roll(4))
                .map(|_| format!("parent {}\n", commits[dice.roll(number)]))
                .collect();
            let raw = format!(
                "tree 4b825dc642cb6eb9a060e54bf8d69288fbee4904\n{parents}\
                 author a <a> {number} +0000\ncommitter a <a> 1 +0000\n\nx\n"
            );
            commits.push(objects.write_commit(raw.as_bytes()).unwrap());
        }
        commits
    }

    #[test]
    fn each_series_counts_what_walks_of_its_own_would_find() {
        let sandbox = Sandbox::new();
        let objects = sandbox.bare("r").objects().unwrap();
        for seed in 0..20 {
            let mut dice = Dice(seed);
            let commits = history(&objects, &mut dice);
            let mut graph = CommitGraph::default();
            for _ in 0..5 {
                graph.start_series();
                let mut seen = HashSet::new();
                for _ in 0..6 {
                    let start = commits[dice.roll(commits.len())];
                    let before = seen.len();
                    let mut open = Vec::from_iter(objects.peel(start));
                    while let Some(commit) = open.pop() {
                        if seen.insert(commit) {
                            open.extend(objects.parents(commit).unwrap_or_default());
                        }
                    }
                    let expected = seen.len() - before;
                    assert_eq!(graph.count_new(&objects, start), expected, "seed {seed}");
                }
            }
        }
    }

    #[test]
    fn a_later_series_reads_no_commit_again() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let one = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let two = sandbox.commit_text(&repo, &[one], &[("f", "2")]);
        let three = sandbox.commit_text(&repo, &[two], &[("f", "3")]);
        let mut graph = CommitGraph::default();
        assert_eq!(graph.count_new(&repo.objects().unwrap(), three), 3);
        graph.start_series();
        let empty = sandbox.bare("empty").objects().unwrap();
        let counts = [two, three, one].map(|start| graph.count_new(&empty, start));
        assert_eq!(counts, [2, 1, 0]);
    }
}
