//! Opens the object databases of the submodules that this clone and its sources have.
//!
//! A commit names each submodule by the id of a commit, so any database that has this commit will
//! do. No address is used, and no name in a proposal leads to a directory here.

use std::fs;
use std::path::{Path, PathBuf};

use crate::repo::discover::beside_git_dir;
use crate::repo::process::git::GitCommand;
use crate::repo::settings::cache::SettingsCache;
use crate::repo::{Objects, Repo};

/// How many directories are looked at. Few repositories have a hundred submodules.
const MOST_DIRECTORIES: usize = 4096;

impl Repo {
    /// Returns the object databases of all submodules in this clone and its sources, also of
    /// submodules of submodules. Leaves out those that cannot be opened.
    pub(in crate::repo) fn submodules(&self) -> Vec<Objects> {
        let mut directories = vec![self.fetched_submodules()];
        // A linked worktree has submodules of its own.
        for git_dir in self.and_sources().flat_map(Repo::worktrees).flatten() {
            directories.push(git_dir.join("modules"));
            // `git submodule add` leaves the `.git` of an existing repository where it is.
            let trees = beside_git_dir(&git_dir).map(|top| self.submodule_trees(&top));
            directories.extend(trees.iter().flatten().map(|tree| tree.join(".git")));
        }
        let mut found = Vec::new();
        let mut looked_at = 0;
        while let Some(directory) = directories.pop() {
            looked_at += 1;
            if looked_at > MOST_DIRECTORIES {
                break;
            }
            if is_git_directory(&directory) {
                if let Ok(objects) = self.submodule(&directory).objects() {
                    found.push(objects);
                }
                directories.push(directory.join("modules"));
            } else {
                // The name of a submodule can contain slashes.
                directories.extend(directories_in(&directory));
            }
        }
        found
    }

    /// Returns the directories of the submodules that are checked out in a working tree, at any depth.
    pub(in crate::repo) fn submodule_trees(&self, top: &Path) -> Vec<PathBuf> {
        if !top.join(".gitmodules").is_file() {
            return Vec::new();
        }
        let listed = GitCommand::new(&self.env, top, "config")
            .args(["--file=.gitmodules", "--null", "--get-regexp"])
            .arg(r"^submodule\..*\.path$")
            .run();
        // A file that Git cannot read names no submodule.
        let bytes = listed.map(|output| output.stdout).unwrap_or_default();
        let (text, mut trees) = (String::from_utf8_lossy(&bytes), Vec::new());
        for (_key, path) in text.split('\0').filter_map(|it| it.split_once('\n')) {
            let tree = top.join(path);
            // An author writes this file, so a path or a link could lead to any other repository.
            if let (Ok(top), Ok(git)) = (top.canonicalize(), tree.join(".git").canonicalize())
                && git.starts_with(&top)
                && git.parent() != Some(&top)
            {
                trees.extend(self.submodule_trees(&tree));
                trees.push(tree);
            }
        }
        trees
    }

    /// Returns the directory with a repository for each commit of a submodule that a check has fetched.
    pub(in crate::repo) fn fetched_submodules(&self) -> PathBuf {
        self.trusted_caches().join("submodules")
    }

    /// Returns the submodule with this git directory.
    pub(in crate::repo) fn submodule(&self, directory: &Path) -> Repo {
        let mut env = self.env.clone();
        // The settings of a submodule name its working tree, which can be gone.
        env.set("GIT_WORK_TREE", directory);
        Repo {
            common_dir: directory.to_owned(),
            own_dir: directory.to_owned(),
            work_dir: directory.to_owned(),
            bare: true,
            env,
            settings: SettingsCache::default(),
            scratch: None,
            ..self.clone()
        }
    }
}

fn is_git_directory(directory: &Path) -> bool {
    directory.join("HEAD").is_file() && directory.join("objects").is_dir()
}

fn directories_in(directory: &Path) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(directory) else {
        return Vec::new();
    };
    entries
        .flatten()
        .filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()))
        .map(|entry| entry.path())
        .collect()
}
