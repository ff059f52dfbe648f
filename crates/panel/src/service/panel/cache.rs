//! The lasting caches of checks without fixed directories. Each run gets a copy. That of a proposal
//! is thrown away, unless the proposal is approved and its tester is not confined.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, PoisonError, RwLock};

use git_quorum_core::charter::MemberName;
use git_quorum_repository::repo::{Scratch, remove_all};
use git_quorum_team::{Error, Result};

/// The caches of a panel, one for each check. Clones share them.
#[derive(Debug, Clone)]
pub(super) struct Caches {
    /// The copies are beside the caches, so that a file system can share their blocks.
    copies: PathBuf,
    lasting: PathBuf,
    lock: Arc<RwLock<()>>,
}

impl Caches {
    /// Opens the caches in a panel's directory, and removes the copies of a killed process.
    pub(crate) fn open(directory: &Path) -> Result<Self> {
        let (copies, lasting) = (directory.join("cache-copies"), directory.join("caches"));
        // What cannot be removed does no harm: each copy gets a new name.
        let _ = remove_all(&copies);
        for path in [&copies, &lasting] {
            fs::create_dir_all(path).map_err(|error| Error::file(path, error))?;
        }
        let lock = Arc::default();
        Ok(Self {
            copies,
            lasting,
            lock,
        })
    }

    /// Removes the caches of a panel whose checks have all got fixed directories.
    pub(crate) fn remove(directory: &Path) -> Result<()> {
        let lasting = directory.join("caches");
        remove_all(&lasting).map_err(|error| Error::file(&lasting, error))
    }

    /// Creates the empty directory for a copy of a check's cache.
    pub(crate) fn new_copy(&self, check: &MemberName) -> Result<CacheCopy> {
        Ok(CacheCopy {
            directory: self.new_directory()?,
            lasting: self.lasting.join(check.as_str()),
            caches: self.clone(),
        })
    }

    fn new_directory(&self) -> Result<Scratch> {
        let copy = tempfile::tempdir_in(&self.copies);
        Ok(Scratch(copy.map_err(|it| Error::file(&self.copies, it))?))
    }
}

/// The cache of one run. Dropping the value removes it.
pub(super) struct CacheCopy {
    directory: Scratch,
    lasting: PathBuf,
    caches: Caches,
}

impl CacheCopy {
    pub(crate) fn path(&self) -> &Path {
        self.directory.0.path()
    }

    /// Copies the lasting cache here.
    pub(crate) fn fill(&self) -> Result<()> {
        let _reading = self
            .caches
            .lock
            .read()
            .unwrap_or_else(PoisonError::into_inner);
        if !self.lasting.exists() {
            return Ok(());
        }
        copy_all(&self.lasting, self.path()).map_err(|error| Error::file(&self.lasting, error))
    }

    /// Makes this the lasting cache.
    pub(crate) fn keep(self) -> Result<()> {
        let old = self.caches.new_directory()?;
        let _writing = self
            .caches
            .lock
            .write()
            .unwrap_or_else(PoisonError::into_inner);
        // Half of a cache is worse than none, so the old one goes in one step.
        let _ = fs::rename(&self.lasting, old.0.path());
        fs::rename(self.path(), &self.lasting).map_err(|error| Error::file(&self.lasting, error))
    }
}

/// Copies directories, files and links. Follows no link, and keeps the times that builds compare.
fn copy_all(from: &Path, to: &Path) -> io::Result<()> {
    for entry in walkdir::WalkDir::new(from).min_depth(1) {
        let entry = entry?;
        let source = entry.path();
        let target = to.join(source.strip_prefix(from).map_err(io::Error::other)?);
        let metadata = entry.metadata()?;
        if metadata.is_dir() {
            fs::create_dir(&target)?;
        } else if metadata.is_file() {
            fs::copy(source, &target)?;
            File::open(&target)?.set_modified(metadata.modified()?)?;
        } else if metadata.is_symlink() {
            std::os::unix::fs::symlink(fs::read_link(source)?, &target)?;
        }
    }
    Ok(())
}
