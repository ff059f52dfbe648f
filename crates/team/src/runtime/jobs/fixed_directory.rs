//! Where confined commands run, and which of their files the next one starts with
//! (`docs/reference/confinement.md`, "Caches").

use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::{
    Checkout, Keeping, Prepared, Repo, RepoError, WarmDirectory, Warmth,
};

use super::checks_directory;
use crate::error::{Error, Result};
use crate::file::{create_private_directory, replace};

/// Which runs leave files for later ones.
#[derive(Debug, Clone, Copy)]
pub(super) enum Reuse {
    /// A check starts with the dependencies of a run that has passed on this tree, which has landed,
    /// or on an earlier one. So no change that was refused can influence a signed result.
    OfLanded(Option<Oid>),
    /// A trial starts with the ignored files of the last one.
    OfLastRun,
}

/// A directory that is locked for one job.
pub(super) struct FixedDirectory {
    pub files: WarmDirectory,
    checkout: Checkout,
    reuse: Reuse,
    _lock: File,
}

impl FixedDirectory {
    /// Takes the first directory of this name that no other process uses.
    pub(crate) fn take(
        name: &str,
        checkout: Checkout,
        reuse: Reuse,
        scratch: &Path,
    ) -> Result<Self> {
        let stores = checkout.repo.cache_folder()?.join("confined");
        let mut number = 1;
        let (name, lock) = loop {
            let numbered = format!("{name}.{number}");
            match try_lock(&stores.join(&numbered))? {
                Some(lock) => break (numbered, lock),
                None => number += 1,
            }
        };
        let place = places(&checkout.repo, &stores, scratch)?.join(&name);
        let keeping = match reuse {
            Reuse::OfLanded(_) => Keeping::Dependencies,
            Reuse::OfLastRun => Keeping::Everything,
        };
        Ok(Self {
            files: WarmDirectory::open(place, stores.join(&name), keeping),
            checkout,
            reuse,
            _lock: lock,
        })
    }

    /// Fills the directory with a commit, and with the files that it may reuse.
    pub(crate) fn prepare(
        &mut self,
        commit: Oid,
        scratch: &Path,
    ) -> std::result::Result<Prepared, RepoError> {
        if let Some(passed) = self.files.take_pass()?
            && matches!(self.reuse, Reuse::OfLanded(landed) if landed == Some(passed))
        {
            log_failure(self.save());
        }
        self.checkout.commit = commit;
        Ok(self.files.prepare(&self.checkout, Warmth::Warm, scratch)?.0)
    }

    /// Takes note of how the run on the prepared files has ended.
    pub(crate) fn finish(&mut self, passed: bool) {
        match self.reuse {
            Reuse::OfLastRun => log_failure(self.save()),
            Reuse::OfLanded(_) if passed => log_failure(self.record_pass()),
            Reuse::OfLanded(_) => {}
        }
    }

    fn record_pass(&self) -> std::result::Result<(), RepoError> {
        let objects = self.checkout.repo.objects()?;
        let tree = objects.tree_of(objects.peel(self.checkout.commit)?)?;
        self.files.record_pass(tree)
    }

    fn save(&mut self) -> std::result::Result<(), RepoError> {
        self.files.save(&self.checkout.repo)?;
        self.files.limit_size()
    }
}

/// A full disk makes later runs slower, and must not cost a result.
fn log_failure(saved: std::result::Result<(), RepoError>) {
    if let Err(error) = saved {
        tracing::warn!(%error, "the files of a run were not kept");
    }
}

/// Returns `None` if another process has the lock.
fn try_lock(store: &Path) -> Result<Option<File>> {
    create_private_directory(store)?;
    let path = store.join("lock");
    let lock = File::create(&path).map_err(|error| Error::file(&path, error))?;
    match lock.try_lock() {
        Ok(()) => Ok(Some(lock)),
        Err(TryLockError::WouldBlock) => Ok(None),
        Err(TryLockError::Error(error)) => Err(Error::file(&path, error)),
    }
}

/// Returns the parent of the working tree's directories.
fn places(repo: &Repo, stores: &Path, scratch: &Path) -> Result<PathBuf> {
    let record = stores.join("place");
    // Without the record, a new directory does as well.
    let recorded = fs::read_to_string(&record).ok().map(PathBuf::from);
    let path = checks_directory::ensure(repo.worktree_git_dir(), recorded.clone(), Some(scratch))?;
    if recorded.as_ref() != Some(&path) {
        replace(&record, path.as_os_str().as_encoded_bytes())?;
    }
    Ok(path)
}
