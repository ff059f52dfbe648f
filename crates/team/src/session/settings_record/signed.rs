//! A signed copy of settings, for a team's tester as for a panel (`ledger-spec/steps.md`, "Signed
//! settings").

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use git_quorum_audit::dsse::{Envelope, EnvelopeSignature};
use git_quorum_core::charter::PublicKey;
use git_quorum_core::consensus::dsse_encoding;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::signer::Signer;
use serde::{Deserialize, Serialize};

use crate::Result;
use crate::file::{digest_and_size, json_line, remove_if_present, replace};

const PAYLOAD_TYPE: &str = "application/vnd.git-quorum.settings+json";

/// What a signature covers.
#[derive(Clone, Serialize, Deserialize)]
pub struct Content {
    pub ledger: EntryId,
    /// Grows with each copy. Releases up to 0.11.0 wrote none.
    #[serde(default)]
    serial: u64,
    pub text: String,
    /// The digests of the copied scripts and files that the text names.
    pub files: BTreeMap<PathBuf, Digest>,
    /// What the owner has signed, if a moved panel has adapted that to its machine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub original: Option<Envelope>,
}

impl Content {
    /// Takes `text`, with the present content of the files at `paths`.
    pub fn new(ledger: EntryId, text: &str, paths: Vec<PathBuf>) -> Result<Self> {
        let mut files = BTreeMap::new();
        for path in paths {
            let (digest, _) = digest_and_size(&path)?;
            files.insert(path, digest);
        }
        Ok(Self {
            ledger,
            serial: 0,
            text: text.to_owned(),
            files,
            original: None,
        })
    }

    /// Signs the next copy, and gives it to `store`. From then on, earlier copies are refused.
    pub fn sign(
        mut self,
        serial: &Serial,
        signer: &Signer,
        store: impl FnOnce(Envelope) -> Result<()>,
    ) -> Result<()> {
        self.serial = serial.latest().saturating_add(1);
        let body = json_line(&self)?;
        let signature = signer.sign_settings(&dsse_encoding(PAYLOAD_TYPE, &body))?;
        let signatures = vec![EnvelopeSignature::new(&signer.public(), &signature)];
        // In the other order, a kill would leave only a copy that is refused.
        store(Envelope::new(PAYLOAD_TYPE, &body, signatures))?;
        replace(&serial.0, self.serial.to_string().as_bytes())
    }

    /// Returns the first file whose content differs from what was signed.
    pub fn changed_file(&self) -> Option<&PathBuf> {
        let (path, _) = self.files.iter().find(|(path, digest)| {
            !digest_and_size(path).is_ok_and(|(found, _)| found == **digest)
        })?;
        Some(path)
    }
}

/// A copy whose signature is not checked yet.
#[derive(Clone, Deserialize)]
#[serde(try_from = "Envelope")]
pub struct SignedCopy {
    pub envelope: Envelope,
    pub content: Content,
}

impl TryFrom<Envelope> for SignedCopy {
    type Error = serde_json::Error;

    fn try_from(envelope: Envelope) -> serde_json::Result<Self> {
        // A payload that is not text fails as an empty one.
        let content = serde_json::from_str(&envelope.text().unwrap_or_default())?;
        Ok(Self { envelope, content })
    }
}

impl SignedCopy {
    pub fn is_by(&self, key: &PublicKey) -> bool {
        let data = dsse_encoding(PAYLOAD_TYPE, &self.envelope.text().unwrap_or_default());
        let mut signatures = self.envelope.signatures.iter();
        signatures.any(|signature| signature.is_by(key, &data))
    }

    /// Returns whether the copy is for this ledger, and no later one was signed.
    pub fn is_current(&self, ledger: EntryId, serial: &Serial) -> bool {
        self.content.ledger == ledger && self.content.serial >= serial.latest()
    }
}

/// The file with the serial number of the last copy that was signed.
pub struct Serial(PathBuf);

impl Serial {
    /// Returns the one beside a file of settings.
    pub fn beside(file: &Path) -> Self {
        Self(file.with_extension("serial"))
    }

    /// Returns whether any copy was signed.
    pub(super) fn exists(&self) -> bool {
        self.0.exists()
    }

    pub(super) fn remove(&self) -> Result<()> {
        remove_if_present(&self.0)
    }

    /// A damaged file counts as 0. Every copy that passes then still has a person's signature.
    fn latest(&self) -> u64 {
        let text = fs::read_to_string(&self.0).unwrap_or_default();
        text.parse().unwrap_or_default()
    }
}
