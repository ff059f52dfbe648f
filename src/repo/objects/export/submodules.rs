//! Opens the object databases of the submodules that this clone has.
//!
//! A commit names each submodule by the id of a commit, so any database that has this commit will
//! do. No name or address that a proposal contains leads to a directory here.

use std::fs;
use std::path::{Path, PathBuf};

use crate::repo::settings::cache::SettingsCache;
use crate::repo::{Objects, Repo};

/// How many directories are looked at. Few repositories have a hundred submodules.
const MOST_DIRECTORIES: usize = 4096;

impl Repo {
    /// Returns the object databases of all submodules in this clone, also of submodules of
    /// submodules. Leaves out those that cannot be opened.
    pub(in crate::repo) fn submodules(&self) -> Vec<Objects> {
        // A linked worktree has submodules of its own.
        let mut directories = vec![self.git_dir().join("modules")];
        if self.worktree_git_dir() != self.git_dir() {
            directories.push(self.worktree_git_dir().join("modules"));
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

    /// Returns the submodule with this git directory.
    fn submodule(&self, directory: &Path) -> Repo {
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
