//! The errors of this module: what happened, why, and what the user can do about it.
//!
//! `Display` says what happened and why. [`SignerError::remedy`] says what to do next. No error
//! holds key material.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use ssh_key::Fingerprint;

use crate::hint::Hint;
use crate::quote::shell_path;

/// The action of a [`SignerError::File`] for which another key would not help.
pub(super) const READ_PASSPHRASE_FILE: &str = "read the passphrase file";

/// Why a key cannot be read, created or used.
#[derive(Debug, thiserror::Error)]
pub enum SignerError {
    /// The operating system refused an operation on a file.
    #[error("cannot {what} {}: {source}", path.display())]
    File {
        /// The operation, as in "read the key file".
        what: &'static str,
        /// The file or directory.
        path: PathBuf,
        /// The system's error.
        source: io::Error,
    },
    /// The path names a directory or a device where a key file is expected.
    #[error("{} is not a regular file, so it cannot be a key file", .0.display())]
    NotAFile(PathBuf),
    /// The file is larger than any key file.
    #[error("{} is larger than {} KiB, so it cannot be a key file", path.display(), limit / 1024)]
    TooLarge {
        /// The file.
        path: PathBuf,
        /// The limit in bytes.
        limit: u64,
    },
    /// The file holds a public key where the private one is needed.
    #[error("{} is a public key and cannot sign", path.display())]
    PublicKey {
        /// The file.
        path: PathBuf,
        /// The file whose name says that it holds the private key. `None` if the name of the
        /// public key file does not end with `.pub`.
        private: Option<PathBuf>,
    },
    /// Other users can read or write the private key file.
    #[error(
        "other users can read or write {} (mode {mode:04o}), so the key in it is not used",
        path.display()
    )]
    Exposed {
        /// The file.
        path: PathBuf,
        /// Its permission bits.
        mode: u32,
    },
    /// The file holds a certificate, which is a statement about a key.
    #[error("{} is a certificate, but members sign with a plain key", path.display())]
    Certificate {
        /// The file.
        path: PathBuf,
    },
    /// The file is not an OpenSSH key file at all.
    #[error("{} is not an OpenSSH key file: it holds {content}", path.display())]
    NotOpenSsh {
        /// The file.
        path: PathBuf,
        /// What the file holds.
        content: ForeignContent,
    },
    /// The file is an OpenSSH key file that does not parse.
    #[error("the key in {} does not parse: {source}", path.display())]
    Damaged {
        /// The file.
        path: PathBuf,
        /// The parser's error.
        source: ssh_key::Error,
    },
    /// The file holds a key of a type other than ed25519.
    #[error(
        "{} holds a key of type {algorithm}, but members sign with ssh-ed25519 only",
        path.display()
    )]
    NotEd25519 {
        /// The file.
        path: PathBuf,
        /// The type of its key.
        algorithm: String,
    },
    /// The key is encrypted and no passphrase source has a passphrase.
    #[error(
        "the key in {} is encrypted, and there is neither a passphrase nor a terminal to ask on",
        path.display()
    )]
    NoPassphrase {
        /// The key file.
        path: PathBuf,
    },
    /// The passphrase does not decrypt the key.
    #[error("the passphrase from {origin} does not decrypt {}", path.display())]
    WrongPassphrase {
        /// The key file.
        path: PathBuf,
        /// The place that gave the passphrase.
        origin: String,
    },
    /// The passphrase for a new key is empty.
    #[error("the passphrase is empty, and an empty passphrase protects nothing")]
    EmptyPassphrase,
    /// The name for a new key file could be a path, an option or a hidden file.
    #[error("{0:?} is not a valid name for a key file")]
    BadName(String),
    /// A new key would overwrite a file.
    #[error("{} already exists, and a key file is never overwritten", .0.display())]
    Exists(PathBuf),
    /// The operating system gave no random bytes for a new ledger or key.
    #[error("the operating system gave no random bytes: {0}; nothing was written")]
    NoRandomness(String),
    /// The new key cannot be encoded or encrypted.
    #[error("cannot create a key: {0}; nothing was written")]
    Keygen(ssh_key::Error),
    /// The bytes to sign cannot be encoded.
    #[error("cannot encode the bytes to sign: {0}")]
    Encoding(ssh_key::Error),
    /// The bytes to sign are not a DSSE pre-authentication encoding.
    #[error(
        "the text does not begin as an agreement or a checkpoint must (\"DSSEv1 \" and its type), so \
         it was not signed"
    )]
    NotPae,
    /// The new signature does not verify.
    #[error("the new signature by {key} does not verify, so it is not used")]
    BadSignature {
        /// The key.
        key: Fingerprint,
    },
    /// The caller knows no agent's socket.
    #[error("there is no ssh-agent to sign with, because SSH_AUTH_SOCK is not set")]
    NoAgent,
    /// The agent cannot be reached or does not answer.
    #[error("the ssh-agent at {} does not answer: {source}", socket.display())]
    AgentUnreachable {
        /// Its socket.
        socket: PathBuf,
        /// The system's error.
        source: io::Error,
    },
    /// The agent took too long.
    #[error(
        "the ssh-agent at {} did not answer within {} s",
        socket.display(),
        waited.as_secs_f32()
    )]
    AgentSilent {
        /// Its socket.
        socket: PathBuf,
        /// How long this process waited.
        waited: Duration,
    },
    /// The agent answers, but does not hold the key.
    #[error("the ssh-agent at {} does not hold the key {key}", socket.display())]
    NotHeld {
        /// Its socket.
        socket: PathBuf,
        /// The key.
        key: Fingerprint,
    },
    /// The agent declined to sign.
    #[error(
        "the ssh-agent at {} refused to sign with {key}: the key was removed, the agent is \
         locked, or its user declined",
        socket.display()
    )]
    AgentRefused {
        /// Its socket.
        socket: PathBuf,
        /// The key.
        key: Fingerprint,
    },
    /// The agent's answer is not an ed25519 signature.
    #[error(
        "the ssh-agent at {} did not return an ssh-ed25519 signature: {problem}",
        socket.display()
    )]
    AgentAnswer {
        /// Its socket.
        socket: PathBuf,
        /// What is wrong with the answer.
        problem: String,
    },
}

