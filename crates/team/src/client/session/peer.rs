//! How a member syncs with one remote. The user's own service has many authors in one clone, who
//! take turns with the refs and the key (ADR 0053).

use std::collections::BTreeMap;

use super::Session;
use super::author::Author;
use super::workspace::{MemberClone, ReleasedKey};
use crate::charter::{MemberName, RefName};
use crate::client::Result;
use crate::id::Oid;
use crate::repo::Repo;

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

    /// Runs the `pre-push` hooks that real pushes to the remote skip. They see `commit` as the push
    /// of the branch whose commit is `tip`. Returns their words if they refuse.
    fn run_skipped_hooks(
        &self,
        _: &Repo,
        _remote: String,
        _commit: Oid,
        _tip: Oid,
        _protected: &RefName,
    ) -> Result<Option<String>> {
        Ok(None)
    }
}

impl Session {
    pub(crate) fn peer(&self, remote: &str) -> &'static dyn Peer {
        if self.repo.kind().marked_remotes.contains(remote) {
            &Service
        } else {
            &Ordinary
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

    fn run_skipped_hooks(
        &self,
        repo: &Repo,
        remote: String,
        commit: Oid,
        tip: Oid,
        protected: &RefName,
    ) -> Result<Option<String>> {
        // Many hooks look at the remote's name. With a `pushurl`, Git would also ask that address.
        let remote = match repo.usual_remote(&remote)? {
            Some(forge) if repo.config(&format!("remote.{forge}.pushurl"))?.is_none() => forge,
            _ => remote,
        };
        let mut branch = repo.head()?;
        if repo.resolve("HEAD")? != Some(tip) {
            let mut branches = repo.list(&["refs/heads/"])?.into_iter();
            branch = branches.find(|it| it.1 == tip).map(|it| it.0).or(branch);
        }
        let branch = branch.filter(|it| it != protected.as_str());
        let branch = branch.as_deref().unwrap_or("refs/heads/proposed-change");
        // Hooks also look at the name of the local ref. A squash has none.
        let source = match repo.read(branch)? {
            Some(tip) if tip == commit => branch.to_owned(),
            _ => commit.to_string(),
        };
        Ok(repo.refusal_of_push(&remote, &format!("{source}:{branch}"))?)
    }
}
