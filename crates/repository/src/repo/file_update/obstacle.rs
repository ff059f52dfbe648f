//! Finds the work of the user that keeps a branch from moving in her working tree.

use std::collections::BTreeSet;
use std::fmt;
use std::path::PathBuf;

use git_quorum_core::fold::fold;
use git_quorum_core::id::Oid;

use super::tree_state::{Index, OnDisk, as_path};
use crate::quote;
use crate::repo::left_locks::is_overdue;
use crate::repo::{ChangedFile, Repo, RepoError};

/// How many files a sentence names.
const FILES_NAMED: usize = 5;

/// Why a branch has not moved. `Display` gives a clause, in which all names are quoted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TreeObstacle {
    /// The move would overwrite these files, which are edited, untracked or ignored.
    Files(Vec<PathBuf>),
    /// Other files have edits, and the caller allows none.
    Edits,
    /// A merge, a rebase, a bisection or a similar command has stopped halfway.
    Unfinished,
    /// This lock of the index has existed for a while.
    Locked(PathBuf),
    /// Another process is changing the files.
    Busy,
    /// Several working trees have the branch. All but one would get the reverse of the move staged.
    SeveralTrees,
    /// Another working tree than that of the caller has the branch.
    OtherTree,
    /// Somebody has deleted the working tree without telling Git, which keeps the branch for it.
    Removed,
    /// The branch has commits that the new value lacks.
    OtherCommits,
    /// Git has failed with these words, which can have several lines and are not quoted.
    Git(String),
}

impl fmt::Display for TreeObstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Files(paths) => {
                let names = paths
                    .iter()
                    .map(|path| quote::path_in_sentence(&path.to_string_lossy()));
                let names = quote::first_few(names, FILES_NAMED);
                write!(f, "uncommitted work in {names} would be overwritten")
            }
            Self::Edits => f.write_str("it has uncommitted changes"),
            Self::Unfinished => f.write_str("a command of Git, such as a rebase, is unfinished"),
            Self::Locked(lock) => write!(f, "the lock {} exists", quote::path(lock)),
            Self::Busy => f.write_str("another process is changing the files"),
            Self::SeveralTrees => f.write_str("several worktrees have it checked out"),
            Self::OtherTree => f.write_str("another worktree has it checked out"),
            Self::Removed => f.write_str("a worktree that was deleted still has it"),
            Self::OtherCommits => f.write_str("it has other commits"),
            Self::Git(words) => f.write_str(words),
        }
    }
}

impl Repo {
    /// Returns what keeps the files of this working tree from becoming those of a commit.
    pub(in crate::repo) fn obstacle_in_files(
        &self,
        to: Oid,
    ) -> Result<Option<TreeObstacle>, RepoError> {
        if is_overdue(&self.index_lock()) {
            return Ok(Some(TreeObstacle::Locked(self.index_lock())));
        }
        // Until that update is undone, its files cannot be told from hers.
        if self.record_path().exists() {
            return Ok(Some(TreeObstacle::Busy));
        }
        let files = self.files_in_the_way(to)?;
        Ok((!files.is_empty()).then_some(TreeObstacle::Files(files)))
    }

    fn files_in_the_way(&self, to: Oid) -> Result<Vec<PathBuf>, RepoError> {
        let changes = self
            .objects()?
            .changed_files(self.resolve("HEAD")?, Some(to))?;
        let index = self.read_index()?;
        let edited = self.edited_paths()?;
        // Git removes these first. Where the disk ignores case, a renamed file has both names.
        let removed = changes.iter().filter(|change| change.new.is_none());
        let leaving = BTreeSet::from_iter(removed.map(|change| folded(&change.path)));
        let mut found = BTreeSet::new();
        // Git leaves a file alone whose new version is staged already.
        for change in changes
            .iter()
            .filter(|change| !index.has(&change.path, change.new))
        {
            if edited.contains(&change.path) || self.has_unwatched_edit(&index, change)? {
                found.insert(change.path.clone());
            } else if change.old.is_none() {
                let occupants = self.occupants(change)?.into_iter();
                found.extend(occupants.filter(|path| !leaving.contains(&folded(path))));
            }
        }
        Ok(found.iter().map(|path| as_path(path).to_owned()).collect())
    }

    /// Returns the tracked paths that differ from `HEAD`, in the index or on the disk.
    fn edited_paths(&self) -> Result<BTreeSet<Vec<u8>>, RepoError> {
        let status = self
            .git("status")
            .env("GIT_OPTIONAL_LOCKS", "0")
            .args(["--porcelain", "-z", "--no-renames"])
            .args(["--untracked-files=no", "--ignore-submodules=all"])
            .run()?;
        let records = status.stdout.split(|byte| *byte == 0);
        let paths = records.filter_map(|record| record.get("XY ".len()..));
        Ok(paths.map(<[u8]>::to_vec).collect())
    }

    /// People hide their own settings from `git status` with `--assume-unchanged` or `--skip-worktree`.
    fn has_unwatched_edit(&self, index: &Index, change: &ChangedFile) -> Result<bool, RepoError> {
        let path = &change.path;
        let Some(staged) = index.get(path) else {
            return Ok(false);
        };
        if !staged.is_unwatched || self.on_disk(path)? != OnDisk::File {
            return Ok(false);
        }
        let content = self.content_on_disk(path)?;
        Ok(!self.checks_out_as(path, staged.file, |form| form == content)?)
    }

    /// Returns the files that are where a change adds one, also ignored files.
    fn occupants(&self, added: &ChangedFile) -> Result<Vec<Vec<u8>>, RepoError> {
        Ok(match self.on_disk(&added.path)? {
            OnDisk::Nothing => Vec::new(),
            OnDisk::File => vec![added.path.clone()],
            OnDisk::Behind(file) => vec![file],
            OnDisk::Directory if added.new.is_some_and(|file| file.is_submodule()) => Vec::new(),
            OnDisk::Directory => {
                let untracked = self
                    .git("ls-files")
                    .env("GIT_LITERAL_PATHSPECS", "1")
                    .args(["--others", "-z", "--"])
                    .arg(as_path(&added.path))
                    .run()?;
                let paths = untracked.stdout.split(|byte| *byte == 0);
                let named = paths.filter(|path| !path.is_empty());
                named.map(<[u8]>::to_vec).collect()
            }
        })
    }
}

fn folded(path: &[u8]) -> String {
    fold(&String::from_utf8_lossy(path))
}
