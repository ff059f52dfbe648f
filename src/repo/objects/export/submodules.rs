//! Opens the object databases of the submodules that this clone has.
//!
//! A commit names each submodule by the id of a commit, so any database that has this commit will
//! do. No name or address that a proposal contains leads to a folder here.

use std::fs;
use std::path::{Path, PathBuf};

use crate::repo::settings::cache::SettingsCache;
use crate::repo::{Objects, Repo};

/// How many folders are looked at. Few repositories have a hundred submodules.
const MOST_FOLDERS: usize = 4096;

impl Repo {
    /// Returns the object databases of all submodules in this clone, also of submodules of
    /// submodules. Leaves out those that cannot be opened.
    pub(in crate::repo) fn submodules(&self) -> Vec<Objects> {
        // A linked worktree has submodules of its own.
        let mut folders = vec![self.git_dir().join("modules")];
        if self.worktree_git_dir() != self.git_dir() {
            folders.push(self.worktree_git_dir().join("modules"));
        }
        let mut found = Vec::new();
        let mut looked_at = 0;
        while let Some(folder) = folders.pop() {
            looked_at += 1;
            if looked_at > MOST_FOLDERS {
                break;
            }
            if is_git_directory(&folder) {
                if let Ok(objects) = self.submodule(&folder).objects() {
                    found.push(objects);
                }
                folders.push(folder.join("modules"));
            } else {
                // The name of a submodule can contain slashes.
                folders.extend(folders_in(&folder));
            }
        }
        found
    }

    /// Returns the submodule with this git directory.
    fn submodule(&self, folder: &Path) -> Repo {
        let mut env = self.env.clone();
        // The settings of a submodule name its working tree, which can be gone.
        env.set("GIT_WORK_TREE", folder);
        Repo {
            common_dir: folder.to_owned(),
            own_dir: folder.to_owned(),
            work_dir: folder.to_owned(),
            bare: true,
            env,
            settings: SettingsCache::default(),
            scratch: None,
            ..self.clone()
        }
    }
}

fn is_git_directory(folder: &Path) -> bool {
    folder.join("HEAD").is_file() && folder.join("objects").is_dir()
}

fn folders_in(folder: &Path) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(folder) else {
        return Vec::new();
    };
    entries
        .flatten()
        .filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()))
        .map(|entry| entry.path())
        .collect()
}
