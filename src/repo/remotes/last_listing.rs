//! Remembers what a remote showed last, for a command that asks it again and again.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::id::Oid;

/// The memory of a repository that polls. All copies of the repository share it.
#[derive(Debug, Clone, Default)]
pub(in crate::repo) struct PollMemory(Arc<Mutex<Polls>>);

/// What earlier polls found.
#[derive(Debug, Default)]
pub(super) struct Polls {
    /// `None` before the first listing, and after a failure.
    pub last: Option<LastListing>,
    /// Whether a remote has answered without protocol version 2. It sends all refs in any case.
    pub lacks_prefixes: bool,
    /// Whether the last listing by prefix has worked.
    pub has_answered: bool,
}

/// The question and the answer of one `git ls-remote`.
#[derive(Debug)]
pub(super) struct LastListing {
    pub remote: String,
    pub patterns: Vec<String>,
    pub refs: BTreeMap<String, Oid>,
}

impl PollMemory {
    pub(super) fn lock(&self) -> MutexGuard<'_, Polls> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
