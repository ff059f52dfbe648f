//! A directory in which jobs run one after another, and the rules for its warm state: which runs
//! become that state, and when it is dropped (`docs/reference/confinement.md`, "Caches").

use std::fs::{self, File, TryLockError};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use git_quorum_core::id::{Digest, Oid};
use git_quorum_repository::repo::{Checkout, Keeping, Prepared, RepoError, WarmDirectory, Warmth};
use serde::{Deserialize, Serialize};

use crate::error::{Error, Result};
use crate::file::{create_private_directory, json_line, replace};

/// After how long the main branch is tested cold again, if warm runs have landed.
const COLD_INTERVAL: Duration = Duration::from_secs(24 * 3600);

/// For how long a pass on the main branch shows that a failure is the fault of a change.
const PASS_LASTS: Duration = Duration::from_secs(600);

/// The file with the [`Origin`].
const ORIGIN_FILE: &str = "warm.json";

/// Where the directories of one kind of job are. Each has this name and a number.
pub struct Location {
    /// The parent of the directories in which jobs run.
    pub places: PathBuf,
    /// The parent of the warm states, which no job can write.
    pub stores: PathBuf,
    pub name: String,
}

/// Which runs leave files for later ones.
#[derive(Debug, Clone, Copy)]
pub enum Reuse {
    /// A check starts with the files of a run that has passed on the tree of this commit, which has
    /// landed, or on an earlier one. So no change that was refused can influence a signed result.
    OfLanded(Option<Oid>, Keeping),
    /// A trial starts with the ignored files of the last one.
    OfLastRun,
}

/// A directory that is locked for one job.
pub struct FixedDirectory {
    pub files: WarmDirectory,
    /// Whether a run may start with ignored files of the warm state.
    pub may_be_warm: bool,
    checkout: Checkout,
    reuse: Reuse,
    store: PathBuf,
    origin: Origin,
    /// How the prepared run starts.
    pub(super) warmth: Warmth,
    lock: File,
}

/// A run that has passed.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
struct Pass {
    tree: Oid,
    was_warm: bool,
    ended: SystemTime,
    took: Duration,
    process: u32,
}

/// Where the warm state comes from.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct Origin {
    /// The digest of the command.
    command: Option<Digest>,
    has_secrets: bool,
    /// Whether it has only dependencies. Releases up to 0.3 kept everything.
    #[serde(default)]
    is_pruned: bool,
    /// The tree of the run that wrote it. `None` if that run had another command.
    tree: Option<Oid>,
    /// When that tree last passed. `None` if it has failed since.
    passed: Option<SystemTime>,
    /// The process that saw that. After a restart, a server that the tests need may be down.
    process: u32,
    /// When the last cold run ended that the state goes back to, and whether warm runs have followed.
    cold: Option<SystemTime>,
    is_from_warm_run: bool,
    /// How long the slowest of these runs took.
    longest: Duration,
    /// The last run, if it passed. What it wrote is still in the directory.
    last_pass: Option<Pass>,
}

impl FixedDirectory {
    /// Takes the first directory that no other job uses. It has had most jobs, so its warm state is
    /// the newest.
    pub fn take(location: &Location, checkout: Checkout, reuse: Reuse) -> Result<Self> {
        let mut number = 1;
        let (name, lock) = loop {
            let numbered = format!("{}.{number}", location.name);
            match try_lock(&location.stores.join(&numbered))? {
                Some(lock) => break (numbered, lock),
                None => number += 1,
            }
        };
        let keeping = match reuse {
            Reuse::OfLanded(_, keeping) => keeping,
            Reuse::OfLastRun => Keeping::Everything,
        };
        let store = location.stores.join(&name);
        // Without a whole record, the next run is only slower.
        let record = fs::read(store.join(ORIGIN_FILE)).unwrap_or_default();
        Ok(Self {
            files: WarmDirectory::open(location.places.join(&name), store.clone(), keeping),
            may_be_warm: true,
            checkout,
            reuse,
            store,
            origin: serde_json::from_slice(&record).unwrap_or_default(),
            warmth: Warmth::Cold,
            lock,
        })
    }

    /// Takes note of the command that will run. The ignored files of another command are of no use.
    /// Its cache stays, unless secrets may be in it, or more than the tester may keep.
    pub fn adopt(&mut self, command: Digest, has_secrets: bool) -> Result<()> {
        let is_pruned = self.files.keeping() == Keeping::Dependencies;
        if self.origin.command == Some(command) && self.origin.is_pruned == is_pruned {
            return Ok(());
        }
        let has_too_much = is_pruned && !self.origin.is_pruned;
        if self.origin.has_secrets || self.origin.command.is_none() || has_too_much {
            self.files.clear()?;
        }
        self.origin = Origin {
            command: Some(command),
            has_secrets,
            is_pruned,
            ..Origin::default()
        };
        self.save_origin()
    }

