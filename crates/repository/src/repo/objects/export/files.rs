//! Writes the files of a commit into an empty directory that is in no repository.
//!
//! Writes the bytes as the commit holds them: no filter, line ending or attribute of a clone has an
//! effect. Submodules become empty directories; `whole.rs` fills them.

use std::collections::HashSet;
use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{OpenOptionsExt as _, symlink};
use std::path::{Path, PathBuf};

use git_quorum_core::id::Oid;

use super::budget::Budget;
use super::lfs::{POINTER_BYTES, Pointer};
use crate::repo::objects::database::check_limit;
use crate::repo::objects::tree::{self, GITLINK, TreeEntry};
use crate::repo::objects::{ObjectKind, Objects};
use crate::repo::text::os_string;
use crate::repo::{RepoError, change};

/// The mode of a symbolic link.
const LINK: u32 = 0o120_000;
/// The mode of an executable file.
const EXECUTABLE: u32 = 0o100_755;

/// The state of an export: the submodules and pointers that are still to be filled, and the budget.
#[derive(Debug)]
pub(super) struct Special {
    /// The directories of submodules, and their commits.
    pub submodules: Vec<(PathBuf, Oid)>,
    /// Files that look like pointers of Git LFS.
    pub pointers: Vec<Pointer>,
    /// Whether a `.gitattributes` file was written, whose conversions are still to be applied.
    pub has_attributes: bool,
    /// The limits of the whole export.
    pub budget: Budget,
    /// The only files to write, with their directories. `None` stands for all.
    pub only: Option<HashSet<PathBuf>>,
}

impl Special {
    /// Creates the state of an export that has written nothing.
    pub(crate) fn new(budget: Budget) -> Self {
        Self {
            submodules: Vec::new(),
            pointers: Vec::new(),
            has_attributes: false,
            budget,
            only: None,
        }
    }

    /// Returns whether a path is to be written. Attributes always are, because they decide about the others.
    pub(crate) fn wants(&self, path: &Path) -> bool {
        self.only.as_ref().is_none_or(|only| only.contains(path))
            || path.ends_with(".gitattributes")
    }
}

impl Objects {
    /// Exports as [`Objects::export`] does, and adds submodules and pointers to `special`.
    pub(super) fn export_with(
        &self,
        commit: Oid,
        directory: &Path,
        special: &mut Special,
    ) -> Result<(), RepoError> {
        let tree = self.tree_of(self.peel(commit)?)?;
        self.export_tree(tree, directory, 1, special)
    }

    fn export_tree(
        &self,
        oid: Oid,
        directory: &Path,
        depth: usize,
        special: &mut Special,
    ) -> Result<(), RepoError> {
        check_limit(oid, depth, change::MAX_DEPTH, "components in a path")?;
        let raw = self.raw_tree(oid)?;
        for entry in tree::entries(oid, &raw)? {
            let path = path_below(directory, entry.name);
            if !special.wants(&path) {
                continue;
            }
            special.budget.take_path()?;
            if entry.is_tree() {
                create_or_share_directory(&path).map_err(RepoError::io(&path))?;
                self.export_tree(entry.oid, &path, depth + 1, special)?;
                // A checkout has no directory without files, and no patch shows one.
                let _ = fs::remove_dir(&path);
            } else if entry.mode == GITLINK {
                fs::create_dir(&path).map_err(RepoError::io(&path))?;
                special.budget.take_submodule()?;
                special.submodules.push((path, entry.oid));
            } else {
                special.budget.take_bytes(self.size_of(entry.oid)?)?;
                special.has_attributes |= entry.name == b".gitattributes";
                if let Some(pointer) = self.export_file(&entry, &path)? {
                    special.pointers.push(pointer);
                }
            }
        }
        Ok(())
    }

    /// Writes a file. If its content looks like a pointer of Git LFS, returns that pointer.
    fn export_file(
        &self,
        entry: &TreeEntry<'_>,
        path: &Path,
    ) -> Result<Option<Pointer>, RepoError> {
        if entry.mode == LINK {
            let target = self.expect(entry.oid, ObjectKind::Blob)?;
            symlink(os_string(&target), path).map_err(RepoError::io(path))?;
            return Ok(None);
        }
        let mut options = OpenOptions::new();
        options.write(true).create_new(true);
        options.mode(if entry.mode == EXECUTABLE {
            0o755
        } else {
            0o644
        });
        let mut file = options.open(path).map_err(RepoError::io(path))?;
        let mut start = Vec::new();
        self.copy_blob(entry.oid, &mut |piece| {
            start.extend(piece.iter().take(POINTER_BYTES.saturating_sub(start.len())));
            file.write_all(piece)
        })?;
        Ok(Pointer::parse(path, &start))
    }
}

/// Creates a directory. Where the file system takes `Docs` and `docs` for one name, they share one
/// directory, as in a checkout by Git. A file or link of that name is an error.
pub(in crate::repo) fn create_or_share_directory(path: &Path) -> io::Result<()> {
    match fs::create_dir(path) {
        Err(error)
            if error.kind() == ErrorKind::AlreadyExists && path.symlink_metadata()?.is_dir() =>
        {
            Ok(())
        }
        created => created,
    }
}

pub(in crate::repo) fn path_below(directory: &Path, name: &[u8]) -> PathBuf {
    directory.join(os_string(name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    /// A file system that folds names shows the second spelling what the first one has written. So
    /// does a second export into one directory.
    fn export(objects: &Objects, commit: Oid, directory: &Path) -> Result<(), RepoError> {
        objects.export_with(commit, directory, &mut Special::new(Budget::new(commit)))
    }

    #[test]
    fn two_directories_of_one_name_are_joined_and_nothing_else_is() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let objects = repo.objects().unwrap();
        let second = sandbox.commit_text(&repo, &[], &[("docs/b", "second")]);
        for (path, mode, is_joined) in [
            ("docs/a", "100644", true),
            ("docs/b", "100644", false),
            ("docs", "100644", false),
            ("docs", "120000", false),
        ] {
            let first = sandbox.commit(&repo, &[], &[(path.as_bytes(), mode, b".")]);
            let top = tempfile::tempdir().unwrap();
            export(&objects, first, top.path()).unwrap();
            let exported = export(&objects, second, top.path());
            assert_eq!(exported.is_ok(), is_joined, "{path} {mode}");
            assert!(!top.path().join("b").exists());
        }
    }
}
