//! How a member syncs with one remote. The user's own service has many authors in one clone, who
//! take turns with the refs and the key (ADR 0053).

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;

use super::Session;
use super::author::Author;
use crate::Result;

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

    /// Returns whether the members without a vote are authors that share a key.
    fn shares_keys(&self) -> bool {
        false
    }

    /// Returns the remote on which proposed commits become public. Many hooks look at its name.
    fn publishes_to(&self, _: &Repo, remote: &str) -> Result<String> {
        Ok(remote.to_owned())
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

    fn shares_keys(&self) -> bool {
        true
    }

    fn publishes_to(&self, repo: &Repo, remote: &str) -> Result<String> {
        let forge = repo.usual_remote(remote)?;
        Ok(forge.unwrap_or_else(|| remote.to_owned()))
    }
}
