//! Adds working trees and clones beside a repository, and finds out what a removal would lose.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use git_quorum_core::id::Oid;

use super::process::git::{GitCommand, parse_oid};
use super::repository::has_head;
use super::text::os_string;
use super::{Repo, RepoError};

/// What a rebase or a merge leaves in the git directory while it may hold stashed changes.
pub(super) const IN_PROGRESS: [&str; 3] = ["rebase-merge", "rebase-apply", "MERGE_HEAD"];

/// A working tree, as Git lists it.
pub(super) struct ListedTree {
    pub top: PathBuf,
    /// The full name of its branch. `None` if `HEAD` is detached.
    pub branch: Option<String>,
}

impl Repo {
    /// Returns the short name of a remote's default branch. Returns `None` if it is not known here.
    pub fn default_branch(&self, remote: &str) -> Result<Option<String>, RepoError> {
        let prefix = format!("refs/remotes/{remote}/");
        let output = self
            .git("symbolic-ref")
            .arg(format!("{prefix}HEAD"))
            .output()?;
        let target = output.text();
        Ok(target.trim_end().strip_prefix(&prefix).map(str::to_owned))
    }

    /// Returns the names that the main branch may have, the most likely first. Asks no remote.
    ///
    /// The branch that is checked out may be a topic, so it comes last.
    pub fn likely_main_branches(&self, remote: &str) -> Result<Vec<String>, RepoError> {
        let usual = ["main", "master"].map(str::to_owned);
        let default = self.default_branch(remote)?.into_iter();
        let full = default
            .chain(usual)
            .map(|name| format!("refs/heads/{name}"));
        Ok(full.chain(self.head()?).collect())
    }

    /// Returns the top directories of all working trees, also of deleted ones.
    pub fn working_tree_paths(&self) -> Result<Vec<PathBuf>, RepoError> {
        let trees = self.listed_trees()?.into_iter();
        Ok(trees.map(|tree| tree.top).collect())
    }

    /// Asks Git for all working trees. The main one comes first, even if it is bare.
    pub(super) fn listed_trees(&self) -> Result<Vec<ListedTree>, RepoError> {
        let list = self.git("worktree").args(["list", "--porcelain", "-z"]);
        let mut trees = Vec::new();
        for field in list.run()?.stdout.split(|byte| *byte == 0) {
            if let Some(top) = field.strip_prefix(b"worktree ") {
                let top = os_string(top).into();
                trees.push(ListedTree { top, branch: None });
            } else if let Some(branch) = field.strip_prefix(b"branch ")
                && let Some(tree) = trees.last_mut()
            {
                tree.branch = Some(String::from_utf8_lossy(branch).into_owned());
            }
        }
        Ok(trees)
    }

    /// Returns whether `directory` is the top of a working tree.
    pub fn is_working_tree(directory: &Path) -> bool {
        let git = directory.join(".git");
        git.is_file() || has_head(&git)
    }

    /// Opens the working tree whose top is `directory`. Returns `None` if there is none.
    pub fn working_tree_at(&self, directory: &Path) -> Result<Option<Repo>, RepoError> {
        if !Self::is_working_tree(directory) {
            return Ok(None);
        }
        Repo::discover_with(directory, self.env.clone()).map(Some)
    }

    /// Returns whether this is a linked working tree of `other` that is not locked. Git also locks a
    /// working tree until its first checkout is complete.
    pub fn is_unlocked_worktree_of(&self, other: &Repo) -> bool {
        self.is_linked_worktree()
            && self.common_dir == other.common_dir
            && !self.own_dir.join("locked").exists()
    }

    /// Adds a linked working tree with a detached HEAD. `directory` is absolute.
    pub fn add_worktree(&self, directory: &Path, commit: Oid) -> Result<Repo, RepoError> {
        self.git("worktree")
            .args(["add", "--quiet", "--detach"])
            .arg(directory)
            .arg(commit.to_string())
            .run()?;
        Repo::discover_with(directory, self.env.clone())
    }

    /// Makes a linked working tree again whose directory was deleted or emptied. Its HEAD, reflog,
    /// index and settings are still in the git directory. Returns `None` if Git knows none at
    /// `directory`.
    pub fn restore_worktree(&self, directory: &Path) -> Result<Option<Repo>, RepoError> {
        fs::create_dir_all(directory).map_err(RepoError::io(directory))?;
        let wanted = directory.canonicalize().map_err(RepoError::io(directory))?;
        for git_dir in self.worktrees()? {
            let Ok(link) = fs::read_to_string(git_dir.join("gitdir")) else {
                continue;
            };
            // The link is absolute, or relative to the git directory.
            let file = git_dir.join(link.trim_end_matches('\n'));
            let place = file.parent().and_then(|place| place.canonicalize().ok());
            // A locked working tree may be on a disk that is not mounted.
            if place.as_ref() != Some(&wanted) || git_dir.join("locked").exists() {
                continue;
            }
            let line = [b"gitdir: ", git_dir.as_os_str().as_encoded_bytes(), b"\n"].concat();
            fs::write(&file, line).map_err(RepoError::io(&file))?;
            let tree = Repo::discover_with(directory, self.env.clone())?;
            tree.git("checkout-index")
                .args(["--all", "--index"])
                .run()?;
            return Ok(Some(tree));
        }
        Ok(None)
    }

