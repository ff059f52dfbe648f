//! How Git talks to a remote. The user's own service needs other options than any other remote.

use super::poll_memory::PollMemory;
use crate::repo::{Repo, RepoError};

type Pairs = &'static [(&'static str, &'static str)];

/// What the commands for one remote use.
#[derive(Default)]
pub(super) struct Link<'a> {
    /// The port on loopback at which no other user may listen (`listener.rs`).
    pub port: Option<u16>,
    /// What probes have found. Without it, each poll lists all refs.
    pub polls: Option<&'a PollMemory>,
    pub listing_settings: Pairs,
    pub push_settings: Pairs,
    pub push_options: &'static [&'static str],
    /// Variables for the hooks of a push, also of a dry one.
    pub hook_variables: Pairs,
}

impl Repo {
    pub(super) fn link(&self, remote: &str) -> Result<Link<'_>, RepoError> {
        if !self.kind()?.marked_remotes.contains(remote) {
            return Ok(Link {
                polls: self.polls.as_ref(),
                ..Link::default()
            });
        }
        let url = self.config(&format!("remote.{remote}.url"))?;
        Ok(Link {
            port: url.as_deref().and_then(port_of),
            // The service has only refs that we need, and version 0 lists them in one request.
            polls: None,
            listing_settings: &[("protocol.version", "0")],
            push_settings: &[("push.gpgSign", "false")],
            // The user's hooks get a dry push of each proposed commit, and no entries.
            push_options: &["--no-verify"],
            // The service has no files of Git LFS.
            hook_variables: &[("GIT_LFS_SKIP_PUSH", "1")],
        })
    }
}

fn port_of(url: &str) -> Option<u16> {
    let (port, _) = url.strip_prefix("http://127.0.0.1:")?.split_once('/')?;
    port.parse().ok()
}
