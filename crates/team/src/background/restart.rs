//! Starts a detached watcher again that has ended without `stop`, as in a reboot.
//!
//! A service manager restarts its watcher by itself, and its user may stop the unit by hand. So only
//! a detached watcher is recorded as wanted.

use std::fs;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::time::Duration;

use git_quorum_repository::repo::Repo;

use super::process::{Daemon as _, wait_for};
use super::registration::Registration;
use super::watcher::{BackgroundWatcher, STARTED_AT};
use crate::file::{remove_if_present, replace};
use crate::session::watch_mark::running_watchers;
use crate::session::watch_report::has_ended;
use crate::{Error, Result};

/// How long a command waits for the watcher, so that it does not report it as missing.
const READY_TIME: Duration = Duration::from_secs(5);

impl BackgroundWatcher<'_> {
    /// Returns whether a clone has had a watcher in the background, and none runs there now. One that
    /// has ended with an error would only fail again, and `status` has its message.
    pub fn may_be_lost(repo: &Repo) -> bool {
        repo.quorum_dir().join(STARTED_AT).exists()
            && !has_ended(repo)
            && running_watchers(repo).is_empty()
    }

    /// Starts the watcher with its last options, if it is wanted and does not run. Returns whether it
    /// has started it.
    pub fn restart_if_lost(mut self, repo: &Repo) -> Result<bool> {
        if self.wanted_tree()?.is_none() {
            return Ok(false);
        }
        let _turn = self.wait_for_turn()?;
        // Another command may have started or stopped it meanwhile.
        match self.wanted_tree()? {
            Some(tree) if !self.is_running() => self.tree = tree,
            _ => return Ok(false),
        }
        self.options = self.remembered_options()?;
        self.forget_process()?;
        self.launch_detached()?;
        wait_for(READY_TIME, || {
            let has_settled = has_ended(repo) || !running_watchers(repo).is_empty();
            has_settled.then_some(())
        });
        if has_ended(repo) {
            return Err(self.not_started(&Registration::of(&self)));
        }
        Ok(true)
    }

    /// Records whether commands are to start the watcher again, in its present working tree.
    pub(super) fn set_wanted(&self, is_wanted: bool) -> Result<()> {
        if is_wanted {
            replace(
                &self.wanted_file(),
                self.tree.as_os_str().as_encoded_bytes(),
            )
        } else {
            remove_if_present(&self.wanted_file())
        }
    }

    /// Returns the working tree in which the watcher is wanted. `None` also if that tree is gone,
    /// because each watcher that was started would wait for it.
    fn wanted_tree(&self) -> Result<Option<PathBuf>> {
        let file = self.wanted_file();
        let tree = match fs::read_to_string(&file) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            read => PathBuf::from(read.map_err(|error| Error::file(&file, error))?),
        };
        let exists = Repo::is_working_tree(&tree) || tree.join("HEAD").is_file();
        Ok(exists.then_some(tree))
    }

    fn wanted_file(&self) -> PathBuf {
        self.directory.join("wanted")
    }
}
