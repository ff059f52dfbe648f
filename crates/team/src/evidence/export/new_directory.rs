//! A directory whose files appear together or not at all.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use git_quorum_core::id::Digest;
use serde::Serialize;
use tempfile::TempDir;

use crate::Code;
use crate::error::{Error, Result};
use crate::file::{digest_and_size, directory_of};

/// The size of a file, and its digest.
#[derive(Debug, Clone, Serialize)]
pub(super) struct FileDigest {
    /// The size in bytes.
    pub bytes: u64,
    /// The SHA-256 of the content.
    pub sha256: Digest,
}

/// A directory that is being filled. If it is dropped unfinished, nothing of it stays.
pub(super) struct NewDirectory {
    target: PathBuf,
    staging: TempDir,
    files: BTreeMap<String, FileDigest>,
}

impl NewDirectory {
    /// Begins a directory. The path must not exist yet, or be an empty directory.
    pub(crate) fn begin(path: &Path) -> Result<Self> {
        // The path can be a link to a directory, and a link cannot be replaced by one.
        let target = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        match std::fs::read_dir(&target).map(|mut files| files.next().is_none()) {
            Ok(true) => {}
            Ok(false) => {
                let message = format!("{} is not empty, and is not overwritten.", path.display());
                let next = "name another directory, or move that one away";
                return Err(Error::new(Code::FileExists, message).hint(next));
            }
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            Err(error) => return Err(Error::file(path, error)),
        }
        let parent = directory_of(&target);
        // Only within one file system can a directory be moved as a whole.
        let staging = tempfile::tempdir_in(parent).map_err(|error| Error::file(parent, error))?;
        Ok(Self {
            target,
            staging,
            files: BTreeMap::new(),
        })
    }

    /// Writes a file. The parts of its name are separated by slashes.
    pub(crate) fn write(&mut self, name: &str, content: &[u8]) -> Result<()> {
        self.write_with(name, |path| {
            write_durably(path, content).map_err(|error| Error::file(path, error))
        })
    }

    /// Lets `write` make a file that can be too large for memory.
    pub(crate) fn write_with(
        &mut self,
        name: &str,
        write: impl FnOnce(&Path) -> Result<()>,
    ) -> Result<()> {
        let path = self.staging.path().join(name);
        write(&path)?;
        let (sha256, bytes) = digest_and_size(&path)?;
        let file = FileDigest { bytes, sha256 };
        self.files.insert(name.to_owned(), file);
        Ok(())
    }

    /// Returns the files so far, by name.
    pub(crate) fn files(&self) -> &BTreeMap<String, FileDigest> {
        &self.files
    }

    /// Puts the directory in its place.
    pub(crate) fn finish(self) -> Result<()> {
        std::fs::rename(self.staging.path(), &self.target)
            .map_err(|error| Error::file(&self.target, error))?;
        // Nothing is left to delete at the old place.
        let _ = self.staging.keep();
        Ok(())
    }
}

fn write_durably(path: &Path, content: &[u8]) -> std::io::Result<()> {
    std::fs::create_dir_all(path.parent().unwrap_or(path))?;
    let mut file = File::create_new(path)?;
    file.write_all(content)?;
    file.sync_all()
}
