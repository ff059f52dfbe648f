//! Reads OpenSSH key files: private keys to sign with, and public keys. Does not know where a
//! passphrase comes from.

use std::fmt;
use std::fs::{File, Metadata};
use std::io::Read as _;
use std::path::{Path, PathBuf};

use ed25519_dalek::{Signer as _, SigningKey};
use ssh_key::private::Ed25519Keypair;
use ssh_key::public::KeyData;
use ssh_key::{PrivateKey, PublicKey};
use zeroize::Zeroizing;

use super::error::{ForeignContent, plain_name};
use super::passphrase::Passphrase;
use super::{PassphraseSource, SignerError, private_fs};
use crate::reader::to_text;

/// The largest key file that is read, in bytes. Real key files are far smaller.
const MAX_BYTES: u64 = 64 * 1024;

/// A private key in memory. Its memory is wiped when it is dropped.
pub struct FileKey {
    key: SigningKey,
    has_passphrase: bool,
}

impl FileKey {
    /// Reads the private key in the file `path`.
    pub(super) fn read(path: &Path, passphrase: &PassphraseSource) -> Result<Self, SignerError> {
        if path.extension().is_some_and(|extension| extension == "pub") {
            return Err(public_key_error(path));
        }
        let (bytes, metadata) = read_limited(path)?;
        let bytes = normalized(&bytes);
        match Content::of(&bytes) {
            Content::Private => {}
            Content::Public | Content::Certificate => return Err(public_key_error(path)),
            Content::Foreign(content) => return Err(foreign(path, content)),
        }
        if let Some(mode) = private_fs::exposed_key(&metadata) {
            return Err(SignerError::Exposed {
                path: path.to_owned(),
                mode,
            });
        }
        let key = parse_private(path, &bytes)?;
        // First, so that nobody types a passphrase for a key that cannot be used anyway.
        ed25519(path, key.public_key().key_data())?;
        let has_passphrase = key.is_encrypted();
        let plain = if has_passphrase {
            passphrase.unlock(path, |given| decrypted(path, &key, given))?
        } else {
            key
        };
        Ok(Self {
            key: signing_key(path, &plain)?,
            has_passphrase,
        })
    }

    /// Returns whether the file is encrypted.
    pub(super) fn has_passphrase(&self) -> bool {
        self.has_passphrase
    }

    /// Returns the key in the form of the crate `ssh-key`, without a comment.
    pub(super) fn to_ssh(&self) -> PrivateKey {
        PrivateKey::from(Ed25519Keypair::from_seed(self.key.as_bytes()))
    }

    /// Returns the public half.
    pub(super) fn public(&self) -> [u8; 32] {
        self.key.verifying_key().to_bytes()
    }

    /// Returns the signature of `data`.
    pub(super) fn sign(&self, data: &[u8]) -> [u8; 64] {
        self.key.sign(data).to_bytes()
    }

    #[cfg(test)]
    pub(super) fn from_seed(seed: [u8; 32]) -> Self {
        Self {
            key: SigningKey::from_bytes(&seed),
            has_passphrase: false,
        }
    }
}

impl fmt::Debug for FileKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "FileKey({})", super::fingerprint(self.public()))
    }
}

/// Reads the ed25519 public key in an OpenSSH key file.
///
/// The file may hold the public key or the private key. The public half of an encrypted private
/// key is readable without the passphrase.
///
/// # Errors
/// If the file is missing, is not an OpenSSH key file, or its key is not ed25519.
pub fn read_public(path: &Path) -> Result<[u8; 32], SignerError> {
    let (raw, _) = read_limited(path)?;
    let bytes = normalized(&raw);
    match Content::of(&bytes) {
        Content::Private => {
            let key = parse_private(path, &bytes)?;
            ed25519(path, key.public_key().key_data())
        }
        Content::Public => {
            // OpenSSH takes any bytes for the comment, and any blanks between the words.
            let line = String::from_utf8_lossy(&bytes);
            let words: Vec<_> = line.split_ascii_whitespace().take(2).collect();
            let key = PublicKey::from_openssh(&words.join(" "))
                .map_err(|source| damaged(path, source))?;
            ed25519(path, key.key_data())
        }
        Content::Certificate => Err(SignerError::Certificate {
            path: path.to_owned(),
        }),
        Content::Foreign(content) => Err(foreign(path, content)),
    }
}

fn damaged(path: &Path, source: ssh_key::Error) -> SignerError {
    SignerError::Damaged {
        path: path.to_owned(),
        source,
    }
}

fn foreign(path: &Path, content: ForeignContent) -> SignerError {
    SignerError::NotOpenSsh {
        path: path.to_owned(),
        content,
    }
}

/// The kind of a file, judged by its first bytes.
enum Content {
    Private,
    Public,
    Certificate,
    Foreign(ForeignContent),
}

