//! Lets a later process make the files of a job the warm state. Whether they may become that is known
//! only when the job's tree has landed.

use std::path::PathBuf;
use std::{fs, io};

use git_quorum_core::id::Oid;
use serde::{Deserialize, Serialize};

use super::WarmDirectory;
use super::contents::Contents;
use crate::repo::{RepoError, remove_all};

const FILE: &str = "last-pass.1";

#[derive(Serialize, Deserialize)]
struct LastPass {
    tree: Oid,
    /// The directory of the job. Another one holds the files of another job.
    top: PathBuf,
    started_with: Contents,
}

impl WarmDirectory {
    /// Records that the job whose files are in the directory has passed on a tree.
    pub fn record_pass(&self, tree: Oid) -> Result<(), RepoError> {
        let pass = LastPass {
            tree,
            top: self.top(),
            started_with: self.present.clone(),
        };
        let path = self.store.join(FILE);
        postcard::to_vec(&pass)
            .map_err(io::Error::other)
            .and_then(|bytes| fs::write(&path, bytes))
            .map_err(RepoError::io(&path))
    }

    /// Removes that record, and returns its tree. [`Self::save`] can then follow. Call it before each
    /// job, so that no record outlives the files that it describes.
    pub fn take_pass(&mut self) -> Result<Option<Oid>, RepoError> {
        let path = self.store.join(FILE);
        // Without a whole record, the next job is only slower.
        let bytes = fs::read(&path).unwrap_or_default();
        remove_all(&path).map_err(RepoError::io(&path))?;
        match postcard::from_bytes::<LastPass>(&bytes) {
            Ok(pass) if pass.top == self.top() => {
                self.present = pass.started_with;
                Ok(Some(pass.tree))
            }
            _ => Ok(None),
        }
    }
}
