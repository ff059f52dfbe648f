//! The value of a branch that a forge merges. A clone's own branch says nothing about it, because
//! that branch can be behind the forge, or ahead of it.

use git_quorum_audit::{Location, ProtectedValue};
use git_quorum_core::charter::RefName;
use git_quorum_repository::quote;

use super::{Session, usual_remote};
use crate::{Note, Result};

/// The value of a forge branch after a fetch.
pub(crate) struct FetchedBranch {
    /// The value, and where it was found.
    pub found: ProtectedValue,
    /// Says that the forge did not answer. `None` if it did, or if this clone does not know it.
    pub note: Option<Note>,
}

impl Session {
    /// Returns the forge's value of a branch, as far as this clone knows it. Uses no network.
    ///
    /// A clone of `start` knows two values: the panel's copy, and what Git has fetched from the
    /// forge. The copy counts if it contains the other one. Without remotes, the local branch counts.
    pub(crate) fn forge_value(&self, name: &RefName) -> Result<ProtectedValue> {
        let mut copy = None;
        if let Some(remote) = usual_remote(&self.repo)? {
            copy = self.value_at_remote(&remote, name)?;
        }
        let mut fetched = None;
        if let Some(forge) = self.forge_remote()? {
            fetched = self.tracked_value(&forge, name)?;
        }
        match (copy, fetched) {
            (Some(copy), Some(fetched)) if self.contains_value(&copy, &fetched)? => Ok(copy),
            (_, Some(found)) | (Some(found), None) => Ok(found),
            (None, None) => self.local_value(name),
        }
    }

    /// Returns the value that a remote was last seen to hold. Returns `None` if this clone has never
    /// fetched the branch from there.
    pub(crate) fn value_at_remote(
        &self,
        remote: &str,
        name: &RefName,
    ) -> Result<Option<ProtectedValue>> {
        // A sync moves the remote-tracking branch too, so that branch is never the older one.
        let tracked = self.tracked_value(remote, name)?;
        if !self.kept_remotes(&self.loaded.tips)?.holds(remote) {
            return Ok(tracked);
        }
        let incoming = self.loaded.refs.incoming(remote, name.as_str());
        let synced = self.repo.read(&incoming)?;
        if synced.is_some() && tracked.as_ref().is_some_and(|it| it.value != synced) {
            return Ok(tracked);
        }
        let place = Location::Remote(remote.to_owned());
        Ok(Some(ProtectedValue::new(name.clone(), place, synced)))
    }

    /// Fetches a branch from the forge if this clone has that remote and it answers, and otherwise
    /// from `remote`, which holds the ledger. Without `remote`, uses no network.
    pub(crate) fn fetch_forge_branch(
        &self,
        name: &RefName,
        remote: Option<&str>,
    ) -> Result<FetchedBranch> {
        let mut note = None;
        let Some(remote) = remote else {
            let found = self.forge_value(name)?;
            return Ok(FetchedBranch { found, note });
        };
        if let Some(forge) = self.forge_remote()? {
            match self.fetch_branch(&forge, name) {
                Ok(found) => return Ok(FetchedBranch { found, note }),
                Err(error) => {
                    note = Some(Note::ToDo(format!(
                        "{} could not be fetched from {}, so the panel's copy was used: {}",
                        name.short(),
                        quote::line(&forge),
                        error.message
                    )));
                }
            }
        }
        let found = self.fetch_branch(remote, name)?;
        Ok(FetchedBranch { found, note })
    }

    pub(super) fn fetch_branch(&self, remote: &str, name: &RefName) -> Result<ProtectedValue> {
        let repo = self.backend.with_limits_for(&self.repo, remote);
        let listed = repo.ls_remote(remote, &[name.as_str()])?;
        let mut value = listed.get(name.as_str()).copied();
        if value.is_some() {
            match repo.tracking_refs(remote, name.as_str())?.first() {
                Some(tracking) => {
                    repo.fetch(remote, &[format!("+{name}:{}", tracking.name)])?;
                    value = repo.read(&tracking.name)?;
                }
                None => repo.fetch(remote, &[name.to_string()])?,
            }
        }
        let place = Location::Remote(remote.to_owned());
        Ok(ProtectedValue::new(name.clone(), place, value))
    }

    fn tracked_value(&self, remote: &str, name: &RefName) -> Result<Option<ProtectedValue>> {
        for tracking in self.repo.tracking_refs(remote, name.as_str())? {
            if let Some(value) = self.repo.read(&tracking.name)? {
                let place = Location::Tracking(tracking.name);
                return Ok(Some(ProtectedValue::new(name.clone(), place, Some(value))));
            }
        }
        Ok(None)
    }

    fn local_value(&self, name: &RefName) -> Result<ProtectedValue> {
        let value = self.repo.read(name.as_str())?;
        Ok(ProtectedValue::new(name.clone(), Location::Here, value))
    }

    fn contains_value(&self, later: &ProtectedValue, earlier: &ProtectedValue) -> Result<bool> {
        match (earlier.value, later.value) {
            (Some(earlier), Some(later)) => {
                Ok(self.loaded.objects().is_ancestor(earlier, later)?)
            }
            _ => Ok(false),
        }
    }
}
