//! The signed copy of a panel's settings (`ledger-spec/steps.md`, "Signed settings").
//!
//! The service reads only this copy. So an edit of the settings file has no effect until `start`
//! has shown it to the owner.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use git_quorum_audit::dsse::{Envelope, EnvelopeSignature};
use git_quorum_core::charter::{Charter, PublicKey};
use git_quorum_core::consensus::dsse_encoding;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::quote;
use git_quorum_repository::signer::Signer;
use git_quorum_team::file::{digest_and_size, directory_of, json_line};
use git_quorum_team::hints;
use git_quorum_team::session::Session;
use git_quorum_team::session::service::FORGE_MEMBER;
use git_quorum_team::{Code, Error, Result};
use serde::{Deserialize, Serialize};

use super::{StateFile, portable};

const PAYLOAD_TYPE: &str = "application/vnd.git-quorum.settings+json";

/// What a signature covers.
#[derive(Serialize, Deserialize)]
struct Payload {
    ledger: EntryId,
    text: String,
    /// The digests of the copied scripts and files that the text names.
    files: BTreeMap<PathBuf, Digest>,
    /// What the owner has signed, if a moved panel has adapted that to its machine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    original: Option<Envelope>,
}

/// Who may sign the settings of a panel.
#[derive(Clone, Copy)]
pub(super) struct Signers {
    /// If not, any member may.
    pub needs_owner: bool,
    /// On one of several machines, the key of whoever runs it.
    pub operator: Option<PublicKey>,
}

/// A signed copy whose signature is not checked yet.
#[derive(Deserialize)]
#[serde(try_from = "Envelope")]
pub(crate) struct SignedSettings {
    envelope: Envelope,
    payload: Payload,
}

impl TryFrom<Envelope> for SignedSettings {
    type Error = serde_json::Error;

    fn try_from(envelope: Envelope) -> serde_json::Result<Self> {
        // A payload that is not text fails as an empty one.
        let payload = serde_json::from_str(&envelope.text().unwrap_or_default())?;
        Ok(Self { envelope, payload })
    }
}

impl Payload {
    fn new(ledger: EntryId, text: &str, paths: Vec<PathBuf>) -> Result<Self> {
        let mut files = BTreeMap::new();
        for path in paths {
            let (digest, _) = digest_and_size(&path)?;
            files.insert(path, digest);
        }
        Ok(Self {
            ledger,
            text: text.to_owned(),
            files,
            original: None,
        })
    }

    fn sign(&self, file: &Path, signer: &Signer) -> Result<()> {
        let body = json_line(self)?;
        let signature = signer.sign_settings(&dsse_encoding(PAYLOAD_TYPE, &body))?;
        let signatures = vec![EnvelopeSignature::new(&signer.public(), &signature)];
        let envelope = Envelope::new(PAYLOAD_TYPE, &body, signatures);
        StateFile::SIGNED_SETTINGS.write(directory_of(file), &envelope)
    }

    /// Returns whether two payloads differ only in what depends on the machine.
    fn is_adapted_from(&self, original: &Self) -> bool {
        let own = portable::form(&self.text, &self.files);
        own.is_some()
            && own == portable::form(&original.text, &original.files)
            && self.ledger == original.ledger
    }
}

impl SignedSettings {
    /// Signs `text` as the content of the settings file `file`, with the present content of `files`.
    pub(crate) fn write(
        file: &Path,
        (ledger, text): (EntryId, &str),
        files: Vec<PathBuf>,
        signer: &Signer,
    ) -> Result<()> {
        Payload::new(ledger, text, files)?.sign(file, signer)
    }

    /// Signs `text` as these settings on another machine. `signer` is the member `forge`.
    pub(crate) fn write_adapted(
        &self,
        file: &Path,
        text: &str,
        files: Vec<PathBuf>,
        signer: &Signer,
    ) -> Result<()> {
        let mut payload = Payload::new(self.payload.ledger, text, files)?;
        let original = self.payload.original.as_ref().unwrap_or(&self.envelope);
        payload.original = Some(original.clone());
        payload.sign(file, signer)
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
        &self.payload.text
    }

    /// Returns the paths of the copies that the text names.
    pub(crate) fn files(&self) -> impl Iterator<Item = &PathBuf> {
        self.payload.files.keys()
    }

    /// Fails unless one of the signers has signed the copy for this ledger, and its files are
    /// unchanged.
    pub(super) fn check(&self, session: &Session, signers: Signers) -> Result<()> {
        let (_, charter) = session.charter()?;
        let is_signed = match self.payload.original.clone().map(Self::try_from) {
            None => self.is_by_any(charter, signers),
            Some(Ok(original)) => {
                let mut members = charter.members().iter();
                members.any(|it| it.name.as_str() == FORGE_MEMBER && self.is_by(&it.key))
                    && original.is_by_any(charter, signers)
                    && self.payload.is_adapted_from(&original.payload)
            }
            Some(Err(_)) => false,
        };
        if !is_signed || self.payload.ledger != session.ledger() {
            return Err(unsigned("The owner has not signed the panel's settings"));
        }
        for (file, digest) in &self.payload.files {
            if !digest_and_size(file).is_ok_and(|(found, _)| found == *digest) {
                let file = quote::path(file);
                return Err(unsigned(&format!("{file} is not what the owner signed")));
            }
        }
        Ok(())
    }

    fn is_by_any(&self, charter: &Charter, signers: Signers) -> bool {
        let may_sign = |name| !signers.needs_owner || charter.may_override(name);
        let members = charter.members().iter().filter(|it| may_sign(&it.name));
        members
            .map(|it| it.key)
            .chain(signers.operator)
            .any(|key| self.is_by(&key))
    }

    fn is_by(&self, key: &PublicKey) -> bool {
        let data = dsse_encoding(PAYLOAD_TYPE, &self.envelope.text().unwrap_or_default());
        let mut signatures = self.envelope.signatures.iter();
        signatures.any(|signature| signature.is_by(key, &data))
    }
}

pub(crate) fn unsigned(why: &str) -> Error {
    Error::new(
        Code::BadConfig,
        format!("{why}, so the panel does not run."),
    )
    .hint(hints::owner_starts())
}
