//! What a task can reach: the forge, the commits of the panel's clone, and the clock.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_forge::Forge;
use git_quorum_repository::repo::{Objects, RefPush, RepoError};
use git_quorum_team::Result;

use super::condition::ForgeResult;
use super::intake::Findings;
use super::publication::{Offer, Updates};

/// The values of refs on the forge, by name.
pub(crate) type Listing = BTreeMap<String, Oid>;

/// A panel's way to its forge: the network, or a model in the simulator. Calls block.
pub(crate) trait Connection {
    /// Returns the forge's API. Sends nothing.
    fn api(&self) -> Result<Arc<dyn Forge + '_>>;

    /// Has the next call of [`Connection::api`] read the token again.
    fn forget_token(&self);

    /// Lists refs. Each pattern is a full name, or the start of one with a `*` behind it.
    fn list(&self, patterns: &[&str]) -> ForgeResult<Listing>;

    /// Fetches the commits of these refs. No ref here gets them.
    fn fetch(&self, names: &[String]) -> ForgeResult<()>;

    /// Updates refs in one push. Fails with `Pending` if somebody has just moved one of them.
    fn push(&self, updates: &[RefPush]) -> ForgeResult<()>;

    /// Uploads the files of Git LFS that a move of a branch needs.
    fn push_lfs_files(&self, branch: &RefName, old: Option<Oid>, new: Oid) -> ForgeResult<()>;

    /// Returns the commits that the panel's clone has now.
    fn commits(&self) -> ForgeResult<Box<dyn Commits + '_>>;

    /// Returns what a forge with these refs lacks of an offer.
    fn updates(&self, offer: &Offer, listed: &Listing) -> ForgeResult<Updates>;

    /// Offers the gate what other members have pushed to the forge.
    fn take_lanes(&self, listed: &Listing) -> Result<Findings>;

    fn sleep(&self, pause: Duration);

    /// Returns whether the panel has ended. The next one must not find a task that still posts.
    fn is_stopped(&self) -> bool;
}

type RepoResult<T> = std::result::Result<T, RepoError>;

/// The commits of a clone.
pub(crate) trait Commits {
    fn has(&self, commit: Oid) -> RepoResult<bool>;

    fn first_parent(&self, commit: Oid) -> RepoResult<Option<Oid>>;

    /// Returns whether a commit of this clone is or descends from another, which may not be here.
    fn includes(&self, commit: Oid, other: Oid) -> RepoResult<bool>;

    /// Returns whether `commit` has commits that a branch lost when it moved from `old` to `new`.
    fn restores(&self, commit: Oid, old: Oid, new: Oid) -> RepoResult<bool>;
}

impl Commits for Objects {
    fn has(&self, commit: Oid) -> RepoResult<bool> {
        self.contains(commit)
    }

    fn first_parent(&self, commit: Oid) -> RepoResult<Option<Oid>> {
        Ok(self.parents(commit)?.first().copied())
    }

    fn includes(&self, commit: Oid, other: Oid) -> RepoResult<bool> {
        Ok(self.contains(other)? && self.is_ancestor(other, commit)?)
    }

    fn restores(&self, commit: Oid, old: Oid, new: Oid) -> RepoResult<bool> {
        let repo = self.repo();
        Ok(repo.commits_between(&[new], old)? != repo.commits_between(&[new, commit], old)?)
    }
}
