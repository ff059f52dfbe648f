//! The everyday commands that `start` runs on a user's behalf: commit, fast-forward, track.

use std::collections::BTreeMap;

use git_quorum_core::id::Oid;

use super::process::git::parse_oid;
use super::process::user_hooks::HookCall;
use super::{RefEdit, Repo, RepoError};

/// Whether a branch has moved. The error has the cause, such as Git's words, or is empty.
type Moved = Result<(), String>;

/// Which uncommitted changes a working tree may have when its branch moves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Edits {
    Forbidden,
    /// Those that the move does not touch. Git decides that, as in any fast-forward.
    OfOtherFiles,
}

impl Repo {
    /// Stores a commit that writes these files, with the user's name and signature. No ref moves.
    pub fn commit_files(
        &self,
        parent: Oid,
        files: &BTreeMap<String, Vec<u8>>,
        message: &str,
    ) -> Result<Oid, RepoError> {
        let objects = self.objects()?;
        let mut tree = objects.tree_of(parent)?;
        for (path, content) in files {
            tree = objects.tree_with_file(Some(tree), path, content)?;
        }
        let name = self.config("user.name")?;
        let output = self
            .git("commit-tree")
            .config("user.name", name.as_deref().unwrap_or("owner"))
            .config(
                "user.email",
                &self.config("user.email")?.unwrap_or_default(),
            )
            // This command ignores the setting.
            .args(self.is_on("commit.gpgSign")?.then_some("--gpg-sign"))
            .args(["-m", message, "-p"])
            .args([parent.to_string(), tree.to_string()])
            .run()?;
        Ok(parse_oid("commit-tree", output.stdout.trim_ascii())?)
    }

    /// Runs the `commit-msg` hooks on a message. Returns it with their edits, or their output if they refuse it.
    pub fn message_after_hooks(&self, message: &str) -> Result<Result<String, String>, RepoError> {
        // Some hooks read this file, whichever one they are given.
        let file = self.worktree_git_dir().join("COMMIT_EDITMSG");
        std::fs::write(&file, message).map_err(RepoError::io(&file))?;
        let call = HookCall {
            event: "commit-msg",
            arguments: &[file.as_os_str()],
            input: None,
            // So Git tells a hook that no editor will open.
            variables: &[("GIT_EDITOR", ":")],
        };
        if let Some(words) = self.refusal_of_hooks(&call)? {
            return Ok(Err(words));
        }
        Ok(Ok(
            std::fs::read_to_string(&file).map_err(RepoError::io(&file))?
        ))
    }

    /// Moves a branch forward, with the files if it is checked out here. It stays if that
    /// would lose a commit, an edit or an ignored file, or if another working tree has the branch.
    pub fn fast_forward(&self, branch: &str, to: Oid) -> Result<Moved, RepoError> {
        let trees = self.checkouts()?.iter().filter(|it| it.0 == branch).count();
        self.advance(branch, to, trees)
    }

    /// The same, for a branch that `trees` working trees have checked out.
    fn advance(&self, branch: &str, to: Oid, trees: usize) -> Result<Moved, RepoError> {
        let old = self.read(branch)?;
        if old == Some(to) {
            return Ok(Ok(()));
        }
        if trees > 1 {
            // The others would be left with the reverse of the move staged.
            return Ok(Err("several worktrees have it checked out".to_owned()));
        }
        if self.head()?.as_deref() == Some(branch) {
            // With `merge.autoStash`, Git would write conflict markers into edited files.
            let careful = ["--no-overwrite-ignore", "--no-autostash", "--no-squash"];
            let merge = self
                .git("merge")
                .args(["--quiet", "--ff-only"])
                .args(careful);
            let run = self.run_with_hooks("merge", merge.arg(to.to_string()))?;
            if !run.has_passed() {
                if let Some(old) = old {
                    self.undo_checkout(branch, old, to)?;
                }
                return Ok(Err(run.into_output(&self.own_dir).message()));
            }
            if self.is_on("submodule.recurse")? {
                // As after `git pull`. If this fails, `git status` shows the submodule.
                let update = ["update", "--quiet", "--recursive", "--checkout"];
                self.run_with_hooks("submodule", self.git("submodule").args(update))?;
            }
            return Ok(Ok(()));
        }
        if let Some(old) = old
            && (trees > 0 || !self.objects()?.is_ancestor(old, to)?)
        {
            return Ok(Err(String::new()));
        }
        let edit = RefEdit::change(branch.to_owned(), old, Some(to));
        Ok(self.transaction(&[edit]).map_err(|error| error.to_string()))
    }