    /// Fills the directory with a commit, and with the files that it may reuse.
    pub(super) fn prepare(
        &mut self,
        commit: Oid,
        wanted: Warmth,
        scratch: &Path,
    ) -> std::result::Result<Prepared, RepoError> {
        self.keep_if_landed();
        self.origin.last_pass = None;
        self.files.take_pass()?;
        let has_state = self.origin.tree.is_some() || matches!(self.reuse, Reuse::OfLastRun);
        let asked = if self.may_be_warm && has_state {
            wanted
        } else {
            Warmth::Cold
        };
        self.checkout.commit = commit;
        let (prepared, warmth) = self.files.prepare(&self.checkout, asked, scratch)?;
        self.warmth = warmth;
        Ok(prepared)
    }

    /// Takes note of how the run on the prepared files has ended.
    pub(super) fn finish(&mut self, passed: bool, took: Duration) {
        match self.reuse {
            Reuse::OfLastRun => log_failure(self.save_files()),
            Reuse::OfLanded(..) if passed => log_failure(self.record_pass(took)),
            Reuse::OfLanded(..) => log_failure(self.forget_pass()),
        }
    }

    fn record_pass(&mut self, took: Duration) -> Result<()> {
        let tree = self.tree_of(self.checkout.commit)?;
        self.files.record_pass(tree)?;
        self.origin.last_pass = Some(Pass {
            tree,
            was_warm: self.warmth == Warmth::Warm,
            ended: SystemTime::now(),
            took,
            process: std::process::id(),
        });
        self.save_origin()
    }

    /// Keeps the last run from becoming the warm state. A build tool may have cached its skipped tests as
    /// passed.
    pub(super) fn discard_run(&mut self) {
        self.origin.last_pass = None;
        log_failure(self.save_origin());
    }

    fn forget_pass(&mut self) -> Result<()> {
        if self.has_passed(self.checkout.commit)? {
            self.origin.passed = None;
        }
        self.save_origin()
    }

    /// Makes the last run the warm state if it has passed on the tree that has landed. Nothing else
    /// ever becomes that state, so a change that has not landed leaves nothing.
    pub(super) fn keep_if_landed(&mut self) {
        if let Reuse::OfLanded(Some(landed), _) = self.reuse
            && let Some(pass) = self.origin.last_pass
            && self.tree_of(landed).is_ok_and(|tree| tree == pass.tree)
        {
            self.origin.last_pass = None;
            log_failure(self.keep(pass));
        }
    }

    fn keep(&mut self, pass: Pass) -> Result<()> {
        if self.files.take_pass()? != Some(pass.tree) {
            return Ok(());
        }
        self.save_files()?;
        let origin = &mut self.origin;
        origin.tree = Some(pass.tree);
        origin.passed = Some(pass.ended);
        origin.process = pass.process;
        origin.is_from_warm_run = pass.was_warm;
        if pass.was_warm {
            origin.longest = origin.longest.max(pass.took);
        } else {
            origin.cold = Some(pass.ended);
            origin.longest = pass.took;
        }
        self.save_origin()
    }

    fn save_files(&mut self) -> Result<()> {
        self.files.save(&self.checkout.repo)?;
        // A check that keeps everything is limited before its daily cold run.
        if !matches!(self.reuse, Reuse::OfLanded(_, Keeping::Everything)) {
            self.files.limit_size()?;
        }
        Ok(())
    }

    fn save_origin(&self) -> Result<()> {
        let text = json_line(&self.origin)?;
        replace(&self.store.join(ORIGIN_FILE), text.as_bytes())
    }

    pub(super) fn has_passed(&self, commit: Oid) -> Result<bool> {
        Ok(self.origin.tree == Some(self.tree_of(commit)?) && self.origin.passed.is_some())
    }

    pub(super) fn has_passed_lately(&self, commit: Oid) -> Result<bool> {
        Ok(self.has_passed(commit)?
            && self.origin.process == std::process::id()
            && is_within(self.origin.passed, PASS_LASTS))
    }

    /// Returns how long a run on the main branch takes at most. `None` before the first one.
    pub(super) fn longest_run(&self) -> Option<Duration> {
        self.origin.tree.and(Some(self.origin.longest))
    }

    pub(super) fn is_cold_run_due(&self) -> bool {
        self.origin.is_from_warm_run && !is_within(self.origin.cold, COLD_INTERVAL)
    }

    fn tree_of(&self, commit: Oid) -> Result<Oid> {
        let objects = self.checkout.repo.objects()?;
        Ok(objects.tree_of(objects.peel(commit)?)?)
    }
}

impl Drop for FixedDirectory {
    fn drop(&mut self) {
        // A child that another thread is starting shares the file for a moment. Closing ours would
        // leave the lock with that child. If this fails, the next job takes another directory.
        let _ = self.lock.unlock();
    }
}

/// A time in the future is within nothing, because the clock was set back.
fn is_within(time: Option<SystemTime>, limit: Duration) -> bool {
    time.is_some_and(|time| time.elapsed().is_ok_and(|age| age < limit))
}

/// A full disk makes later runs slower, and must not cost a result.
fn log_failure(saved: Result<()>) {
    if let Err(error) = saved {
        tracing::warn!(%error, "the files of a run were not kept");
    }
}

/// Returns `None` if another job has the lock.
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
