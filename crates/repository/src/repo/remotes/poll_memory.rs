//! Remembers what polls have found, for a command that asks a remote again and again.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use git_quorum_core::id::Oid;

type Listing = BTreeMap<String, Oid>;

/// The memory of a repository that polls. All copies of the repository share it.
#[derive(Debug, Clone, Default)]
pub(in crate::repo) struct PollMemory {
    polls: Arc<Mutex<Polls>>,
    /// The answer to the next poll. Only the copies that were made after it was given share it.
    listing: Arc<Mutex<Option<Listing>>>,
}

/// What earlier polls found.
#[derive(Debug, Default)]
pub(super) struct Polls {
    /// Whether a remote has answered without protocol version 2. It sends all refs in any case.
    pub lacks_prefixes: bool,
    /// Whether the last listing by prefix has worked.
    pub has_answered: bool,
}

impl PollMemory {
    pub(super) fn lock(&self) -> MutexGuard<'_, Polls> {
        self.polls.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn with_listing(&self, listing: Listing) -> Self {
        Self {
            polls: self.polls.clone(),
            listing: Arc::new(Mutex::new(Some(listing))),
        }
    }

    pub(super) fn take_listing(&self) -> Option<Listing> {
        let mut listing = self.listing.lock().unwrap_or_else(PoisonError::into_inner);
        listing.take()
    }
}