    /// Moves a branch forward, in whichever working tree has it. It stays if that tree has
    /// uncommitted changes that `edits` does not allow, or is in the middle of a command such as a
    /// merge or a bisection.
    pub fn catch_up(&self, branch: &str, to: Oid, edits: Edits) -> Result<Moved, RepoError> {
        if self.read(branch)? == Some(to) {
            return Ok(Ok(()));
        }
        let mut trees = self.checkouts()?;
        trees.retain(|(name, _)| name == branch);
        let Some((_, top)) = trees.first() else {
            return self.advance(branch, to, 0);
        };
        let tree = match self.working_tree_at(top)? {
            Some(tree) if !tree.is_halfway() => tree,
            _ => return Ok(Err(String::new())),
        };
        if tree.has_edits(to)? {
            if let Some(halfway) = tree.interrupted_move(branch, to, edits)? {
                if let Err(why) = tree.advance(branch, halfway, trees.len())? {
                    return Ok(Err(why));
                }
            } else if edits == Edits::Forbidden {
                return Ok(Err(String::new()));
            }
        }
        tree.advance(branch, to, trees.len())
    }

    /// Returns the commit on the way to `goal` whose files are checked out, although the branch is
    /// not there yet. A fast-forward that was killed leaves this state.
    fn interrupted_move(
        &self,
        branch: &str,
        goal: Oid,
        edits: Edits,
    ) -> Result<Option<Oid>, RepoError> {
        let objects = self.objects()?;
        let staged = self.git("write-tree").output()?.text();
        for commit in self.commits_between(self.read(branch)?.as_slice(), goal)? {
            if objects.tree_of(commit)?.to_string() == staged.trim()
                && (edits == Edits::OfOtherFiles || !self.has_edits(commit)?)
            {
                return Ok(Some(commit));
            }
        }
        Ok(None)
    }

    /// Brings back the files of `old` if exactly those of `goal` are staged. Git writes the files
    /// first, and leaves them when a lock or a hook then keeps the branch from moving.
    fn undo_checkout(&self, branch: &str, old: Oid, goal: Oid) -> Result<(), RepoError> {
        let diff = self
            .git("diff-index")
            .args(["--cached", "--quiet", &goal.to_string(), "--"]);
        if !diff.output()?.status.success() || self.read(branch)? != Some(old) {
            return Ok(());
        }
        // Git refuses if that would lose an edit. The caller reports the first failure.
        let change_files = |from: Oid, to: Oid| {
            self.git("read-tree")
                .args(["-m", "-u", &from.to_string(), &to.to_string()])
                .output()
        };
        change_files(goal, old)?;
        // The lock may have been that of her own `git pull`.
        if self.read(branch)? == Some(goal) {
            change_files(old, goal)?;
        }
        Ok(())
    }

    /// Returns whether tracked files differ from `HEAD`. A submodule does not count: it lags after
    /// each landing that moves it. Nor do the files of `goal`, which Git leaves if it is killed.
    pub fn has_edits(&self, goal: Oid) -> Result<bool, RepoError> {
        let changed = self.uncommitted()?.changed;
        if changed
            .iter()
            .all(|it| self.work_dir().join(it).join(".git").exists())
        {
            return Ok(false);
        }
        let diff = self
            .git("diff-index")
            .args(["--quiet", &goal.to_string(), "--"]);
        Ok(!diff.output()?.status.success())
    }

