//! Keeps the digests of blobs in memory for one run. Each release tag binds all files of its commit,
//! and the new side of one change is the old side of the next.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use git_quorum_core::id::{Digest, Oid};

use crate::repo::RepoError;

/// Each blob has a lock of its own, so a thread waits only for a blob that another one is hashing.
#[derive(Default)]
pub(super) struct HashedBlobs(Mutex<HashMap<Oid, Arc<Mutex<Option<Digest>>>>>);

impl HashedBlobs {
    /// Returns the digest of a blob. Calls `hash` unless that has succeeded for it before.
    pub(crate) fn get_or_hash(
        &self,
        oid: Oid,
        hash: impl FnOnce() -> Result<Digest, RepoError>,
    ) -> Result<Digest, RepoError> {
        let slot = {
            let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            Arc::clone(all.entry(oid).or_default())
        };
        let mut known = slot.lock().unwrap_or_else(PoisonError::into_inner);
        match *known {
            Some(digest) => Ok(digest),
            None => Ok(*known.insert(hash()?)),
        }
    }
}
