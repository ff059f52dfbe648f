//! The fixed directory in which a check runs, and the warm state from which each of its jobs starts
//! ([ADR 0019](../../../../../docs/internals/adr/warm-checks.md)).
//!
//! ```text
//! PLACE/job/files     the commit, its `.git`, and the ignored files of the warm state
//! PLACE/job/cache     the cache of the warm state
//! PLACE/job/home      empty
//! STORE/contents.1    what the warm state has, and STORE/saved/ has its files
//! STORE/last-pass.1   what the last job started with, if it has passed
//! STORE/history/      packs that the job's repositories borrow
//! ```
//!
//! [`Keeping`] says how much of a job becomes the warm state.
//!
//! A job can write everything in `PLACE/job`. So no Git runs there, no link there is followed, and a
//! file stays only if its stamp shows that nothing has touched it.

mod contents;
mod index;
mod kept;
mod last_pass;
mod plan;
mod repository;
mod restore;
mod save;
mod sweep;
#[cfg(test)]
mod tests;

use std::fs;
use std::path::{Path, PathBuf};

use git_quorum_core::id::Oid;

use super::{Prepared, Repo, RepoError, Scratch, remove_all};
use contents::{Contents, Key};
pub use kept::{Keeping, prune_cache};
pub use plan::is_build_file;

/// The size above which a warm state is dropped, in bytes.
const MOST_BYTES: u64 = 20 << 30;

/// A commit for a job, and where its repository comes from.
#[derive(Debug, Clone)]
pub struct Checkout {
    pub repo: Repo,
    pub commit: Oid,
    /// The value of the branch without the change. Later commits probably contain it too.
    pub base: Oid,
    /// The full name of that branch. `None` for another ref.
    pub branch: Option<String>,
}

impl Checkout {
    /// Describes the commit `to` of a ref that was at `from`.
    pub fn new(repo: &Repo, name: &str, (from, to): (Option<Oid>, Oid)) -> Self {
        let is_branch = name.starts_with("refs/heads/");
        Self {
            repo: repo.clone(),
            commit: to,
            base: from.unwrap_or(to),
            branch: is_branch.then(|| name.to_owned()),
        }
    }
}

/// Whether a job gets the ignored files of the warm state. It gets the cache either way.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Warmth {
    Warm,
    Cold,
}

/// One directory of a check. One job at a time uses it.
#[derive(Debug)]
pub struct WarmDirectory {
    place: PathBuf,
    store: PathBuf,
    keeping: Keeping,
    warm: Contents,
    /// What was in the directory before the last job began.
    present: Contents,
    /// The directories that got a `.git` for the last job.
    repositories: Vec<Key>,
}

impl WarmDirectory {
    /// Opens a directory in `place`, with its warm state in `store`. Neither needs to exist.
    pub fn open(place: PathBuf, store: PathBuf, keeping: Keeping) -> Self {
        let warm = Contents::read(&store);
        Self {
            present: warm.clone(),
            repositories: Vec::new(),
            warm,
            place,
            store,
            keeping,
        }
    }

    pub fn keeping(&self) -> Keeping {
        self.keeping
    }

    /// Returns the one directory that a job must be able to write.
    pub fn top(&self) -> PathBuf {
        self.place.join("job")
    }

    /// Returns the job's `XDG_CACHE_HOME`.
    pub fn cache(&self) -> PathBuf {
        self.top().join("cache")
    }

    /// Returns the directory that a job must be able to read, and must not write.
    pub fn history(&self) -> PathBuf {
        self.store.join("history")
    }

    /// Returns whether an earlier job has left files for the next one.
    pub fn has_warm_state(&self) -> bool {
        !self.warm.entries.is_empty()
    }

    /// Drops a warm state that has grown too large. Few tools prune their caches.
    pub fn limit_size(&mut self) -> Result<(), RepoError> {
        if self.warm.saved_bytes() > MOST_BYTES {
            self.clear()?;
        }
        Ok(())
    }

    /// Forgets the warm state with its cache.
    pub fn clear(&mut self) -> Result<(), RepoError> {
        (self.warm, self.present) = Default::default();
        Contents::remove(&self.store).map_err(RepoError::io(&self.store))
    }

    /// Removes what the last job has left. The warm state stays.
    pub fn remove_job(&self) -> Result<(), RepoError> {
        remove_all(&self.top()).map_err(RepoError::io(&self.place))
    }

    /// Makes the directory ready for a job, whatever the last one has left. `scratch` gets the job's
    /// `TMPDIR`. Also returns whether the job starts warm: some changes rule that out.
    pub fn prepare(
        &mut self,
        checkout: &Checkout,
        warmth: Warmth,
        scratch: &Path,
    ) -> Result<(Prepared, Warmth), RepoError> {
        let objects = checkout.repo.objects()?;
        let listing = objects.list_whole(checkout.commit)?;
        let guard = self.new_staging()?;
        let (staging, failed) = (guard.0.path(), RepoError::io(guard.0.path()));
        let filled = self.fill(&objects, &listing, warmth, staging)?;
        self.add_repositories(checkout, &listing, staging)?;
        self.date_directories().map_err(failed)?;
        self.wait_for_clock(filled.fresh, staging).map_err(failed)?;
        let prepared = Prepared::within(&checkout.repo, self.top(), scratch, filled.lacking)?;
        Ok((prepared, filled.warmth))
    }

    /// Creates a directory beside the job's, which no job can reach.
    fn new_staging(&self) -> Result<Scratch, RepoError> {
        let parent = self.place.join("staging");
        // What a killed process has left does no harm: each use gets a new name.
        let _ = remove_all(&parent);
        let staging = fs::create_dir_all(&parent).and_then(|()| tempfile::tempdir_in(&parent));
        Ok(Scratch(staging.map_err(RepoError::io(&parent))?))
    }
}