/// What a file holds that is not an OpenSSH key file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ForeignContent {
    /// Nothing.
    Nothing,
    /// Keys in a list, such as `authorized_keys`, or a key with other words before it.
    List,
    /// A public key in the format of RFC 4716.
    Ssh2Public,
    /// A key in a format that OpenSSH does not use for ed25519 keys.
    OtherFormat,
    /// No key that this program recognizes.
    NoKey,
}

impl std::fmt::Display for ForeignContent {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Nothing => "nothing",
            Self::List => "a list of keys",
            Self::Ssh2Public => "a public key in the SSH2 format",
            Self::OtherFormat => "a key in another format",
            Self::NoKey => "no key",
        })
    }
}

impl ForeignContent {
    fn hint(self, path: &Path) -> Hint {
        match self {
            Self::Nothing | Self::NoKey => Hint::words("name the file that holds the key"),
            Self::List => Hint::words(
                "write the one key (ssh-ed25519 AAAA...) into a file of its own, and name that",
            ),
            Self::Ssh2Public => Hint::after(
                "convert it, and name the new file",
                format!("ssh-keygen -i -f {} > key.pub", shell_path(path)),
            ),
            // OpenSSH cannot convert ed25519 keys from other formats.
            Self::OtherFormat => Hint::after("make an OpenSSH key", "ssh-keygen -t ed25519"),
        }
    }
}

