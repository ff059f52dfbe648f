//! The directories in which a repository finds objects: its own, and its alternates.

use std::fs;
use std::path::{Path, PathBuf};

use super::text::os_string;

/// A directory with loose objects and packs.
pub(super) struct ObjectStore {
    pub directory: PathBuf,
    /// The repository that owns the directory. If none does, the one that borrows from it.
    pub git_dir: PathBuf,
}

impl ObjectStore {
    pub(crate) fn own(git_dir: &Path) -> Self {
        Self {
            directory: git_dir.join("objects"),
            git_dir: git_dir.to_owned(),
        }
    }

    /// Returns a repository's own store, and then those that it borrows from, directly or not.
    pub(crate) fn all_of(git_dir: &Path) -> Vec<Self> {
        let mut all: Vec<Self> = Vec::new();
        let mut pending = vec![Self::own(git_dir)];
        while let Some(store) = pending.pop() {
            // Two repositories may borrow from each other.
            if !all.iter().any(|it| it.directory == store.directory) {
                pending.extend(store.alternates());
                all.push(store);
            }
        }
        all
    }

    fn alternates(&self) -> Vec<Self> {
        // Like Git, this skips a list that cannot be read, and lines that name no directory.
        let list = fs::read(self.directory.join("info/alternates")).unwrap_or_default();
        let mut stores = Vec::new();
        for line in list
            .split(|byte| *byte == b'\n')
            .filter(|it| !it.is_empty())
        {
            let Ok(directory) = self.directory.join(os_string(line)).canonicalize() else {
                continue;
            };
            let git_dir = match directory.parent() {
                Some(owner) if owner.join("HEAD").exists() => owner.to_owned(),
                _ => self.git_dir.clone(),
            };
            stores.push(Self { directory, git_dir });
        }
        stores
    }

    pub(crate) fn loose_objects(&self) -> impl Iterator<Item = fs::DirEntry> {
        self.loose_objects_up_to(u8::MAX)
    }

    /// Estimates the number of loose objects from a sixteenth of their directories.
    pub(crate) fn estimate_loose_objects(&self) -> usize {
        16 * self.loose_objects_up_to(15).count()
    }

    /// Counts the packs that may be merged. A directory that cannot be read has none.
    pub(crate) fn count_packs(&self) -> usize {
        let files = fs::read_dir(self.directory.join("pack"))
            .into_iter()
            .flatten();
        files
            .flatten()
            .map(|file| file.path())
            .filter(|path| path.extension().is_some_and(|it| it == "pack"))
            .filter(|pack| !pack.with_extension("keep").exists())
            .count()
    }

    fn loose_objects_up_to(&self, last: u8) -> impl Iterator<Item = fs::DirEntry> {
        // Most of the 256 directories do not exist, and a file may be packed meanwhile.
        let directories = (0..=last).map(|byte| self.directory.join(format!("{byte:02x}")));
        directories.flat_map(fs::read_dir).flatten().flatten()
    }
}
