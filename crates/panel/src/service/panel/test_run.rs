//! A job of a check, with what only a panel adds: copies of a cache, and the switch for warm runs.

use std::path::PathBuf;
use std::sync::atomic::AtomicBool;

use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_team::Result;
use git_quorum_team::runtime::jobs::{CheckRun, Finished};

use super::cache::CacheCopy;
use crate::service::state::StateFile;

pub(super) struct TestRun {
    pub check: CheckRun,
    /// `None` in a fixed directory, and if the command works in a cache that it shares with others.
    pub cache: Option<CacheCopy>,
    /// Whether a pass replaces the lasting cache with that copy.
    pub keeps_cache: bool,
    pub commit: Oid,
    /// The directory of the panel.
    pub panel: PathBuf,
}

impl TestRun {
    /// Runs the job. Ends early when `stop` is set.
    pub(crate) fn run(&mut self, stop: &AtomicBool) -> Result<Finished> {
        if let Some(cache) = &self.cache {
            cache.fill()?;
        }
        let mut finished = self.check.run(stop, &mut |_| {})?;
        if finished.warm_hides_failure {
            finished.outcome.text += &format!(" {}", self.turn_warm_off()?);
        }
        if finished.outcome.passed
            && self.keeps_cache
            && let Some(cache) = self.cache.take()
        {
            cache.keep()?;
        }
        Ok(finished)
    }

    /// Returns the sentences for the owner.
    fn turn_warm_off(&self) -> Result<String> {
        let text = format!(
            "At {}, {} passed only with the ignored files of earlier runs, so all runs are cold now. \
             When the cause is fixed: rm {}",
            self.commit.short(),
            self.check.name,
            quote::shell_path(&StateFile::WARM_OFF.path(&self.panel))
        );
        StateFile::WARM_OFF.write(&self.panel, &text)?;
        Ok(text)
    }
}
