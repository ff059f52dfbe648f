//! Making a key pair for a member.

use std::path::{Component, Path, PathBuf};

use git_quorum_core::charter::MemberName;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::signer::{self, PassphraseSource, Secret, Signer, SignerError};
use schemars::JsonSchema;
use serde::Serialize;

use crate::answer::Answer;
use crate::error::{Error, Result};
use crate::{Code, Context};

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

/// Returns where a key goes for which no directory is named. Confined checks cannot read there.
pub fn default_directory(context: &Context) -> Result<PathBuf> {
    Ok(context.sign_state_root()?.join("keys"))
}

/// Refuses a place for a new private key from which `git add` would take it.
pub fn check_outside_git(file: &Path) -> Result<()> {
    let file = resolved(file)?;
    let Some(start) = file.ancestors().find(|it| it.is_dir()) else {
        return Ok(());
    };
    // Git adds no file to a repository that it cannot open.
    let Ok(repo) = Repo::discover(start) else {
        return Ok(());
    };
    if !repo.would_add(&file)? {
        return Ok(());
    }
    let message = format!(
        "{} would be in the working tree {}, where `git add` could publish it. No key was made.",
        quote::path(&file),
        quote::path(repo.work_dir())
    );
    let hint = "name a directory outside of it with --dir, or one that Git ignores";
    Err(Error::new(Code::BadPath, message).hint(hint))
}

/// Returns the absolute path that a file will have, without symbolic links and without `..`.
fn resolved(file: &Path) -> Result<PathBuf> {
    let absolute = std::path::absolute(file).map_err(|error| Error::file(file, error))?;
    let mut path = PathBuf::new();
    for part in absolute.components() {
        if part == Component::ParentDir {
            path.pop();
            continue;
        }
        path.push(part);
        // A directory that does not exist yet is no link.
        path = path.canonicalize().unwrap_or(path);
    }
    Ok(path)
}

/// Makes an ed25519 key pair without a passphrase, in the files `name` and `name.pub` of a
/// directory. Overwrites nothing.
pub fn keygen(directory: &Path, name: &MemberName) -> Result<Answer<NewKey>> {
    keygen_with(directory, name, None)
}

/// Chooses the passphrase of an approver's new key.
pub trait ChoosePassphrase {
    /// Fails if [`Self::choose`] has nobody to ask.
    fn check_can_choose(&self, member: &MemberName) -> Result<()>;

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
    let passphrase = secret.as_ref().map(as_text).transpose()?;
    let pair =
        signer::keygen(directory, name.as_str(), passphrase).map_err(|error| match error {
            SignerError::Exists(_) => {
                Error::new(Code::KeyExists, error.to_string()).hint(Hint::words(
            "`--key FILE` uses the key that exists; `ssh-keygen -y -f FILE > FILE.pub` makes a public key that is missing",
        ))
            }
            error => error.into(),
        })?;
    Ok(Answer::yes(NewKey {
        private: pair.private,
        public: pair.public,
        key: pair.openssh_public,
    }))
}

/// Gives a passphrase to a key that was made before it was meant for an approver.
pub(crate) fn protect(
    file: &Path,
    name: &MemberName,
    chooser: &dyn ChoosePassphrase,
) -> Result<()> {
    // A key that does not open by itself has a passphrase, or an ssh-agent holds it.
    if Signer::from_file(file, &PassphraseSource::none()).is_ok()
        && let Some(secret) = chooser.choose(name, file)?
    {
        signer::add_passphrase(file, as_text(&secret)?)?;
    }
    Ok(())
}

fn as_text(secret: &Secret) -> Result<&str> {
    std::str::from_utf8(secret)
        .map_err(|_| Error::new(Code::BadInput, "The passphrase is not UTF-8."))
}
