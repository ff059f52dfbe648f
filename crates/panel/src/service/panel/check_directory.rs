//! One fixed directory of a check, and the rules for its warm state: which runs become that state,
//! and when it is dropped.

use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use git_quorum_core::id::{Digest, Oid};
use git_quorum_repository::repo::{Keeping, Repo, WarmDirectory, Warmth};
use git_quorum_team::Result;
use git_quorum_team::file::create_private_directory;
use serde::{Deserialize, Serialize};

use crate::service::state::StateFile;

/// After how long the main branch is tested cold again, if warm runs have landed.
const COLD_INTERVAL: Duration = Duration::from_secs(24 * 3600);

/// For how long a pass on the main branch shows that a failure is the fault of a change.
const PASS_LASTS: Duration = Duration::from_secs(600);

pub(super) struct CheckDirectory {
    pub files: WarmDirectory,
    store: PathBuf,
    origin: Origin,
    /// The last run, if it passed. What it wrote is still in the directory.
    pub last_pass: Option<Pass>,
}

/// A run that has passed.
#[derive(Debug, Clone, Copy)]
pub(super) struct Pass {
    pub tree: Oid,
    pub warmth: Warmth,
    pub ended: SystemTime,
    pub took: Duration,
}

/// Where the warm state comes from. It is the content of `warm.json`.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
struct Origin {
    /// The digest of the command with its variables, files and directory.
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
}

impl CheckDirectory {
    pub(crate) fn open(place: PathBuf, store: PathBuf, keeping: Keeping) -> Result<Self> {
        Ok(Self {
            origin: StateFile::WARM.read(&store)?.unwrap_or_default(),
            files: WarmDirectory::open(place, store.clone(), keeping),
            store,
            last_pass: None,
        })
    }

    /// Takes note of the command that will run. The ignored files of another command are of no use.
    /// Its cache stays, unless secrets may be in it, or more than the tester may keep.
    pub(crate) fn adopt(&mut self, command: Digest, has_secrets: bool) -> Result<()> {
        let is_pruned = self.files.keeping() == Keeping::Dependencies;
        if self.origin.command == Some(command) && self.origin.is_pruned == is_pruned {
            return Ok(());
        }
        let has_too_much = is_pruned && !self.origin.is_pruned;
        if self.origin.has_secrets || self.origin.command.is_none() || has_too_much {
            self.files.clear()?;
        }
        self.last_pass = None;
        self.set_origin(Origin {
            command: Some(command),
            has_secrets,
            is_pruned,
            ..Origin::default()
        })
    }

    fn set_origin(&mut self, origin: Origin) -> Result<()> {
        create_private_directory(&self.store)?;
        StateFile::WARM.write(&self.store, &origin)?;
        self.origin = origin;
        Ok(())
    }

    /// Makes the last run the warm state if it passed on `main`, the tree of the main branch. Nothing
    /// else ever becomes that state, so a change that has not landed leaves nothing.
    pub(crate) fn keep_if_landed(&mut self, repo: &Repo, main: Oid) {
        let Some(pass) = self.last_pass.take_if(|pass| pass.tree == main) else {
            return;
        };
        if let Err(error) = self.keep(repo, pass) {
            // A full disk makes later jobs slower, and must not cost a result.
            tracing::warn!(%error, "the warm state was not saved");
        }
    }

    fn keep(&mut self, repo: &Repo, pass: Pass) -> Result<()> {
        self.files.save(repo)?;
        if self.origin.is_pruned {
            // Without files among the sources, no daily cold run would do this.
            self.files.limit_size()?;
        }
        let mut origin = self.origin.clone();
        (origin.tree, origin.passed) = (Some(pass.tree), Some(pass.ended));
        origin.process = std::process::id();
        origin.is_from_warm_run = pass.warmth == Warmth::Warm;
        if origin.is_from_warm_run {
            origin.longest = origin.longest.max(pass.took);
        } else {
            (origin.cold, origin.longest) = (Some(pass.ended), pass.took);
        }
        self.set_origin(origin)
    }

    /// Takes note that a tree fails.
    pub(crate) fn forget_pass(&mut self, tree: Oid) -> Result<()> {
        if !self.has_passed(tree) {
            return Ok(());
        }
        self.set_origin(Origin {
            passed: None,
            ..self.origin.clone()
        })
    }

    pub(crate) fn has_warm_state(&self) -> bool {
        self.origin.tree.is_some()
    }

    pub(crate) fn has_passed(&self, tree: Oid) -> bool {
        self.origin.tree == Some(tree) && self.origin.passed.is_some()
    }

    pub(crate) fn has_passed_lately(&self, tree: Oid) -> bool {
        self.has_passed(tree)
            && self.origin.process == std::process::id()
            && is_within(self.origin.passed, PASS_LASTS)
    }

    /// Returns how long a run on the main branch takes at most. `None` before the first one.
    pub(crate) fn longest_run(&self) -> Option<Duration> {
        self.origin.tree.and(Some(self.origin.longest))
    }

    pub(crate) fn is_cold_run_due(&self) -> bool {
        self.origin.is_from_warm_run && !is_within(self.origin.cold, COLD_INTERVAL)
    }
}

/// A time in the future is within nothing, because the clock was set back.
fn is_within(time: Option<SystemTime>, limit: Duration) -> bool {
    time.is_some_and(|time| time.elapsed().is_ok_and(|age| age < limit))
}
