//! The signed copy of a panel's settings (`ledger-spec/steps.md`, "Signed settings").
//!
//! The service reads only this copy. So an edit of the settings file has no effect until `start`
//! has shown it to the owner.

use std::path::{Path, PathBuf};

use git_quorum_core::charter::{Charter, PublicKey};
use git_quorum_core::id::EntryId;
use git_quorum_repository::quote;
use git_quorum_repository::signer::Signer;
use git_quorum_team::file::directory_of;
use git_quorum_team::hints;
use git_quorum_team::session::Session;
use git_quorum_team::session::service::FORGE_MEMBER;
use git_quorum_team::session::settings_record::{Content, Serial, SignedCopy};
use git_quorum_team::{Code, Error, Result};
use serde::Deserialize;

use super::{StateFile, portable};

/// Who may sign the settings of a panel.
#[derive(Clone, Copy)]
pub(super) struct Signers {
    /// If not, any member may.
    pub needs_owner: bool,
    /// On one of several machines, the key of whoever runs it.
    pub operator: Option<PublicKey>,
}

impl Signers {
    fn have_signed(self, copy: &SignedCopy, charter: &Charter) -> bool {
        let members = charter.members().iter();
        members
            .filter(|member| !self.needs_owner || charter.may_override(&member.name))
            .map(|member| member.key)
            .chain(self.operator)
            .any(|key| copy.is_by(&key))
    }
}

/// A signed copy whose signature is not checked yet.
#[derive(Deserialize)]
pub(crate) struct SignedSettings(SignedCopy);

fn sign(content: Content, file: &Path, signer: &Signer) -> Result<()> {
    content.sign(&Serial::beside(file), signer, |envelope| {
        StateFile::SIGNED_SETTINGS.write(directory_of(file), &envelope)
    })
}

/// Returns whether two copies differ only in what depends on the machine.
fn is_adapted_from(own: &Content, original: &Content) -> bool {
    let form = portable::form(&own.text, &own.files);
    form.is_some()
        && form == portable::form(&original.text, &original.files)
        && own.ledger == original.ledger
}

impl SignedSettings {
    /// Signs `text` as the content of the settings file `file`, with the present content of `files`.
    pub(crate) fn write(
        file: &Path,
        (ledger, text): (EntryId, &str),
        files: Vec<PathBuf>,
        signer: &Signer,
    ) -> Result<()> {
        sign(Content::new(ledger, text, files)?, file, signer)
    }

    /// Signs `text` as these settings on another machine. `signer` is the member `forge`.
    pub(crate) fn write_adapted(
        &self,
        file: &Path,
        text: &str,
        files: Vec<PathBuf>,
        signer: &Signer,
    ) -> Result<()> {
        let SignedCopy { envelope, content } = &self.0;
        let mut adapted = Content::new(content.ledger, text, files)?;
        adapted.original = Some(content.original.as_ref().unwrap_or(envelope).clone());
        sign(adapted, file, signer)
    }

    /// Reads the copy of a settings file, and fails if it is missing.
    pub(crate) fn require(file: &Path) -> Result<Self> {
        let signed = Self::read(file)?;
        signed.ok_or_else(|| unsigned("The signed copy of the panel's settings is missing"))
    }

    /// Reads the copy of a settings file. Returns `None` if it is missing.
    pub(crate) fn read(file: &Path) -> Result<Option<Self>> {
        StateFile::SIGNED_SETTINGS.read(directory_of(file))
    }

    /// Returns whether a settings file has a signed copy, whole or not.
    pub(crate) fn exists(file: &Path) -> bool {
        file.with_extension("signed").exists()
    }

    pub(crate) fn text(&self) -> &str {
        &self.0.content.text
    }

    /// Returns the paths of the copies that the text names.
    pub(crate) fn files(&self) -> impl Iterator<Item = &PathBuf> {
        self.0.content.files.keys()
    }

    /// Fails unless one of the signers has signed the copy for this ledger, it is the last one of the
    /// settings `file`, and its files are unchanged.
    pub(super) fn check(&self, file: &Path, session: &Session, signers: Signers) -> Result<()> {
        let copy = &self.0;
        let (_, charter) = session.charter()?;
        let is_signed = match copy.content.original.clone().map(SignedCopy::try_from) {
            None => signers.have_signed(copy, charter),
            Some(Ok(original)) => {
                let mut members = charter.members().iter();
                members
                    .any(|member| member.name.as_str() == FORGE_MEMBER && copy.is_by(&member.key))
                    && signers.have_signed(&original, charter)
                    && is_adapted_from(&copy.content, &original.content)
            }
            Some(Err(_)) => false,
        };
        if !is_signed || !copy.is_current(session.ledger(), &Serial::beside(file)) {
            return Err(unsigned("The owner has not signed the panel's settings"));
        }
        match copy.content.changed_file().map(quote::path) {
            Some(changed) => Err(unsigned(&format!("{changed} is not what the owner signed"))),
            None => Ok(()),
        }
    }
}

pub(crate) fn unsigned(why: &str) -> Error {
    Error::new(
        Code::BadConfig,
        format!("{why}, so the panel does not run."),
    )
    .hint(hints::owner_starts())
}
