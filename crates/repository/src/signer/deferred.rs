//! An encrypted key whose passphrase is asked for only when something is to be signed.

use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use super::{FileKey, PassphraseSource, SignerError, read_public};

/// A key file that is decrypted at its first use.
pub struct DeferredKey {
    path: PathBuf,
    public: [u8; 32],
    passphrase: Arc<PassphraseSource>,
    opened: OnceLock<FileKey>,
}

impl DeferredKey {
    pub(super) fn new(path: &Path, passphrase: Arc<PassphraseSource>) -> Result<Self, SignerError> {
        Ok(Self {
            path: path.to_owned(),
            public: read_public(path)?,
            passphrase,
            opened: OnceLock::new(),
        })
    }

    pub(super) fn public(&self) -> [u8; 32] {
        self.public
    }

    /// Returns the private key. `None` while it is locked.
    pub(super) fn opened(&self) -> Option<&FileKey> {
        self.opened.get()
    }

    /// Returns the private key, and asks for its passphrase if it is still locked.
    pub(super) fn open(&self) -> Result<&FileKey, SignerError> {
        if let Some(key) = self.opened() {
            return Ok(key);
        }
        let key = FileKey::read(&self.path, &self.passphrase)?;
        Ok(self.opened.get_or_init(|| key))
    }
}
