//! Making a key pair for a member.

use std::path::{Path, PathBuf};

use git_quorum_core::charter::MemberName;
use git_quorum_repository::signer::{self, Secret, SignerError};
use schemars::JsonSchema;
use serde::Serialize;

use crate::client::answer::Answer;
use crate::client::error::{Error, Result};
use crate::client::{Code, NextStep};

/// A new key pair.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct NewKey {
    /// The file with the private key.
    pub private: PathBuf,
    /// The file with the public key.
    pub public: PathBuf,
    /// The public key as a line of text, with the member's name as its comment.
    pub key: String,
}

/// Makes an ed25519 key pair without a passphrase, in the files `name` and `name.pub` of a
/// directory. Overwrites nothing.
pub fn keygen(directory: &Path, name: &MemberName) -> Result<Answer<NewKey>> {
    keygen_with(directory, name, None)
}

/// Chooses the passphrase of an approver's new key.
#[doc(hidden)]
pub trait ChoosePassphrase {
    /// Returns `None` for a key without one.
    fn choose(&self, member: &MemberName, key: &Path) -> Result<Option<Secret>>;
}

/// The same as [`keygen`], with the passphrase that `chooser` gives.
pub(crate) fn keygen_with(
    directory: &Path,
    name: &MemberName,
    chooser: Option<&dyn ChoosePassphrase>,
) -> Result<Answer<NewKey>> {
    let secret = match chooser {
        Some(chooser) => chooser.choose(name, &directory.join(name.as_str()))?,
        None => None,
    };
    let passphrase = secret
        .as_ref()
        .map(|it| std::str::from_utf8(it))
        .transpose();
    let passphrase =
        passphrase.map_err(|_| Error::new(Code::BadInput, "The passphrase is not UTF-8."))?;
    let pair =
        signer::keygen(directory, name.as_str(), passphrase).map_err(|error| match error {
            SignerError::Exists(_) => {
                Error::new(Code::KeyExists, error.to_string()).next(NextStep::UseExistingKey)
            }
            error => error.into(),
        })?;
    Ok(Answer::yes(NewKey {
        private: pair.private,
        public: pair.public,
        key: pair.openssh_public,
    }))
}
