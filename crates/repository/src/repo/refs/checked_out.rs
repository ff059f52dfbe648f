//! Finds the branches that working trees have checked out. Git refuses to move such a branch from
//! elsewhere, because the files of the working tree would stay as they are.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use crate::repo::{Repo, RepoError};

/// For each branch that is checked out, by its full name: the top directory of a working tree.
pub type CheckedOut = BTreeMap<String, PathBuf>;

/// What `HEAD` names in a repository with reftable, where it is no ref.
const NOT_A_BRANCH: &str = "refs/heads/.invalid";

impl Repo {
    /// Returns the branches that any working tree of the repository has checked out. A branch counts
    /// too if a rebase or a bisection will return to it.
    pub fn checked_out(&self) -> Result<CheckedOut, RepoError> {
        // The first working tree wins.
        Ok(self.checkouts()?.into_iter().rev().collect())
    }

    /// The same, with each working tree of a branch that several have.
    pub(in crate::repo) fn checkouts(&self) -> Result<Vec<(String, PathBuf)>, RepoError> {
        let mut git_dirs = self.worktrees()?;
        let is_main_bare = self.is_main_bare()?;
        git_dirs.retain(|git_dir| !is_main_bare || *git_dir != self.common_dir);
        let mut found = match self.heads_from_files(&git_dirs) {
            Some(heads) => heads,
            // One process answers for all working trees, of which agents leave dozens.
            None => self
                .listed_trees()?
                .into_iter()
                .skip(usize::from(is_main_bare))
                .filter_map(|tree| Some((tree.branch?, tree.top)))
                .collect(),
        };
        for git_dir in &git_dirs {
            for branch in branches_to_return_to(git_dir) {
                let checkout = (branch, self.top_of(git_dir));
                if !found.contains(&checkout) {
                    found.push(checkout);
                }
            }
        }
        Ok(found)
    }

    /// Returns whether the working tree with this git directory still exists, as `git worktree prune`
    /// sees it. A locked one may be on a disk that is not mounted.
    pub fn has_working_tree(&self, git_dir: &Path) -> bool {
        git_dir.join("locked").exists() || self.top_of(git_dir).try_exists().unwrap_or(true)
    }

    /// Whether there is no main working tree.
    fn is_main_bare(&self) -> Result<bool, RepoError> {
        if !self.is_linked_worktree() {
            return Ok(self.bare);
        }
        let output = self
            .git_in(&self.common_dir, "rev-parse")
            .arg("--is-bare-repository")
            .run()?;
        Ok(output.stdout.trim_ascii() == b"true")
    }

    /// Returns the top directory of the working tree with this git directory.
    pub fn top_of(&self, git_dir: &Path) -> PathBuf {
        // In a linked working tree, this file names the file `.git` at the top.
        let named = fs::read_to_string(git_dir.join("gitdir")).unwrap_or_default();
        let inner = if git_dir == self.common_dir {
            git_dir.to_owned()
        } else {
            git_dir.join(named.trim_end())
        };
        match inner.parent() {
            Some(top) if inner.ends_with(".git") => top.to_owned(),
            _ => inner,
        }
    }

    /// Returns the branch and the top of each working tree that is on a branch. Returns `None` if only
    /// Git can tell one of them.
    fn heads_from_files(&self, git_dirs: &[PathBuf]) -> Option<Vec<(String, PathBuf)>> {
        let mut heads = Vec::new();
        for git_dir in git_dirs {
            // Git also takes a HEAD that it cannot read for one that holds no branch.
            let text = fs::read_to_string(git_dir.join("HEAD")).unwrap_or_default();
            let Some(branch) = text.strip_prefix("ref:").map(str::trim) else {
                continue;
            };
            // After a renaming, the old name may be a symbolic ref to the new one.
            let own_file = fs::read(self.common_dir.join(branch)).unwrap_or_default();
            if branch == NOT_A_BRANCH || own_file.starts_with(b"ref:") {
                return None;
            }
            heads.push((branch.to_owned(), self.top_of(git_dir)));
        }
        Some(heads)
    }
}

/// Returns the branches that operations in progress have left. `HEAD` is detached meanwhile.
fn branches_to_return_to(git_dir: &Path) -> Vec<String> {
    let mut found = Vec::new();
    for file in [
        "rebase-merge/head-name",
        "rebase-apply/head-name",
        "BISECT_START",
    ] {
        let Ok(text) = fs::read_to_string(git_dir.join(file)) else {
            continue;
        };
        let name = text.trim_end();
        if name.starts_with("refs/heads/") {
            found.push(name.to_owned());
        } else {
            // A bisection notes the short name.
            found.push(format!("refs/heads/{name}"));
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn a_branch_is_found_in_any_working_tree_also_during_a_bisection() {
        let sandbox = Sandbox::new();
        let main = sandbox.with_worktree("main");
        let one = sandbox.commit_text(&main, &[], &[("f", "1")]);
        let two = sandbox.commit_text(&main, &[one], &[("f", "2")]);
        let top = sandbox.path().join("main").canonicalize().unwrap();
        sandbox.git(&top, &["update-ref", "HEAD", &two.to_string()]);
        sandbox.git(&top, &["reset", "-q", "--hard"]);
        sandbox.git(&top, &["worktree", "add", "-q", "-b", "side", "../side"]);
        let side = sandbox.path().join("side").canonicalize().unwrap();
        let expected = CheckedOut::from([
            ("refs/heads/main".to_owned(), top.clone()),
            ("refs/heads/side".to_owned(), side.clone()),
        ]);
        let linked = Repo::discover_with(&side, sandbox.env()).unwrap();
        for repo in [&main, &linked] {
            assert_eq!(repo.checked_out().unwrap(), expected);
        }
        sandbox.git(&side, &["bisect", "start", "HEAD", &one.to_string()]);
        sandbox.git(&side, &["checkout", "-q", "--detach"]);
        assert_eq!(main.checked_out().unwrap(), expected);
        sandbox.git(&side, &["bisect", "reset"]);
        sandbox.git(&side, &["checkout", "-q", "--detach"]);
        assert_eq!(main.checked_out().unwrap().len(), 1);

        let bare = sandbox.bare("bare");
        assert!(bare.checked_out().unwrap().is_empty());
    }

    #[test]
    fn git_names_the_branches_if_one_head_leads_through_a_symbolic_ref() {
        let sandbox = Sandbox::new();
        let bare = sandbox.bare("bare");
        let commit = sandbox.commit_text(&bare, &[], &[("f", "1")]).to_string();
        let git = |args: &[&str]| sandbox.git(bare.git_dir(), args);
        git(&["update-ref", "HEAD", &commit]);
        git(&["worktree", "add", "-q", "--detach", "../detached"]);
        git(&["worktree", "add", "-q", "-b", "plain", "../plain"]);
        git(&["worktree", "add", "-q", "-b", "old", "../renamed"]);
        git(&["branch", "new"]);
        git(&["symbolic-ref", "refs/heads/old", "refs/heads/new"]);

        let top = |name: &str| sandbox.path().join(name).canonicalize().unwrap();
        let expected = CheckedOut::from([
            ("refs/heads/new".to_owned(), top("renamed")),
            ("refs/heads/plain".to_owned(), top("plain")),
        ]);
        let linked = Repo::discover_with(&top("plain"), sandbox.env()).unwrap();
        for repo in [&bare, &linked] {
            assert_eq!(repo.checked_out().unwrap(), expected);
        }
    }
}
