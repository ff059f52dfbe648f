//! The key of an auditor. It belongs to no member, so it signs neither entries nor votes, and has
//! no sign state. Knows nothing of what an attestation says.

use std::path::Path;

use super::{IN_TOTO, PassphraseSource, Signer, SignerError};

/// Signs attestations about a ledger, and nothing else.
#[derive(Debug)]
pub struct AuditorKey(Signer);

impl AuditorKey {
    /// Reads the key in the OpenSSH key file `path`, as [`Signer::from_file`] does.
    pub fn from_file(path: &Path, passphrase: &PassphraseSource) -> Result<Self, SignerError> {
        Signer::from_file(path, passphrase).map(Self)
    }

    /// Returns the public key.
    pub fn public(&self) -> [u8; 32] {
        self.0.public()
    }

    /// Signs an in-toto statement. Returns the raw ed25519 signature of its DSSE pre-authentication
    /// encoding `pae`.
    ///
    /// The caller must have refused keys of members: agreements have the same payload type, so a
    /// member's key could sign an agreement here.
    ///
    /// # Errors
    /// If `pae` is not such an encoding.
    pub fn sign_attestation(&self, pae: &[u8]) -> Result<[u8; 64], SignerError> {
        self.0.sign_payload(IN_TOTO, pae)
    }
}
