//! How far a watcher has reported. The next one goes on there, whatever other commands of the clone
//! have fetched meanwhile (ADR 0061).

use std::collections::BTreeSet;
use std::path::PathBuf;

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::Repo;
use serde::{Deserialize, Serialize};

use super::lane_ends::LaneEnds;

/// What had happened at one moment, and what could still happen.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bookmark {
    pub(super) lanes: LaneEnds,
    /// The changes that were on their way.
    pub(super) open: BTreeSet<EntryId>,
    /// The proposals that could still be decided.
    pub(super) undecided: BTreeSet<EntryId>,
    /// The decisions that had not landed.
    pub(super) unlanded: BTreeSet<EntryId>,
}

impl Bookmark {
    /// Returns the bookmark that was saved under a name. `None` if its file is missing or damaged. A
    /// watcher then begins with what the clone has.
    pub fn read(repo: &Repo, name: &str) -> Option<Self> {
        serde_json::from_slice(&std::fs::read(path(repo, name)).ok()?).ok()
    }

    /// Ignores failures. With an older bookmark, the next watcher only repeats some events.
    pub fn save(&self, repo: &Repo, name: &str) {
        if let Ok(bytes) = serde_json::to_vec(self) {
            repo.write_cache(&path(repo, name), &bytes);
        }
    }
}

fn path(repo: &Repo, name: &str) -> PathBuf {
    repo.quorum_dir().join(format!("reported-{name}"))
}
