//! Signs with ed25519 keys, and durably records what was signed.
//!
//! Knows nothing of what an entry means, whether a vote is allowed, or where a signature goes. Does
//! not read the environment of the process: sockets, paths and passphrases are values.

mod agent;
mod agent_protocol;
mod auditor;
mod deferred;
mod error;
mod key_file;
mod keygen;
mod passphrase;
mod private_fs;
mod random;
pub mod state;
#[cfg(test)]
mod stock_tests;
#[cfg(test)]
mod testing;

use std::fmt;
use std::path::Path;
use std::sync::Arc;

use ed25519_dalek::{Signature, VerifyingKey};
use ssh_key::public::Ed25519PublicKey;
use ssh_key::{Fingerprint, HashAlg, PublicKey, SshSig};

pub(crate) use agent::AgentKey;
pub use auditor::AuditorKey;
pub(crate) use deferred::DeferredKey;
pub use error::SignerError;
pub(crate) use key_file::FileKey;
pub use key_file::read_public;
pub use keygen::{add_passphrase, keygen};
pub use passphrase::{Attempt, PassphraseSource, Secret};
pub use random::new_nonce;

/// The SSHSIG namespace that Git signs commits in. Entries are commits.
const NAMESPACE: &str = "git";

/// The first bytes of what a signature of an in-toto statement covers: a DSSE pre-authentication
/// encoding with this payload type. A member's key signs such statements for agreements only.
const IN_TOTO: &[u8] = b"DSSEv1 28 application/vnd.in-toto+json ";
/// The same for a checkpoint.
const CHECKPOINT: &[u8] = b"DSSEv1 42 application/vnd.git-quorum.checkpoint+json ";
/// The same for the settings of a panel.
const SETTINGS: &[u8] = b"DSSEv1 40 application/vnd.git-quorum.settings+json ";
/// The same for the claim of a panel's move.
const MOVE: &[u8] = b"DSSEv1 36 application/vnd.git-quorum.move+json ";

/// The same for a trial of an ssh-agent. Such a signature is thrown away.
const TRIAL: &[u8] = b"DSSEv1 32 application/vnd.git-quorum.trial ";
/// The length of a trial's payload, in bytes. A precommit signs about 1200.
const TRIAL_BYTES: usize = 1280;

/// Signs entries, agreements, checkpoints, settings and the claims of moves with one ed25519 key.
///
/// A signer never signs arbitrary bytes. The signed data of each purpose begins differently, so a
/// signature for one purpose is never valid for another.
pub enum Signer {
    /// Signs with a private key from an OpenSSH key file.
    File(FileKey),
    /// The same with an encrypted file, which stays locked until it is needed.
    Deferred(Box<DeferredKey>),
    /// Signs with a key that a running ssh-agent holds.
    Agent(AgentKey),
}

impl Signer {
    /// Returns a signer with the private key in the OpenSSH key file `path`.
    ///
    /// Uses `passphrase` only if the key is encrypted.
    ///
    /// # Errors
    /// If the file is missing, is not an ed25519 private key, can be read by other users, or cannot
    /// be decrypted.
    pub fn from_file(path: &Path, passphrase: &PassphraseSource) -> Result<Self, SignerError> {
        FileKey::read(path, passphrase).map(Self::File)
    }

    /// The same, but a person is asked for the passphrase only by [`Signer::unlock`], or at the first
    /// signature.
    pub fn deferred(path: &Path, passphrase: &Arc<PassphraseSource>) -> Result<Self, SignerError> {
        match Self::from_file(path, &passphrase.without_prompt()) {
            Err(SignerError::NoPassphrase { .. }) if passphrase.can_ask() => {
                let key = DeferredKey::new(path, passphrase.clone())?;
                Ok(Self::Deferred(Box::new(key)))
            }
            result => result,
        }
    }

    /// Returns whether the next signature would ask for a passphrase.
    pub fn is_locked(&self) -> bool {
        matches!(self, Self::Deferred(key) if key.opened().is_none())
    }

    /// Asks for the passphrase if the key is locked.
    pub fn unlock(&self) -> Result<(), SignerError> {
        if let Self::Deferred(key) = self {
            key.open()?;
        }
        Ok(())
    }