/// Returns the path of the private key to which a public key or a certificate belongs, by OpenSSH's
/// names: `key`, `key.pub`, `key-cert.pub`.
pub(super) fn plain_name(path: &Path) -> PathBuf {
    let stem = path.with_extension("");
    match stem.to_str().and_then(|text| text.strip_suffix("-cert")) {
        Some(plain) => plain.into(),
        None => stem,
    }
}

impl SignerError {
    pub fn hint(&self) -> Option<Hint> {
        let hint = match self {
            Self::File { path, .. } if path.iter().any(|part| part == "~") => Hint::words(
                "your shell has not expanded the ~ in this path, so write $HOME in its place",
            ),
            Self::File { what, .. } if *what == READ_PASSPHRASE_FILE => Hint::words(
                "let GIT_QUORUM_PASSPHRASE_FILE name a readable file with the passphrase",
            ),
            Self::File { .. } | Self::Keygen(_) | Self::Encoding(_) | Self::NotPae => return None,
            Self::NoRandomness(_) => Hint::words("try again"),
            Self::NotAFile(_) | Self::TooLarge { .. } => {
                Hint::words("name the file that holds the key")
            }
            Self::PublicKey { private, path } => match private {
                Some(path) => Hint::words(format!("name the private key: {}", shell_path(path))),
                None => Hint::after(
                    "name the private key file that belongs to it; if only an ssh-agent has that \
                     key",
                    format!("git quorum join --key {} --agent", shell_path(path)),
                ),
            },
            Self::Exposed { path, .. } => {
                Hint::after("run", format!("chmod 600 {}", shell_path(path)))
            }
            Self::Certificate { path } => {
                let mut key = plain_name(path).into_os_string();
                key.push(".pub");
                Hint::words(format!(
                    "name the public key file: {}",
                    shell_path(Path::new(&key))
                ))
            }
            Self::NotOpenSsh { path, content } => content.hint(path),
            Self::Damaged { .. } => Hint::after(
                "restore the file, or make a new key",
                "ssh-keygen -t ed25519",
            ),
            Self::NotEd25519 { .. } => Hint::after("make an ed25519 key", "ssh-keygen -t ed25519"),
            Self::NoPassphrase { path } => Hint::after(
                "set GIT_QUORUM_PASSPHRASE to the passphrase, or GIT_QUORUM_PASSPHRASE_FILE to a \
                 file that holds it, or load the key into an ssh-agent",
                format!("ssh-add {}", shell_path(path)),
            ),
            Self::WrongPassphrase { .. } => Hint::words("correct the passphrase and try again"),
            Self::EmptyPassphrase => {
                Hint::words("give a passphrase, or ask for a key without a passphrase")
            }
            Self::BadName(_) => Hint::words(
                "use up to 64 letters, digits, '-', '_' and '.', beginning with a letter or digit",
            ),
            Self::Exists(_) => Hint::words("choose another name, or use the key that is there"),
            Self::BadSignature { .. } => Hint::words(
                "try again; if it happens again, check the ssh-agent and this machine's memory",
            ),
            Self::NoAgent | Self::AgentUnreachable { .. } => Hint::after(
                "start an ssh-agent (eval \"$(ssh-agent)\") and load the key",
                "ssh-add FILE",
            ),
            Self::AgentSilent { .. } => Hint::words(
                "see whether the agent answers (ssh-add -l), and confirm what it asks; or sign with \
                 the key file: --key FILE",
            ),
            Self::NotHeld { .. } => Hint::after("load the key", "ssh-add FILE"),
            Self::AgentRefused { .. } => {
                Hint::words("load the key again (ssh-add FILE), or unlock the agent (ssh-add -X)")
            }
            Self::AgentAnswer { .. } => Hint::words("use another ssh-agent, or the key file"),
        };
        Some(hint)
    }

    /// Returns a function that wraps the system's error about the operation `what` on `path`.
    pub(super) fn file(what: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self {
        let path = path.to_owned();
        move |source| Self::File { what, path, source }
    }
}
