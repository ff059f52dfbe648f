//! How a member syncs with one remote. The user's own service has many authors in one clone, who
//! take turns with the refs and the key (ADR 0053).

use std::collections::BTreeMap;

use super::Session;
use super::author::Author;
use super::workspace::{MemberClone, ReleasedKey};
use crate::charter::MemberName;
use crate::client::Result;
use crate::id::Oid;

/// The provided methods are those for an ordinary remote.
pub(crate) trait Peer {
    /// Fetches, and returns the refs that the remote shows.
    fn fetch(&self, session: &mut Session, remote: &str) -> Result<BTreeMap<String, Oid>> {
        session.fetch(remote)
    }

    /// Returns a member without a vote as an author, if she can wait without her key.
    fn author(&self, _: MemberName, _remote: String) -> Option<Author> {
        None
    }

    /// Gives up the key of a member without a vote, if other authors share it.
    fn release_key(&self, _: &mut MemberClone) -> Option<ReleasedKey> {
        None
    }

    /// Returns whether pushes to the remote run the user's `pre-push` hooks.
    fn runs_hooks(&self) -> bool {
        true
    }
}

impl Session {
    pub(crate) fn peer(&self, remote: &str) -> Result<&'static dyn Peer> {
        if self.repo.kind()?.marked_remotes.contains(remote) {
            Ok(&Service)
        } else {
            Ok(&Ordinary)
        }
    }
}

struct Ordinary;

impl Peer for Ordinary {}

struct Service;

impl Peer for Service {
    fn fetch(&self, session: &mut Session, remote: &str) -> Result<BTreeMap<String, Oid>> {
        session.fetch_in_turn(remote)
    }

    fn author(&self, name: MemberName, remote: String) -> Option<Author> {
        Some(Author { name, remote })
    }

    fn release_key(&self, clone: &mut MemberClone) -> Option<ReleasedKey> {
        clone.release_key()
    }

    fn runs_hooks(&self) -> bool {
        false
    }
}
