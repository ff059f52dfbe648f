//! A model of Git's history, in which a tree is a map of lines.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Period;
use git_quorum_core::id::{Digest, Oid};
use git_quorum_core::ledger::RefProposal;

use crate::simulator::panel::commit;

/// The text of each line, by `PATH:NUMBER`.
pub(crate) type Files = BTreeMap<String, String>;

#[derive(Debug, Clone)]
pub(crate) struct Commit {
    pub parents: Vec<Oid>,
    pub tree: Oid,
    pub author: Digest,
    /// Greater than that of each parent.
    order: usize,
}

/// All objects, wherever they are.
#[derive(Default)]
pub(crate) struct Git {
    pub commits: BTreeMap<Oid, Commit>,
    trees: BTreeMap<Oid, Files>,
}

pub(crate) fn tree_id(files: &Files) -> Oid {
    commit(format!("{files:?}"))
}

fn path_of(line: &str) -> &str {
    line.split_once(':').map_or(line, |(path, _)| path)
}

impl Git {
    /// Stores a commit with an author line of its own.
    pub(crate) fn commit(&mut self, parents: &[Oid], files: Files) -> Oid {
        let author = Digest::of(&self.commits.len().to_le_bytes());
        self.commit_as(author, parents, files)
    }

    /// Stores a commit with the author line of another one.
    pub(crate) fn copy(&mut self, original: Oid, parent: Oid, files: Files) -> Oid {
        self.commit_as(self.commits[&original].author, &[parent], files)
    }

    /// Stores a commit whose id the simulation of panels has made up.
    pub(crate) fn adopt(&mut self, id: Oid, parent: Oid) {
        let new = Commit {
            parents: vec![parent],
            order: self.commits.len(),
            ..self.commits[&parent]
        };
        self.commits.insert(id, new);
    }

    fn commit_as(&mut self, author: Digest, parents: &[Oid], files: Files) -> Oid {
        let tree = tree_id(&files);
        let id = match self.commits.len() {
            0 => commit("first"),
            number => commit(format!("commit {number}")),
        };
        let new = Commit {
            parents: parents.to_vec(),
            tree,
            author,
            order: self.commits.len(),
        };
        self.trees.insert(tree, files);
        self.commits.insert(id, new);
        id
    }

    /// Stores a commit that sets one line. An empty text removes the line.
    pub(crate) fn edit(&mut self, parent: Oid, line: &str, text: &str) -> Oid {
        let mut files = self.files(parent).clone();
        files.insert(line.to_owned(), text.to_owned());
        files.retain(|_, text| !text.is_empty());
        self.commit(&[parent], files)
    }

    pub(crate) fn tree(&self, commit: Oid) -> Oid {
        self.commits[&commit].tree
    }

    pub(crate) fn files(&self, commit: Oid) -> &Files {
        &self.trees[&self.tree(commit)]
    }

    /// Returns the first parents of a commit and the commit itself, the oldest first.
    pub(crate) fn line(&self, value: Oid) -> Vec<Oid> {
        let parent = |it: &Oid| self.commits[it].parents.first().copied();
        let mut line = Vec::from_iter(std::iter::successors(Some(value), parent));
        line.reverse();
        line
    }

    pub(crate) fn ancestors(&self, commit: Oid) -> BTreeSet<Oid> {
        let mut found = BTreeSet::new();
        let mut pending = vec![commit];
        while let Some(next) = pending.pop() {
            if found.insert(next) {
                pending.extend(&self.commits[&next].parents);
            }
        }
        found
    }

    /// Returns `None` unless there is exactly one merge base.
    pub(crate) fn merge_base(&self, one: Oid, other: Oid) -> Option<Oid> {
        let common = &self.ancestors(one) & &self.ancestors(other);
        let parents = common.iter().flat_map(|it| &self.commits[it].parents);
        let best = &common - &parents.copied().collect();
        best.first().copied().filter(|_| best.len() == 1)
    }

    /// Returns the commits that `head` reaches and `base` does not, parents first.
    pub(crate) fn between(&self, base: Oid, head: Oid) -> Vec<Oid> {
        let mut commits = Vec::from_iter(&self.ancestors(head) - &self.ancestors(base));
        commits.sort_by_key(|it| self.commits[it].order);
        commits
    }

    /// Returns the lines that differ between two commits.
    fn changed_lines(&self, from: Oid, to: Oid) -> BTreeSet<&String> {
        let old = self.files(from);
        let new = self.files(to);
        let lines = old.keys().chain(new.keys());
        lines.filter(|it| old.get(*it) != new.get(*it)).collect()
    }

    pub(crate) fn changed_paths(&self, from: Oid, to: Oid) -> BTreeSet<&str> {
        let lines = self.changed_lines(from, to).into_iter();
        lines.map(|it| path_of(it)).collect()
    }

    /// Returns whether a change sets a line to this text.
    pub(crate) fn adds(&self, (from, to): (Oid, Oid), text: &str) -> bool {
        let mut lines = self.changed_lines(from, to).into_iter();
        lines.any(|line| self.files(to).get(line).is_some_and(|it| it == text))
    }

    /// Merges the change from one commit to another onto a third. `None` if there is a conflict.
    pub(crate) fn merge(&self, (from, to): (Oid, Oid), onto: Oid) -> Option<Files> {
        let mut merged = self.files(onto).clone();
        for line in self.changed_lines(from, to) {
            let present = merged.remove(line);
            let new = self.files(to).get(line);
            if present.as_ref() != self.files(from).get(line) && present.as_ref() != new {
                return None;
            }
            merged.extend(new.map(|text| (line.clone(), text.clone())));
        }
        Some(merged)
    }

    /// Returns the digest of a change. Like the real one, it covers the whole of each changed file.
    pub(crate) fn change(&self, from: Oid, to: Oid) -> Digest {
        let paths = self.changed_paths(from, to);
        let mut text = String::new();
        for (side, commit) in [('-', from), ('+', to)] {
            for (line, content) in self.files(commit) {
                if paths.contains(path_of(line)) {
                    text += &format!("{side}{line} {content}\n");
                }
            }
        }
        Digest::of(text.as_bytes())
    }

    /// Stores one commit with this tree on top of `from`, and returns its proposal.
    pub(crate) fn proposal(
        &mut self,
        (charter, period): (&Charter, &Period),
        (from, tree): (Oid, Oid),
        title: &str,
    ) -> RefProposal {
        let files = self.trees[&tree].clone();
        let to = self.commit(&[from], files);
        RefProposal {
            base: period.root,
            because: Vec::new(),
            carries: Vec::new(),
            change: self.change(from, to),
            from: Some(from),
            name: period.name.clone(),
            renews: None,
            rewrite: false,
            state: Digest::of(to.to_string().as_bytes()),
            // The text of a simulated change is its path.
            text: String::from_iter(self.changed_paths(from, to).pop_first()),
            title: title.to_owned(),
            to: Some(to),
            touches: self.touched((charter, period), from, to),
        }
    }

    /// Returns the requirements and checks that a change touches.
    pub(crate) fn touched(
        &self,
        (charter, period): (&Charter, &Period),
        from: Oid,
        to: Oid,
    ) -> Vec<MemberName> {
        let paths = self.changed_paths(from, to).into_iter();
        let paths = paths.map(|it| it.as_bytes().to_vec()).collect();
        let touched = charter.touched(&period.name, || Ok::<_, ()>(paths));
        touched.unwrap()
    }
}
