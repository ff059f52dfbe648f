//! The key that a member makes for herself, before any charter lists it.

use std::path::{Path, PathBuf};

use git_quorum_core::charter::PublicKey;
use git_quorum_core::id::LedgerNonce;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::signer::{PassphraseSource, Signer, SignerError};

use crate::error::{Result, path_setting};
use crate::{Context, public_key};

/// The setting that names the key with which a working tree has asked to join.
const SETTING: &str = "quorum.requestedKey";

/// Where such keys are, in the directory of the sign state. Confined checks cannot read there.
const DIRECTORY: &str = "members";

/// The same for the keys that `team new` makes for members with directories of their own.
const TEAMS: &str = "teams";

/// A key file of this user.
pub struct OwnKey {
    pub file: PathBuf,
    pub public: PublicKey,
}

impl OwnKey {
    pub fn read(file: PathBuf) -> Result<Self> {
        let public = public_key(&file)?;
        Ok(Self { file, public })
    }

    /// Returns the key with which a working tree has asked to join. `None` if it is lost.
    pub fn requested(repo: &Repo) -> Result<Option<Self>> {
        Self::of_setting(repo, SETTING)
    }

    fn of_setting(repo: &Repo, setting: &str) -> Result<Option<Self>> {
        // A damaged key is as good as lost, and must not keep its member from making a new one.
        Ok(repo
            .config_path(setting)?
            .and_then(|file| Self::read(file).ok()))
    }

    /// Looks for the file of a key: in the settings, and then among the keys that this user has
    /// made in other clones.
    pub fn locate(repo: &Repo, context: &Context, public: PublicKey) -> Result<Option<Self>> {
        for setting in ["quorum.key", SETTING] {
            if let Some(key) = Self::of_setting(repo, setting)?
                && key.public == public
            {
                return Ok(Some(key));
            }
        }
        Ok(Self::all(context).find(|key| key.public == public))
    }

    /// The same for a key that opens only with a passphrase.
    pub(super) fn locked(
        repo: &Repo,
        context: &Context,
        public: PublicKey,
    ) -> Result<Option<Self>> {
        Ok(match Self::locate(repo, context, public)? {
            Some(key) if !needs_agent(&key.file) && key.has_passphrase()? => Some(key),
            _ => None,
        })
    }

    pub(super) fn has_passphrase(&self) -> Result<bool> {
        match Signer::from_file(&self.file, &PassphraseSource::none()) {
            Err(SignerError::NoPassphrase { .. }) => Ok(true),
            Err(error) => Err(error.into()),
            Ok(_) => Ok(false),
        }
    }

    /// Returns the private keys that `join --request` and `team new` have made for this user.
    pub fn all(context: &Context) -> impl Iterator<Item = Self> {
        // Without that directory no key was made. A file that cannot be read is of no use for signing.
        let root = context.sign_state_root().ok().into_iter();
        root.flat_map(|root| [root.join(DIRECTORY), root.join(TEAMS)])
            .flat_map(|directory| walkdir::WalkDir::new(directory).min_depth(2))
            .filter_map(|file| Self::read(file.ok()?.into_path()).ok())
            .filter(|key| !needs_agent(&key.file))
    }
}

/// Returns whether a key file is only the public half, so that the ssh-agent must sign.
pub(crate) fn needs_agent(file: &Path) -> bool {
    file.extension().is_some_and(|end| end == "pub")
}

/// Returns a directory for a new key.
pub(crate) fn new_directory(context: &Context, nonce: LedgerNonce) -> Result<PathBuf> {
    Ok(context
        .sign_state_root()?
        .join(DIRECTORY)
        .join(nonce.to_string()))
}

/// Returns a directory for the keys of a new team.
pub(crate) fn team_directory(context: &Context, nonce: LedgerNonce) -> Result<PathBuf> {
    Ok(context
        .sign_state_root()?
        .join(TEAMS)
        .join(nonce.to_string()))
}

pub(crate) fn record_request(repo: &Repo, file: &Path) -> Result<()> {
    Ok(repo.set_config_of_worktree(&[(SETTING, &path_setting(file)?)])?)
}

/// Returns how a working tree goes on that has asked to join. `None` if it has not.
pub(crate) fn step_after_request(repo: &Repo) -> Option<Hint> {
    // A hint that cannot be read must not hide the error that it belongs to.
    repo.config(SETTING).ok()??;
    let is_pinned = matches!(repo.config("quorum.ledger"), Ok(Some(_)));
    let advice = if is_pinned {
        "to take part with your key: git quorum team watch"
    } else {
        &join_with_id().text
    };
    Some(Hint::words(advice))
}

/// What a new member does last.
pub(crate) fn join_with_id() -> Hint {
    Hint::after(
        "when a member has sent you the ledger id",
        "git quorum team watch --genesis ID",
    )
}
