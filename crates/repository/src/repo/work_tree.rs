//! The files and the `HEAD` of the user's own working tree.

use std::path::Path;

use git_quorum_core::id::Oid;

use super::branches::Moved;
use super::working_trees::IN_PROGRESS;
use super::{Repo, RepoError};

/// The paths of a working tree that differ from its `HEAD`. Ignored files do not count.
#[derive(Debug, Default)]
pub struct Uncommitted {
    /// Files that are changed, staged or deleted.
    pub changed: Vec<String>,
    /// Files and directories that Git does not track.
    pub untracked: Vec<String>,
}

impl Repo {
    pub fn uncommitted(&self) -> Result<Uncommitted, RepoError> {
        let mut found = Uncommitted::default();
        if self.is_bare() {
            return Ok(found);
        }
        let status = self
            .git("status")
            .env("GIT_OPTIONAL_LOCKS", "0")
            .args(["--porcelain", "-z", "--no-renames"])
            .arg("--untracked-files=normal")
            .run()?;
        for record in status.text().split('\0') {
            match record.split_at_checked("XY ".len()) {
                Some(("?? ", path)) if self.is_device(path) => {}
                Some(("?? ", path)) => found.untracked.push(path.to_owned()),
                Some((_, path)) => found.changed.push(path.to_owned()),
                None => {}
            }
        }
        Ok(found)
    }

    /// Returns whether `git add` would take a new file at this path, which is absolute and has no
    /// symbolic links.
    pub fn would_add(&self, file: &Path) -> Result<bool, RepoError> {
        if self.is_bare() || !file.starts_with(&self.work_dir) || file.starts_with(self.git_dir()) {
            return Ok(false);
        }
        let asked = self
            .git("check-ignore")
            .args(["--no-index", "--"])
            .arg(file);
        Ok(asked.look_up()?.is_none())
    }

    /// Sandboxes mount `/dev/null` over files that an agent must not create. Git lists these too.
    fn is_device(&self, path: &str) -> bool {
        let metadata = self.work_dir.join(path).symlink_metadata();
        metadata.is_ok_and(|it| !it.is_file() && !it.is_dir() && !it.is_symlink())
    }

    /// Returns whether a merge or a rebase has stopped halfway in this working tree.
    pub fn is_merging(&self) -> bool {
        IN_PROGRESS.iter().any(|it| self.own_dir.join(it).exists())
    }

    /// Returns whether a merge, a rebase, a cherry-pick or a revert has stopped here.
    pub fn is_halfway(&self) -> bool {
        self.is_merging() || self.is_picking()
    }

    /// Returns whether such a command has stopped at a conflict that is not resolved yet.
    pub fn is_at_conflict(&self) -> Result<bool, RepoError> {
        if !self.is_halfway() {
            return Ok(false);
        }
        let unmerged = self.git("ls-files").args(["--unmerged", ":/"]).run()?;
        Ok(!unmerged.stdout.is_empty())
    }

    /// Returns `cherry-pick` or `revert`, if that command has stopped here before its last commit.
    pub fn unfinished_sequence(&self) -> Option<&'static str> {
        // Here and below, a missing file means that the command is not under way.
        let todo = std::fs::read(self.own_dir.join("sequencer/todo")).ok()?;
        let is_revert = String::from_utf8_lossy(&todo)
            .lines()
            .nth(1)?
            .starts_with("revert");
        Some(if is_revert { "revert" } else { "cherry-pick" })
    }

    /// Returns whether `git am` is under way here.
    pub fn is_applying_patches(&self) -> bool {
        self.own_dir.join("rebase-apply/applying").exists()
    }

    /// Returns whether `git commit PATH` runs here, which commits from an index of its own.
    pub fn is_committing_paths(&self) -> bool {
        let mut files = self.own_dir.read_dir().into_iter().flatten().flatten();
        files.any(|it| it.file_name().to_string_lossy().starts_with("next-index-"))
    }

    /// Returns the last value in the reflog that `git branch -m` has put aside.
    pub fn commit_of_renamed_branch(&self) -> Option<Oid> {
        let log = std::fs::read(self.git_dir().join("logs/refs/.tmp-renamed-log")).ok()?;
        let text = String::from_utf8_lossy(&log);
        text.lines().last()?.split(' ').nth(1)?.parse().ok()
    }

    /// Returns the tip of the branch that `git merge --squash` has staged here.
    pub fn squashed_commit(&self) -> Option<Oid> {
        let message = std::fs::read(self.own_dir.join("SQUASH_MSG")).ok()?;
        let text = String::from_utf8_lossy(&message);
        text.lines()
            .find_map(|it| it.strip_prefix("commit ")?.parse().ok())
    }

    /// Returns whether a cherry-pick or a revert has stopped here.
    pub fn is_picking(&self) -> bool {
        // Every landing asks several times, so only refs in tables are worth a process.
        let exists = |name: &str| match self.refs_are_files() {
            Ok(true) => self.own_dir.join(name).exists(),
            _ => matches!(self.resolve(name), Ok(Some(_))),
        };
        self.own_dir.join("sequencer").exists()
            || exists("CHERRY_PICK_HEAD")
            || exists("REVERT_HEAD")
    }

    /// Checks out a commit, and moves the current branch there. It stays if that would overwrite a
    /// file that is in no commit.
    pub fn move_head(&self, to: Oid) -> Result<Moved, RepoError> {
        let head = self.head()?;
        let place = match head.as_ref().and_then(|it| it.strip_prefix("refs/heads/")) {
            Some(branch) => format!("--force-create={branch}"),
            None => "--detach".to_owned(),
        };
        let switch = self
            .git("switch")
            // `git switch -` would take Git's own words for a visit of this branch.
            .env("GIT_REFLOG_ACTION", "git-quorum: landed")
            .args(["--quiet", "--no-overwrite-ignore", &place]);
        self.update_files(to, "switch", switch.arg(to.to_string()))
    }
}