impl Content {
    fn of(bytes: &[u8]) -> Self {
        let text = bytes.trim_ascii();
        if text.starts_with(b"-----BEGIN OPENSSH PRIVATE KEY-----") {
            return Self::Private;
        }
        let starts_with_algorithm =
            text.starts_with(b"ssh-") || text.starts_with(b"ecdsa-") || text.starts_with(b"sk-");
        // A file with several lines is a list of keys, such as authorized_keys. It names no single
        // key.
        if starts_with_algorithm && !text.contains(&b'\n') {
            let algorithm = text
                .split(u8::is_ascii_whitespace)
                .next()
                .unwrap_or_default();
            let is_certificate = algorithm.ends_with(b"-cert-v01@openssh.com");
            return if is_certificate {
                Self::Certificate
            } else {
                Self::Public
            };
        }
        Self::Foreign(if text.is_empty() {
            ForeignContent::Nothing
        } else if text.starts_with(b"---- BEGIN SSH2 PUBLIC KEY") {
            ForeignContent::Ssh2Public
        } else if text.starts_with(b"-----BEGIN ") || text.starts_with(b"PuTTY-User-Key-File") {
            ForeignContent::OtherFormat
        } else if contains(text, b"ssh-ed25519 ") {
            ForeignContent::List
        } else {
            ForeignContent::NoKey
        })
    }
}

fn contains(text: &[u8], wanted: &[u8]) -> bool {
    text.windows(wanted.len()).any(|part| part == wanted)
}

/// Reads a file that is not larger than [`MAX_BYTES`].
fn read_limited(path: &Path) -> Result<(Zeroizing<Vec<u8>>, Metadata), SignerError> {
    let failed = || SignerError::file("read the key file", path);
    // Checked before the file is opened: opening a named pipe would wait for its writer.
    if !path.metadata().map_err(failed())?.is_file() {
        return Err(SignerError::NotAFile(path.to_owned()));
    }
    let file = File::open(path).map_err(failed())?;
    let metadata = file.metadata().map_err(failed())?;
    // The buffer has its full capacity from the start: growing it would leave a copy of the key
    // behind in memory.
    let mut bytes = Zeroizing::new(Vec::with_capacity(MAX_BYTES as usize + 1));
    file.take(MAX_BYTES + 1)
        .read_to_end(&mut bytes)
        .map_err(failed())?;
    if bytes.len() as u64 > MAX_BYTES {
        return Err(SignerError::TooLarge {
            path: path.to_owned(),
            limit: MAX_BYTES,
        });
    }
    Ok((bytes, metadata))
}

/// Returns a key in the form that OpenSSH writes, whichever editor or shell has saved it since.
/// Returns other bytes as they are.
fn normalized(bytes: &Zeroizing<Vec<u8>>) -> Zeroizing<Vec<u8>> {
    let Ok(text) = to_text("", bytes) else {
        return bytes.clone();
    };
    // The text keeps its place in memory, and is wiped there.
    let mut key = Zeroizing::new(text.into_bytes());
    let end = key.trim_ascii_end().len();
    key.truncate(end);
    let blank = key.len() - key.trim_ascii_start().len();
    key.drain(..blank);
    key
}

fn parse_private(path: &Path, bytes: &[u8]) -> Result<PrivateKey, SignerError> {
    PrivateKey::from_openssh(bytes).map_err(|error| damaged(path, error))
}

fn decrypted(
    path: &Path,
    key: &PrivateKey,
    passphrase: Passphrase,
) -> Result<PrivateKey, SignerError> {
    key.decrypt(&*passphrase.secret)
        .map_err(|error| match error {
            ssh_key::Error::Crypto => SignerError::WrongPassphrase {
                path: path.to_owned(),
                origin: passphrase.origin,
            },
            source => damaged(path, source),
        })
}

fn signing_key(path: &Path, key: &PrivateKey) -> Result<SigningKey, SignerError> {
    let Some(pair) = key.key_data().ed25519() else {
        return Err(damaged(path, ssh_key::Error::PublicKey));
    };
    let signing = SigningKey::from(&pair.private);
    // To sign with a public half that does not belong to the private half leaks the private half.
    if signing.verifying_key().to_bytes() != pair.public.0 {
        return Err(damaged(path, ssh_key::Error::PublicKey));
    }
    Ok(signing)
}

/// Returns the bytes of an ed25519 key. The error for another key names its type.
fn ed25519(path: &Path, key: &KeyData) -> Result<[u8; 32], SignerError> {
    match key {
        KeyData::Ed25519(key) => Ok(key.0),
        other => Err(SignerError::NotEd25519 {
            path: path.to_owned(),
            algorithm: other.algorithm().to_string(),
        }),
    }
}

/// Returns the error for a public key file. The private key has the same name without `.pub`.
fn public_key_error(path: &Path) -> SignerError {
    let is_pub = path.extension().is_some_and(|extension| extension == "pub");
    let beside = plain_name(path);
    let private: Option<PathBuf> = (is_pub && beside.exists()).then_some(beside);
    SignerError::PublicKey {
        path: path.to_owned(),
        private,
    }
}
