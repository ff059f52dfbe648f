//! The signed copy of a panel's settings (`ledger-spec/steps.md`, "Signed settings").
//!
//! The service reads only this copy. So an edit of the settings file has no effect until `start`
//! has shown it to the owner.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::StateFile;
use crate::audit::dsse::{Envelope, EnvelopeSignature};
use crate::client::file::{digest_and_size, directory_of, json_line};
use crate::client::session::Session;
use crate::client::{Code, Error, NextStep, Result};
use crate::consensus::dsse_encoding;
use crate::id::{Digest, EntryId};
use crate::quote;
use crate::signer::Signer;

const PAYLOAD_TYPE: &str = "application/vnd.git-quorum.settings+json";

/// What a signature covers.
#[derive(Serialize, Deserialize)]
struct Payload {
    ledger: EntryId,
    text: String,
    /// The digests of the copied scripts and files that the text names.
    files: BTreeMap<PathBuf, Digest>,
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

impl SignedSettings {
    /// Signs `text` as the content of the settings file `file`, with the present content of `files`.
    pub fn write(
        file: &Path,
        (ledger, text): (EntryId, &str),
        files: Vec<PathBuf>,
        signer: &Signer,
    ) -> Result<()> {
        let mut payload = Payload {
            ledger,
            text: text.to_owned(),
            files: BTreeMap::new(),
        };
        for path in files {
            let (digest, _) = digest_and_size(&path)?;
            payload.files.insert(path, digest);
        }
        let body = json_line(&payload)?;
        let signature = signer.sign_settings(&dsse_encoding(PAYLOAD_TYPE, &body))?;
        let signatures = vec![EnvelopeSignature::new(&signer.public(), &signature)];
        let envelope = Envelope::new(PAYLOAD_TYPE, &body, signatures);
        StateFile::SIGNED_SETTINGS.write(directory_of(file), &envelope)
    }

    /// Reads the copy of a settings file. Returns `None` if it is missing.
    pub fn read(file: &Path) -> Result<Option<Self>> {
        StateFile::SIGNED_SETTINGS.read(directory_of(file))
    }

    /// Returns whether a settings file has a signed copy, whole or not.
    pub fn exists(file: &Path) -> bool {
        file.with_extension("signed").exists()
    }

    pub fn text(&self) -> &str {
        &self.payload.text
    }

    /// Returns the paths of the copies that the text names.
    pub fn files(&self) -> impl Iterator<Item = &PathBuf> {
        self.payload.files.keys()
    }

    /// Fails unless the owner has signed the copy for this ledger, and its files are unchanged. A
    /// ledger whose home is elsewhere has no owner here, and any member may sign.
    pub fn check(&self, session: &Session, has_owner: bool) -> Result<()> {
        let (_, charter) = session.charter()?;
        let data = dsse_encoding(PAYLOAD_TYPE, &self.envelope.text().unwrap_or_default());
        let is_signed = charter.members().iter().any(|member| {
            let mut signatures = self.envelope.signatures.iter();
            (!has_owner || charter.may_override(&member.name))
                && signatures.any(|signature| signature.is_by(&member.key, &data))
        });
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
}

pub(crate) fn unsigned(why: &str) -> Error {
    Error::new(
        Code::BadConfig,
        format!("{why}, so the panel does not run."),
    )
    .next(NextStep::OwnerStarts)
}
