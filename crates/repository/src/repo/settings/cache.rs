//! Remembers the settings of a repository while it is open.

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::clone_kind::CloneKind;
use crate::repo::error::RepoError;

/// A cache of all settings and their values, in git's order.
///
/// Every command asks for several settings, and starting git costs more than everything else that
/// most commands do. The cache notices changes by this program. It does not notice changes by
/// others while the repository is open, except in [`Self::latest`].
#[derive(Debug, Clone, Default)]
pub(in crate::repo) struct SettingsCache {
    known: Slot,
    /// What was read after others had changed the repository's own file.
    later: Slot,
}

type Slot = Arc<Mutex<Option<Known>>>;

/// The keys and values of settings, in git's order.
pub(in crate::repo) type Listing = Vec<(String, Vec<u8>)>;

#[derive(Debug)]
struct Known {
    listing: Arc<Listing>,
    kind: Arc<CloneKind>,
    /// What the repository's own file held at that time. `None` if it was not read.
    own_file: Option<Vec<u8>>,
}

impl Known {
    fn new(own_file: Option<Vec<u8>>, listing: Listing) -> Self {
        Self {
            kind: Arc::new(CloneKind::of(&listing)),
            listing: Arc::new(listing),
            own_file,
        }
    }
}

impl SettingsCache {
    /// Returns a cache of settings that are known already.
    pub(crate) fn of(listing: Listing) -> Self {
        Self {
            known: Arc::new(Mutex::new(Some(Known::new(None, listing)))),
            later: Slot::default(),
        }
    }

    /// Returns a cache that agrees with the repository's own file as it is now. This one stays as it is.
    pub(crate) fn latest(&self, own_file: &Path) -> Self {
        let is_unread = self.lock().is_none();
        if is_unread || self.current(own_file).is_some() {
            return self.clone();
        }
        let later = Self {
            known: self.later.clone(),
            later: Slot::default(),
        };
        if later.current(own_file).is_none() {
            later.forget();
        }
        later
    }

    pub(crate) fn get_or_read(
        &self,
        own_file: &Path,
        read: impl FnOnce() -> Result<Listing, RepoError>,
    ) -> Result<(Arc<Listing>, Arc<CloneKind>), RepoError> {
        let mut cached = self.lock();
        let known = match cached.take() {
            Some(known) => known,
            // Git reports a file that cannot be read.
            None => Known::new(std::fs::read(own_file).ok(), read()?),
        };
        let known = cached.insert(known);
        Ok((known.listing.clone(), known.kind.clone()))
    }

    /// Returns the settings if nobody has changed the repository's own file since they were read.
    pub(crate) fn current(&self, own_file: &Path) -> Option<Arc<Listing>> {
        let now = std::fs::read(own_file).ok()?;
        match &*self.lock() {
            Some(known) if known.own_file.as_ref() == Some(&now) => Some(known.listing.clone()),
            _ => None,
        }
    }

    pub(crate) fn forget(&self) {
        *self.lock() = None;
    }

    fn lock(&self) -> MutexGuard<'_, Option<Known>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
