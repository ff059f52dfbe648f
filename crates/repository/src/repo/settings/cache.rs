//! Remembers the settings of a repository while it is open.

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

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
    /// What the repository's own file held at that time. `None` if it was not read.
    own_file: Option<Vec<u8>>,
}

impl SettingsCache {
    /// Returns a cache of settings that are known already.
    pub fn of(listing: Listing) -> Self {
        let known = Known {
            listing: Arc::new(listing),
            own_file: None,
        };
        Self(Arc::new(Mutex::new(Some(known))))
    }

    pub fn get_or_read(
        &self,
        own_file: &Path,
        read: impl FnOnce() -> Result<Listing, RepoError>,
    ) -> Result<Arc<Listing>, RepoError> {
        let mut cached = self.lock();
        if let Some(known) = &*cached {
            return Ok(known.listing.clone());
        }
        let known = Known {
            // Git reports a file that cannot be read.
            own_file: std::fs::read(own_file).ok(),
            listing: Arc::new(read()?),
        };
        Ok(cached.insert(known).listing.clone())
    }

    /// Returns the settings if nobody has changed the repository's own file since they were read.
    pub fn current(&self, own_file: &Path) -> Option<Arc<Listing>> {
        let now = std::fs::read(own_file).ok()?;
        match &*self.lock() {
            Some(known) if known.own_file.as_ref() == Some(&now) => Some(known.listing.clone()),
            _ => None,
        }
    }

    pub fn forget(&self) {
        *self.lock() = None;
    }

    fn lock(&self) -> MutexGuard<'_, Option<Known>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
