//! The owner's key: creating it, and checking that she is the one who asks.

use std::path::{Path, PathBuf};

use git_quorum_core::charter::{Charter, MemberName, PublicKey};
use git_quorum_repository::quote;
use git_quorum_repository::repo::remove_all;
use git_quorum_repository::signer::{Signer, SignerError, keygen};
use git_quorum_team::file::directory_of;
use git_quorum_team::session::identity::{OWNER_KEY_SETTING, owner_signer};
use git_quorum_team::{Code, Error, Result, WriteOptions, parse_name, public_key};

use super::names::OWNER;
use super::owners::owners_of;
use super::request::Site;
use crate::service::state::PanelHome;

/// The owner, who has unlocked her key.
pub(super) struct Owner {
    name: MemberName,
    pub file: PathBuf,
    pub signer: Signer,
}

impl Owner {
    /// Takes the key of `--owner-key`, or creates one with a passphrase. Returns its public key too.
    pub(crate) fn create(site: &Site<'_>, panel: &PanelHome) -> Result<(Self, PublicKey)> {
        let own = panel.owner_key();
        // The person of an interrupted run may have been somebody else.
        remove_all(directory_of(&own)).map_err(|error| Error::file(directory_of(&own), error))?;
        if let Some(person) = site.person {
            let name = own.file_name().unwrap_or_default().to_string_lossy();
            keygen(directory_of(&own), &name, Some(&person.new_passphrase()?))?;
        }
        let file = site.owner_key.map_or(own, PathBuf::from);
        let signer = open(site, &file)?;
        let key = public_key(&file)?;
        let name = parse_name(OWNER)?;
        Ok((Self { name, file, signer }, key))
    }

    /// Unlocks the key that a charter lists for one of its owners.
    pub(crate) fn unlock(site: &Site<'_>, panel: &PanelHome, charter: &Charter) -> Result<Self> {
        let file = file_of(site, panel)?;
        let signer = open(site, &file)?;
        let Some(owner) = owners_of(charter).find(|it| *it.key.bytes() == signer.public()) else {
            let message = format!("{} is not the owner's key.", quote::path(&file));
            let next = "only the owner can do this, on her terminal and without --owner-key";
            return Err(Error::new(Code::WrongKey, message).hint(next));
        };
        let name = owner.name.clone();
        Ok(Self { name, file, signer })
    }

    pub(crate) fn options(&self) -> WriteOptions {
        WriteOptions {
            member: Some(self.name.to_string()),
            key: Some(self.file.clone()),
            ..WriteOptions::default()
        }
    }
}

/// Opens her key. A script that names it may also provide its passphrase, but no hint suggests that.
fn open(site: &Site<'_>, file: &Path) -> Result<Signer> {
    match Signer::from_file(file, &site.context.passphrase) {
        Err(SignerError::NoPassphrase { .. }) => owner_signer(file, site.context),
        result => Ok(result?),
    }
}

/// Returns where the owner's key is, or should be.
pub(super) fn file_of(site: &Site<'_>, panel: &PanelHome) -> Result<PathBuf> {
    if panel.owner_key().exists() && site.owner_key.is_none() {
        return Ok(panel.owner_key());
    }
    let configured = site.repo.config_path(OWNER_KEY_SETTING)?;
    let given = site.owner_key.map(PathBuf::from);
    Ok(given.or(configured).unwrap_or(panel.owner_key()))
}

/// Returns the owner whose key [`file_of`] finds. If that key is lost, returns the first owner.
pub(super) fn name_in(site: &Site<'_>, panel: &PanelHome, charter: &Charter) -> Result<MemberName> {
    let key = public_key(&file_of(site, panel)?).ok();
    match owners_of(charter).find(|it| Some(it.key) == key) {
        Some(owner) => Ok(owner.name.clone()),
        None => parse_name(OWNER),
    }
}

/// Fails without the owner's key or her word. Her word is enough, because her key may be lost.
/// `what` completes "Only the owner may", and `plan` says what will happen.
pub(super) fn require_key_or_word(
    site: &Site<'_>,
    (panel, charter): (&PanelHome, &Charter),
    what: &str,
    plan: &[String],
) -> Result<()> {
    site.require_owner(what)?;
    let Some(person) = site.person else {
        return Owner::unlock(site, panel, charter).map(drop);
    };
    let name = quote::line(&site.name());
    if person.ask(
        plan,
        &format!("To go on, type the repository's name, {name}: "),
    )? == name
    {
        return Ok(());
    }
    let next = format!("run the command again, and type {name}");
    Err(Error::new(Code::NotConfirmed, "Nothing was changed.").hint(next))
}
