//! Remembers the settings of a repository while it is open.

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::clone_kind::CloneKind;
use crate::repo::error::RepoError;

/// A cache of all settings and their values, in git's order.
///
/// Every command asks for several settings, and starting git costs more than everything else that
/// most commands do. The cache notices changes by this program. It does not notice changes by
/// others while the repository is open.
#[derive(Debug, Clone, Default)]
pub(in crate::repo) struct SettingsCache(Arc<Mutex<Option<Known>>>);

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
        Self(Arc::new(Mutex::new(Some(Known::new(None, listing)))))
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
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