    /// Returns the short names of the tags that `tip` contains and `other` does not, each with
    /// the option of `git tag` that makes its kind: `a`, `s`, or none.
    pub fn tags_between(&self, other: Oid, tip: Oid) -> Result<Vec<(String, String)>, RepoError> {
        let kind = "%(if)%(contents:signature)%(then)s%(else)%(if)%(tag)%(then)a%(end)%(end)";
        let output = self
            .git("for-each-ref")
            .args([format!("--merged={tip}"), format!("--no-merged={other}")])
            .args([&format!("--format={kind} %(refname:strip=2)"), "refs/tags/"])
            .run()?;
        let text = output.text();
        let rows = text.lines().filter_map(|line| line.split_once(' '));
        Ok(rows
            .map(|(kind, name)| (name.to_owned(), kind.to_owned()))
            .collect())
    }

    /// Returns a remote's default branch, or its branch of this name, that contains a commit.
    pub fn main_line_with(&self, commit: Oid, branch: &str) -> Result<Option<String>, RepoError> {
        let output = self
            .git("for-each-ref")
            .args(["--format=%(refname:short)", &format!("--contains={commit}")])
            .args(["HEAD", branch].map(|it| format!("refs/remotes/*/{it}")))
            .run()?;
        Ok(output.text().lines().last().map(str::to_owned))
    }

    /// Returns the subjects of the commits in `from..to` that change these paths, beginning with
    /// the first one that `from` conflicts with there.
    pub fn subjects_of_conflict(
        &self,
        from: Oid,
        to: Oid,
        paths: &[String],
    ) -> Result<Vec<String>, RepoError> {
        /// More paths could make the command line too long.
        const MOST_PATHS: usize = 32;
        let output = self
            .git("log")
            .args(["--no-show-signature", "--format=%H %s", "--encoding=UTF-8"])
            .args([format!("{from}..{to}"), "--".to_owned()])
            .args(
                paths
                    .iter()
                    .take(MOST_PATHS)
                    .map(|it| format!(":(top,literal){it}")),
            )
            .run()?;
        let text = output.text();
        let commits = Vec::from_iter(text.lines().rev().filter_map(|it| it.split_once(' ')));
        // This only words an error, so a merge that fails counts as a conflict.
        let first = commits.partition_point(|(id, _)| {
            let merged = id.parse().map(|commit| self.merge_conflicts(commit, from));
            matches!(merged, Ok(Ok(found)) if found.iter().all(|it| !paths.contains(it)))
        });
        Ok(commits
            .iter()
            .skip(first)
            .map(|(_, subject)| subject.to_string())
            .collect())
    }

    /// Returns the subjects of up to `count` commits from `tip` back, without those of merges.
    pub fn recent_subjects(&self, tip: Oid, count: usize) -> Result<Vec<String>, RepoError> {
        let output = self
            .git("log")
            .args(["--no-show-signature", "--no-merges", "--format=%s"])
            .args([format!("-{count}"), tip.to_string(), "--".to_owned()])
            .run()?;
        Ok(output.text().lines().map(str::to_owned).collect())
    }

    /// Returns the full names that a branch had before `git branch -m`, the latest first.
    pub fn earlier_names(&self, branch: &str) -> Result<Vec<String>, RepoError> {
        let command = self
            .git("log")
            .args(["--walk-reflogs", "--no-show-signature"]);
        let text = command.args(["--format=%gs", branch, "--"]).run()?.text();
        let moves = text
            .lines()
            .filter_map(|it| it.strip_prefix("Branch: renamed "));
        Ok(moves
            .filter_map(|it| Some(it.split_once(' ')?.0.to_owned()))
            .collect())
    }