    /// Returns whether a passphrase has opened this key.
    pub fn was_unlocked(&self) -> bool {
        match self {
            Self::File(key) => key.has_passphrase(),
            Self::Deferred(key) => key.opened().is_some(),
            Self::Agent(_) => false,
        }
    }

    /// Returns a signer with the key `public` in the ssh-agent that listens on `socket`.
    ///
    /// # Errors
    /// If the agent does not answer, or does not hold the key.
    pub fn from_agent(socket: &Path, public: [u8; 32]) -> Result<Self, SignerError> {
        AgentKey::at(socket, public).map(Self::Agent)
    }

    /// Returns the public key of this signer.
    pub fn public(&self) -> [u8; 32] {
        match self {
            Self::File(key) => key.public(),
            Self::Deferred(key) => key.public(),
            Self::Agent(key) => key.public(),
        }
    }

    /// Signs an entry. Returns the raw ed25519 signature of its SSHSIG (namespace `git`, SHA-512).
    ///
    /// # Errors
    /// If the agent refuses or fails, or the signature does not verify.
    pub fn sign_entry(&self, signed_bytes: &[u8]) -> Result<[u8; 64], SignerError> {
        let data = SshSig::signed_data(NAMESPACE, HashAlg::Sha512, signed_bytes)
            .map_err(SignerError::Encoding)?;
        self.sign_and_check(&data)
    }

    /// Signs an agreement. Returns the raw ed25519 signature of its DSSE pre-authentication
    /// encoding `pae`.
    ///
    /// # Errors
    /// If `pae` is not such an encoding, the agent refuses or fails, or the signature does not
    /// verify.
    pub fn sign_agreement(&self, pae: &[u8]) -> Result<[u8; 64], SignerError> {
        self.sign_payload(IN_TOTO, pae)
    }

    /// Signs a checkpoint: what a clone had seen of a ledger. It binds the member to nothing, so
    /// the sign state does not record it. Returns the raw ed25519 signature of its DSSE
    /// pre-authentication encoding `pae`.
    ///
    /// # Errors
    /// As [`Signer::sign_agreement`].
    pub fn sign_checkpoint(&self, pae: &[u8]) -> Result<[u8; 64], SignerError> {
        self.sign_payload(CHECKPOINT, pae)
    }

    /// Signs the settings of a panel. Like a checkpoint, they are no part of a ledger.
    pub fn sign_settings(&self, pae: &[u8]) -> Result<[u8; 64], SignerError> {
        self.sign_payload(SETTINGS, pae)
    }

    /// Signs the claim with which a machine takes over a panel. It is no part of a ledger either.
    pub fn sign_move(&self, pae: &[u8]) -> Result<[u8; 64], SignerError> {
        self.sign_payload(MOVE, pae)
    }

    /// Tries a signature as long as that of a vote. Some smart cards sign only shorter messages.
    pub fn try_long_signature(&self) -> Result<(), SignerError> {
        let payload = format!("{TRIAL_BYTES} {}", "0".repeat(TRIAL_BYTES));
        self.sign_and_check(&[TRIAL, payload.as_bytes()].concat())?;
        Ok(())
    }

    /// Signs a DSSE pre-authentication encoding, which must begin with `start`.
    fn sign_payload(&self, start: &[u8], pae: &[u8]) -> Result<[u8; 64], SignerError> {
        if !pae.starts_with(start) {
            return Err(SignerError::NotPae);
        }
        self.sign_and_check(pae)
    }

    /// Signs, and verifies the signature with the rule that every verifier applies.
    ///
    /// A broken agent or a memory fault must not put a signature into the ledger that others
    /// refuse.
    fn sign_and_check(&self, data: &[u8]) -> Result<[u8; 64], SignerError> {
        let signature = match self {
            Self::File(key) => key.sign(data),
            Self::Deferred(key) => key.open()?.sign(data),
            Self::Agent(key) => key.sign(data)?,
        };
        let verified = VerifyingKey::from_bytes(&self.public())
            .and_then(|key| key.verify_strict(data, &Signature::from_bytes(&signature)));
        verified.map_err(|_| SignerError::BadSignature {
            key: fingerprint(self.public()),
        })?;
        Ok(signature)
    }
}

