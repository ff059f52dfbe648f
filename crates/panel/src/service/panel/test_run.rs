//! A run of a check that is ready for another thread, and what its report says about reused files.

use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::repo::{Keeping, prune_cache};
use git_quorum_team::Result;
use git_quorum_team::changes::checks::check::CheckOutcome;
use git_quorum_team::runtime::jobs::CheckRun;

use super::cache::CacheCopy;
use super::company::{CHECKS, Company};
use super::warm_run::WarmRun;

/// What the report of a pass adds if the tester keeps everything.
const WARM_NOTE: &str =
    " With `warm = true`, it may have reused build output and test results of earlier runs.";

/// What it adds after a run in the cache of a runner, which nobody here can prune.
const RUNNER_NOTE: &str =
    " The runner may have reused build output and test results of earlier runs.";

pub(super) enum TestRun {
    InFixedDirectory(Box<WarmRun>),
    InNewDirectory(Box<NewDirectoryRun>),
}

pub(super) struct NewDirectoryRun {
    pub check: CheckRun,
    /// `None` if the command works in a cache that it shares with others.
    pub cache: Option<CacheCopy>,
    /// Whether a pass replaces the lasting cache.
    pub keeps_cache: bool,
    pub keeping: Keeping,
}

impl TestRun {
    /// Returns the name of the check, and the file that grows while it runs.
    pub(crate) fn name_and_log(&self) -> (&MemberName, Option<&Path>) {
        match self {
            Self::InFixedDirectory(run) => (&run.check, run.log.path()),
            Self::InNewDirectory(run) => (&run.check.name, run.check.log.path()),
        }
    }

    /// Runs the command. Ends early when `stop` is set. Also returns how long a run on the main
    /// branch takes at most, if that is known.
    pub(crate) fn run(self, stop: &AtomicBool) -> Result<(CheckOutcome, Option<Duration>)> {
        let note = self.note_on_reuse();
        let (mut outcome, longest) = match self {
            Self::InFixedDirectory(run) => run.run(stop)?,
            Self::InNewDirectory(run) => (run.run(stop)?, None),
        };
        if outcome.passed {
            outcome.text += note;
        }
        Ok((outcome, longest))
    }

    /// Returns an empty text if the run gets only the dependencies of earlier runs.
    fn note_on_reuse(&self) -> &'static str {
        let (keeping, shares_cache) = match self {
            Self::InFixedDirectory(run) => (run.keeping, false),
            Self::InNewDirectory(run) => (run.keeping, run.cache.is_none()),
        };
        match keeping {
            Keeping::Everything => WARM_NOTE,
            Keeping::Dependencies if shares_cache => RUNNER_NOTE,
            Keeping::Dependencies => "",
        }
    }
}

impl NewDirectoryRun {
    fn run(self, stop: &AtomicBool) -> Result<CheckOutcome> {
        if let Some(cache) = &self.cache {
            cache.fill()?;
            if self.keeping == Keeping::Dependencies {
                prune_cache(cache.path(), self.check.files())?;
            }
        }
        let _turn = CHECKS.enter(Company::Any, stop);
        let outcome = self.check.run(stop)?;
        if let Some(cache) = self.cache
            && self.keeps_cache
            && outcome.passed
        {
            cache.keep()?;
        }
        Ok(outcome)
    }
}
