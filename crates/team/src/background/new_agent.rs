//! Notices that a watcher under systemd has missed the user's ssh-agent.
//!
//! After a reboot, systemd can start the watcher before the desktop has given it `SSH_AUTH_SOCK`. A
//! running process never gets the variable, so the watcher must start again.

use std::time::Duration;

use git_quorum_repository::failpoint;
use git_quorum_repository::repo::Repo;

use super::registration::Registration;
use super::watcher::BackgroundWatcher;
use crate::session::watch_report::may_need_agent;

/// How often the reports of the watcher are read.
const INTERVAL: Duration = Duration::from_secs(10);

impl BackgroundWatcher<'_> {
    /// Returns when the watcher, which is this process, is denied access and would get another
    /// ssh-agent at its next start. A watcher that works keeps its agent, and its running tests.
    pub fn wait_for_new_agent(&self, repo: &Repo) {
        let registration = Registration::of(self);
        loop {
            std::thread::sleep(failpoint::deadline(INTERVAL));
            // A manager that does not respond is asked again.
            if may_need_agent(repo) && matches!(registration.has_new_agent(), Ok(true)) {
                return;
            }
        }
    }
}