impl fmt::Debug for Signer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = match self {
            Self::File(_) | Self::Deferred(_) => "File",
            Self::Agent(_) => "Agent",
        };
        write!(f, "Signer::{kind}({})", fingerprint(self.public()))
    }
}

/// Converts a public key to the type of the `ssh-key` crate.
fn ssh_public(public: [u8; 32]) -> PublicKey {
    PublicKey::from(Ed25519PublicKey(public))
}

/// Returns the fingerprint of a key, as `ssh-add -l` and `ssh-keygen -l` print it.
fn fingerprint(public: [u8; 32]) -> Fingerprint {
    ssh_public(public).fingerprint(HashAlg::Sha256)
}

#[cfg(test)]
mod tests {
    use sha2::{Digest as _, Sha512};

    use super::*;

    fn signer() -> Signer {
        Signer::File(FileKey::from_seed([7; 32]))
    }

    fn string(bytes: &[u8]) -> Vec<u8> {
        [&u32::try_from(bytes.len()).unwrap().to_be_bytes(), bytes].concat()
    }

    #[test]
    fn an_entry_signature_covers_exactly_the_sshsig_blob() {
        let message = b"tree 4b825dc\n\nmessage\n";
        let blob = [
            b"SSHSIG".to_vec(),
            string(b"git"),
            string(b""),
            string(b"sha512"),
            string(&Sha512::digest(message)),
        ]
        .concat();
        let signature = Signature::from_bytes(&signer().sign_entry(message).unwrap());
        let key = VerifyingKey::from_bytes(&signer().public()).unwrap();
        key.verify_strict(&blob, &signature).unwrap();
    }

    #[test]
    fn an_agreement_signature_covers_exactly_the_pae_and_other_bytes_are_refused() {
        let pae = b"DSSEv1 28 application/vnd.in-toto+json 2 {}";
        let signature = Signature::from_bytes(&signer().sign_agreement(pae).unwrap());
        let key = VerifyingKey::from_bytes(&signer().public()).unwrap();
        key.verify_strict(pae, &signature).unwrap();
        for other in [
            &b""[..],
            b"DSSEv1",
            b"DSSEv1 1 a 1 b",
            b"DSSEv2 28 application/vnd.in-toto+json 2 {}",
            b"SSHSIG",
            b" DSSEv1 ",
        ] {
            assert!(matches!(
                signer().sign_agreement(other),
                Err(SignerError::NotPae)
            ));
        }
    }

    #[test]
    fn no_signature_passes_for_one_of_another_kind() {
        let key = VerifyingKey::from_bytes(&signer().public()).unwrap();
        let agreement = [IN_TOTO, b"2 {}"].concat();
        let checkpoint = [CHECKPOINT, b"2 {}"].concat();
        let settings = [SETTINGS, b"2 {}"].concat();
        // An entry can have any text, but its signature covers a hash of that text.
        let entries = [&agreement[..], &checkpoint].map(|text| {
            let data = SshSig::signed_data(NAMESPACE, HashAlg::Sha512, text).unwrap();
            (data, signer().sign_entry(text).unwrap())
        });
        let signed = [
            (agreement.clone(), signer().sign_agreement(&agreement)),
            (checkpoint.clone(), signer().sign_checkpoint(&checkpoint)),
            (settings.clone(), signer().sign_settings(&settings)),
        ];
        let signed = signed.map(|(data, signature)| (data, signature.unwrap()));
        let signed: Vec<_> = signed.into_iter().chain(entries).collect();
        for (place, (data, _)) in signed.iter().enumerate() {
            for (other, (_, signature)) in signed.iter().enumerate() {
                let verified = key.verify_strict(data, &Signature::from_bytes(signature));
                assert_eq!(verified.is_ok(), place == other, "{place} {other}");
            }
            let refused = |result| matches!(result, Err(SignerError::NotPae));
            assert_eq!(refused(signer().sign_agreement(data)), place != 0);
            assert_eq!(refused(signer().sign_checkpoint(data)), place != 1);
            assert_eq!(refused(signer().sign_settings(data)), place != 2);
        }
    }

    #[test]
    fn debug_output_shows_the_fingerprint_and_not_the_key() {
        let shown = format!("{:?}", signer());
        assert!(shown.starts_with("Signer::File(SHA256:"), "{shown}");
        assert!(!shown.contains("7, 7"), "{shown}");
    }
}
