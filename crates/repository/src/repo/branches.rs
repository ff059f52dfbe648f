//! The everyday commands that `start` runs on a user's behalf: commit, fast-forward, track.

use std::collections::BTreeMap;

use git_quorum_core::id::Oid;

use super::process::git::parse_oid;
use super::process::user_hooks::HookCall;
use super::{RefEdit, Repo, RepoError, TreeObstacle};

/// Whether a branch has moved.
pub(super) type Moved = Result<(), TreeObstacle>;

/// The options of `git merge` that lose nothing. By default Git overwrites ignored files, and with
/// `merge.autoStash` it writes conflict markers into edited ones.
pub(super) const FAST_FORWARD: [&str; 4] = [
    "--ff-only",
    "--no-overwrite-ignore",
    "--no-autostash",
    "--no-squash",
];

/// Who has a branch checked out.
enum Holder {
    Nobody,
    Tree(Box<Repo>),
    /// No file can move there now.
    Unfit(TreeObstacle),
}

/// Which uncommitted changes a working tree may have when its branch moves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Edits {
    Forbidden,
    /// Those that the move does not touch.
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
        if self.head()?.as_deref() != Some(branch)
            && self.read(branch)? != Some(to)
            && self.checked_out()?.contains_key(branch)
        {
            return Ok(Err(TreeObstacle::OtherTree));
        }
        self.catch_up(branch, to, Edits::OfOtherFiles)
    }

    /// Moves a branch forward, in whichever working tree has it. It stays if that tree has
    /// uncommitted changes that `edits` does not allow, or is in the middle of a command such as a
    /// merge or a bisection.
    pub fn catch_up(&self, branch: &str, to: Oid, edits: Edits) -> Result<Moved, RepoError> {
        let old = self.read(branch)?;
        if old == Some(to) {
            return Ok(Ok(()));
        }
        if let Some(old) = old
            && !self.objects()?.is_ancestor(old, to)?
        {
            return Ok(Err(TreeObstacle::OtherCommits));
        }
        match self.holder_of(branch)? {
            Holder::Nobody => {
                let edit = RefEdit::change(branch.to_owned(), old, Some(to));
                let moved = self.transaction(&[edit]);
                Ok(moved.map_err(|error| TreeObstacle::Git(error.to_string())))
            }
            Holder::Tree(tree) => tree.fast_forward_head(to, edits),
            Holder::Unfit(obstacle) => Ok(Err(obstacle)),
        }
    }

    /// Returns what would stop [`Self::catch_up`] in a working tree now, if edits of other files are
    /// allowed. Changes nothing.
    pub fn obstacle_to(&self, branch: &str, to: Oid) -> Result<Option<TreeObstacle>, RepoError> {
        match self.holder_of(branch)? {
            Holder::Nobody => Ok(None),
            Holder::Tree(tree) if tree.is_being_updated()? => Ok(Some(TreeObstacle::Busy)),
            Holder::Tree(tree) => tree.obstacle_in_files(to),
            Holder::Unfit(obstacle) => Ok(Some(obstacle)),
        }
    }

    fn holder_of(&self, branch: &str) -> Result<Holder, RepoError> {
        let mut trees = self.checkouts()?;
        trees.retain(|(name, _)| name == branch);
        let top = match trees.as_slice() {
            [] => return Ok(Holder::Nobody),
            [(_, top)] => top,
            _ => return Ok(Holder::Unfit(TreeObstacle::SeveralTrees)),
        };
        // The top of a working tree is not known if its git directory lies elsewhere.
        let tree = if !self.is_bare() && self.head()?.as_deref() == Some(branch) {
            self.clone()
        } else if let Some(tree) = self.working_tree_at(top)? {
            tree
        } else if top.exists() {
            return Ok(Holder::Unfit(TreeObstacle::OtherTree));
        } else {
            return Ok(Holder::Unfit(TreeObstacle::Removed));
        };
        // A bisection has detached `HEAD`, and will return to the branch.
        if tree.is_halfway() || tree.head()?.as_deref() != Some(branch) {
            return Ok(Holder::Unfit(TreeObstacle::Unfinished));
        }
        Ok(Holder::Tree(Box::new(tree)))
    }

    fn fast_forward_head(&self, to: Oid, edits: Edits) -> Result<Moved, RepoError> {
        // The files that an interrupted update has left would pass for edits.
        self.undo_interrupted_update()?;
        if edits == Edits::Forbidden && self.has_edits(to)? {
            return Ok(Err(TreeObstacle::Edits));
        }
        let merge = self.git("merge").arg("--quiet").args(FAST_FORWARD);
        let moved = self.update_files(to, "merge", merge.arg(to.to_string()))?;
        if moved.is_ok() && self.is_on("submodule.recurse")? {
            // As after `git pull`. If this fails, `git status` shows the submodule.
            let update = ["update", "--quiet", "--recursive", "--checkout"];
            self.run_with_hooks("submodule", self.git("submodule").args(update))?;
        }
        Ok(moved)
    }

    /// Returns whether tracked files differ from `HEAD`. A submodule does not count: it lags after
    /// each landing that moves it. Nor do the files of `goal`, which a refused `git pull` leaves.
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

    /// Returns whether the reflog of a branch, or of `HEAD`, has a commit.
    pub fn has_been_at(&self, name: &str, commit: Oid) -> Result<bool, RepoError> {
        let command = self.git("rev-list").args(["--walk-reflogs", name, "--"]);
        Ok(command.run()?.text().contains(&commit.to_string()))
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
