//! Stores the files of the user's working tree as a commit, and writes nothing into the repository.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use git_quorum_core::id::Oid;

use super::process::git::{GitCommand, parse_oid};
use super::text::os_string;
use super::{Repo, RepoError};

impl Repo {
    /// Returns the directory whose files Git reads in place of this working tree, because of
    /// `core.worktree`. `None` if Git reads this working tree.
    pub fn redirected_work_tree(&self) -> Result<Option<PathBuf>, RepoError> {
        if self.config("core.worktree")?.is_none() {
            return Ok(None);
        }
        // Linked working trees ignore the setting in some repositories, so ask Git.
        let output = self.git("rev-parse").arg("--show-toplevel").run()?;
        let line = output.stdout.strip_suffix(b"\n").unwrap_or_default();
        let top = PathBuf::from(os_string(line));
        let own = fs::canonicalize(&self.work_dir).map_err(RepoError::io(&self.work_dir))?;
        Ok(if top == own { None } else { Some(top) })
    }

    /// Lists the files that Git neither tracks nor ignores, without nested repositories.
    pub fn untracked_files(&self) -> Result<Vec<PathBuf>, RepoError> {
        let listing = self
            .git("ls-files")
            .config("core.fsmonitor", "false")
            .args(["-z", "--others", "--exclude-standard"])
            .run()?;
        let paths = listing.stdout.split(|byte| *byte == 0);
        let files = paths.filter(|path| !path.is_empty() && !path.ends_with(b"/"));
        Ok(files.map(|path| os_string(path).into()).collect())
    }

    /// Lists the submodules with edits or another commit, and the untracked repositories. A
    /// snapshot has none of their files.
    pub fn edited_repositories(&self) -> Result<Vec<PathBuf>, RepoError> {
        let private = self.directory_with_index()?;
        let status = self
            .git_aside("status", private.path())?
            .args(["--porcelain", "-z", "--no-renames"])
            .args(["--ignore-submodules=none", "--untracked-files=all"])
            .run()?;
        let mut repositories = Vec::new();
        for entry in status.stdout.split(|byte| *byte == 0) {
            if let [_, _, b' ', name @ ..] = entry
                && let path = PathBuf::from(os_string(name))
                && self.work_dir.join(&path).join(".git").exists()
            {
                repositories.push(path);
            }
        }
        Ok(repositories)
    }

    /// Commits the tracked and the staged files as they are on disk. Returns the commit, and a view of
    /// this repository that has it among its temporary objects.
    pub fn snapshot(&self, parent: Option<Oid>) -> Result<(Repo, Oid), RepoError> {
        let repo = self.with_scratch_objects()?;
        let directory = self.directory_with_index()?;
        let private = directory.path();

        repo.git_aside("add", private)?.arg("--update").run()?;
        // A partial clone would fetch the files that it lacks, only to see that they exist.
        let write_tree = repo.git_aside("write-tree", private)?.arg("--missing-ok");
        let tree = parse_oid("write-tree", write_tree.run()?.stdout.trim_ascii())?;

        let parent = parent.map_or(String::new(), |oid| format!("parent {oid}\n"));
        let by = "git-quorum <> 0 +0000";
        let raw =
            format!("tree {tree}\n{parent}author {by}\ncommitter {by}\n\nUncommitted edits\n");
        let commit = repo.objects()?.write_commit(raw.as_bytes())?;
        Ok((repo, commit))
    }

    /// Returns a temporary directory with a copy of the index.
    fn directory_with_index(&self) -> Result<tempfile::TempDir, RepoError> {
        let temporary = self.env.temp_dir();
        let directory = tempfile::tempdir_in(&temporary).map_err(RepoError::io(&temporary))?;
        let index = self.own_dir.join("index");
        copy_index(&index, &directory.path().join("index")).map_err(RepoError::io(&index))?;
        Ok(directory)
    }

    /// Returns a command that keeps its index, and all else that it writes, in `private`.
    fn git_aside(&self, name: &'static str, private: &Path) -> Result<GitCommand, RepoError> {
        Ok(self
            .git(name)
            .env("GIT_INDEX_FILE", private.join("index"))
            // Otherwise Git refreshes the index of each submodule.
            .env("GIT_OPTIONAL_LOCKS", "0")
            .config("core.splitIndex", "false")
            .config("core.safecrlf", "false")
            // No hook runs, and the filter of Git LFS installs its own there.
            .configs(&self.only_hook(&private.join("hooks"), None)?)
            .config("lfs.storage", &private.join("lfs").to_string_lossy()))
    }
}

/// Copies an index with its time, by which Git decides which cached file times it can trust.
fn copy_index(from: &Path, to: &Path) -> io::Result<()> {
    let mut original = match File::open(from) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        opened => opened?,
    };
    let mut copy = File::create_new(to)?;
    io::copy(&mut original, &mut copy)?;
    copy.set_modified(original.metadata()?.modified()?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn core_worktree_redirects_only_if_it_names_another_directory() {
        let sandbox = Sandbox::new();
        let here = sandbox.with_worktree("here");
        let other = sandbox.path().canonicalize().unwrap().join("other");
        fs::create_dir(&other).unwrap();
        assert_eq!(here.redirected_work_tree().unwrap(), None);
        for (value, expected) in [("..", None), ("../../other", Some(other))] {
            sandbox.git(here.work_dir(), &["config", "core.worktree", value]);
            let repo = Repo::discover_with(here.work_dir(), sandbox.env()).unwrap();
            assert_eq!(repo.redirected_work_tree().unwrap(), expected);
        }
    }
}
