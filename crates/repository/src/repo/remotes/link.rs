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
    /// Whether the remote takes no files of Git LFS. Its `lfsurl` is only for downloads then.
    pub refuses_lfs_files: bool,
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
            // The panel reads them from this clone, and uploads them after the reviews.
            refuses_lfs_files: true,
        })
    }
}

fn port_of(url: &str) -> Option<u16> {
    let (port, _) = url.strip_prefix("http://127.0.0.1:")?.split_once('/')?;
    port.parse().ok()
}