    /// Returns the commits that `git commit` has made in this working tree, as far as the last `most`
    /// lines of its reflog say.
    pub fn commits_made_here(&self, most: usize) -> Result<Vec<Oid>, RepoError> {
        if self.resolve("HEAD")?.is_none() {
            return Ok(Vec::new());
        }
        let command =
            self.git("log")
                .args(["--walk-reflogs", "--no-show-signature", "--format=%H %gs"]);
        let command = command.arg(format!("--max-count={most}"));
        let text = command.args(["HEAD", "--"]).run()?.text();
        let mut commits = Vec::new();
        for (value, action) in text.lines().filter_map(|it| it.split_once(' ')) {
            if action.starts_with("commit") {
                commits.push(parse_oid("log", value.as_bytes())?);
            }
        }
        Ok(commits)
    }

    /// Removes a remote with its tracking refs, and ends the tracking of its branches.
    pub fn remove_remote(&self, name: &str) -> Result<(), RepoError> {
        self.git("remote").args(["remove", name]).run()?;
        Ok(())
    }

    /// Stores a commit without parents that has one file. No ref leads to it.
    pub fn commit_of_one_file(&self, name: &str, text: &str) -> Result<Oid, RepoError> {
        let objects = self.objects()?;
        let blob = objects.write_blob(text.as_bytes())?;
        let listing = format!("100644 blob {blob}\t{name}\n");
        let tree = self.git("mktree").input(listing.into()).run()?.stdout;
        let (tree, by) = (String::from_utf8_lossy(&tree), "git-quorum <> 0 +0000");
        let raw = format!("tree {tree}author {by}\ncommitter {by}\n\nAdd {name}\n");
        objects.write_commit(raw.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::Edits;
    use crate::repo::testing::Sandbox;

    #[test]
    fn a_move_that_is_stopped_halfway_stages_nothing_for_long() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("clone");
        let branch = repo.head().unwrap().unwrap();
        let one = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let two = sandbox.commit_text(&repo, &[one], &[("f", "2"), ("new", "")]);
        let three = sandbox.commit_text(&repo, &[two], &[("f", "3")]);
        let assert_clean_at = |commit| {
            let files = repo.uncommitted().unwrap();
            assert!(
                files.changed.is_empty() && files.untracked.is_empty(),
                "{files:?}"
            );
            assert_eq!(repo.read(&branch).unwrap(), Some(commit));
        };
        repo.fast_forward(&branch, one).unwrap().unwrap();

        sandbox.hook(
            &repo,
            "reference-transaction",
            "#!/bin/sh\n! grep -q refs/heads/\n",
        );
        assert!(
            repo.catch_up(&branch, two, Edits::Forbidden)
                .unwrap()
                .is_err()
        );
        assert_clean_at(one);
        sandbox.hook(&repo, "reference-transaction", "#!/bin/sh\n");

        // This is what a killed fast-forward leaves.
        sandbox.git(
            repo.work_dir(),
            &["read-tree", "-m", "-u", &two.to_string()],
        );
        fs::write(repo.work_dir().join("f"), "hers").unwrap();
        assert!(
            repo.catch_up(&branch, three, Edits::Forbidden)
                .unwrap()
                .is_err()
        );
        sandbox.git(repo.work_dir(), &["restore", "f"]);
        repo.catch_up(&branch, three, Edits::Forbidden)
            .unwrap()
            .unwrap();
        assert_clean_at(three);
    }

    #[test]
    fn a_fast_forward_overwrites_no_ignored_untracked_or_edited_file() {
        for name in ["ignored", "untracked", "edited"] {
            let sandbox = Sandbox::new();
            let repo = sandbox.with_worktree("clone");
            repo.set_config("merge.autoStash", "true").unwrap();
            let branch = repo.head().unwrap().unwrap();
            let ignore = (".gitignore", "ignored\n");
            let old = sandbox.commit_text(&repo, &[], &[ignore, ("edited", "old\n")]);
            repo.fast_forward(&branch, old).unwrap().unwrap();
            let new = sandbox.commit_text(&repo, &[old], &[ignore, (name, "new\n")]);
            let file = repo.work_dir().join(name);
            fs::write(&file, "hers\n").unwrap();
            assert!(repo.fast_forward(&branch, new).unwrap().is_err(), "{name}");
            assert_eq!(fs::read_to_string(&file).unwrap(), "hers\n");
        }
    }
}