    /// Clones a remote of this repository, and copies the `settings` that this repository's own file
    /// has. The clone shares no file with the remote. `directory` is absolute.
    pub fn clone_remote(
        &self,
        remote: &str,
        directory: &Path,
        settings: &[&str],
    ) -> Result<Repo, RepoError> {
        let command = GitCommand::new(&self.env, &self.work_dir, "clone").arg("--no-local");
        self.run_clone(command, remote, directory, settings)
    }

    /// Clones for a panel, without a checkout, the user's templates and her hooks. `is_local` says
    /// that `remote` is the path of the panel's repository, whose files are then copied.
    pub fn clone_for_panel(
        &self,
        (remote, is_local): (&str, bool),
        directory: &Path,
        settings: &[&str],
    ) -> Result<Repo, RepoError> {
        let mut command = GitCommand::new(&self.env, &self.work_dir, "clone");
        for file in self.includes_beyond(directory)? {
            command = command.config("include.path", &file);
        }
        command = if is_local {
            command.config("protocol.file.allow", "always")
        } else {
            command.arg("--no-local")
        };
        command = command.configs(&self.no_hooks()?);
        command = command.args(["--no-checkout", "--no-hardlinks", "--template="]);
        self.run_clone(command, remote, directory, settings)
    }

    fn run_clone(
        &self,
        command: GitCommand,
        remote: &str,
        directory: &Path,
        settings: &[&str],
    ) -> Result<Repo, RepoError> {
        let mut copied = Vec::new();
        for key in settings {
            if let Some(value) = self.local_config(key)? {
                copied.push(format!("--config={key}={value}"));
            }
        }
        command
            .limited(self.time_limit(remote)?)
            .args(copied)
            .args(["--quiet", "--origin=origin", "--"])
            .arg(self.fetch_address(remote)?)
            .arg(directory)
            .run()?;
        Repo::discover_with(directory, self.env.clone())
    }

    /// Lists the changed, untracked and ignored files of this working tree. A directory that is ignored
    /// as a whole, or is another repository, stands for its files, and ends with a slash.
    pub fn files_outside_of_commit(&self) -> Result<Vec<String>, RepoError> {
        let status = self
            .git("status")
            .env("GIT_OPTIONAL_LOCKS", "0")
            .args(["--porcelain", "-z", "--no-renames", "--ignored=matching"])
            // A submodule's own settings could run a command.
            .args(["--untracked-files=all", "--ignore-submodules=dirty"])
            .run()?;
        let text = status.text();
        let paths = text
            .split('\0')
            .filter_map(|record| record.get("XY ".len()..));
        Ok(paths.map(str::to_owned).collect())
    }

    /// Lists the paths of this working tree whose content may be in no commit: changed, untracked and
    /// ignored files, files that `git status` is told to skip, and the state of a rebase or merge.
    pub fn unsaved_paths(&self) -> Result<Vec<String>, RepoError> {
        let status = self
            .git("status")
            .env("GIT_OPTIONAL_LOCKS", "0")
            .args(["--porcelain", "-z", "--no-renames", "--ignored"])
            .args(["--untracked-files=normal", "--ignore-submodules=none"])
            .run()?;
        let mut paths = BTreeSet::new();
        for record in status.text().split('\0') {
            paths.extend(record.get("XY ".len()..).map(str::to_owned));
        }
        let index = self.git("ls-files").args(["-v", "-z"]).run()?;
        for record in index.text().split('\0') {
            let Some((tag, path)) = record.split_once(' ') else {
                continue;
            };
            let file = self.work_dir.join(path);
            // H marks an ordinary file. A sparse checkout also marks files, but these are absent.
            let is_skipped =
                tag != "H" && (file.exists() || path.contains(char::REPLACEMENT_CHARACTER));
            // `git status` does not look into a submodule that is not checked out.
            let is_filled_submodule = !file.is_symlink()
                && file
                    .read_dir()
                    .is_ok_and(|mut files| files.next().is_some());
            if is_skipped || is_filled_submodule {
                paths.insert(path.to_owned());
            }
        }
        for name in IN_PROGRESS {
            let state = self.own_dir.join(name);
            if state.exists() {
                paths.insert(state.to_string_lossy().into_owned());
            }
        }
        Ok(Vec::from_iter(paths))
    }

    /// Returns the tips of the commits that this working tree has or had checked out, and that no
    /// branch or tag contains.
    pub fn commits_on_no_branch(&self) -> Result<Vec<Oid>, RepoError> {
        let visited = self
            .git("rev-list")
            .args(["--walk-reflogs", "HEAD", "--"])
            .run()?;
        let listed = self
            .git("rev-list")
            .args(["--parents", "HEAD", "--glob=refs/worktree/*", "--stdin"])
            .args(["--not", "--branches", "--tags", "--remotes", "--"])
            .input(visited.stdout)
            .run()?;
        let text = listed.text();
        let (mut commits, mut parents) = (BTreeSet::new(), BTreeSet::new());
        for line in text.lines() {
            let mut ids = line.split(' ');
            commits.extend(ids.next());
            parents.extend(ids);
        }
        commits
            .difference(&parents)
            .map(|id| Ok(parse_oid("rev-list", id.as_bytes())?))
            .collect()
    }

    /// Removes a linked working tree. Git refuses one with changes or submodules, but deletes ignored
    /// files.
    pub fn remove_worktree(&self, tree: &Repo) -> Result<(), RepoError> {
        self.git("worktree")
            .arg("remove")
            .arg(&tree.work_dir)
            .run()?;
        Ok(())
    }
}
