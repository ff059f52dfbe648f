//! Reads and writes the record of one ledger's testers on this machine.

use std::fs;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};

use git_quorum_audit::dsse::Envelope;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::repo::Repo;
use git_quorum_repository::signer::Signer;
use git_quorum_repository::store::{Trust, load};
use serde::{Deserialize, Serialize};

use super::setting::TestSettings;
use super::signed::{Content, Serial, SignedCopy};
use crate::approver::confirmers;
use crate::file::{create_private_directory, directory_of, json_line, replace};
use crate::session::pinned_ledger;
use crate::session::settings::TEAM_KEYS;
use crate::{Error, Result};

/// Where the records are, in the user's data directory. We tell no sandbox to open that.
const DIRECTORY: &str = "settings";

/// The last copy that this process has checked, and whether its signature counts. A watcher asks in
/// each turn, and the check loads the ledger.
static CHECKED: Mutex<Option<(Digest, bool)>> = Mutex::new(None);

#[derive(Default, Serialize, Deserialize)]
struct Stored {
    /// What holds, as far as `signed` permits it. Taking something away needs no signature.
    settings: TestSettings,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    signed: Option<Envelope>,
}

/// The place of a record, which need not exist.
pub(super) struct Record<'a> {
    repo: &'a Repo,
    ledger: EntryId,
    file: PathBuf,
}

impl TestSettings {
    /// Returns the settings that hold in a clone now. If it has a record, the options of its watcher
    /// are among them.
    pub fn of(repo: &Repo) -> Result<Self> {
        let configured = Self::configured(repo)?;
        Ok(match Self::recorded(repo)? {
            Some(recorded) => recorded.towards(&configured.with(&recorded.options())),
            None => configured,
        })
    }

    /// Returns what the record of a clone has. `None` if it has no record.
    pub(crate) fn recorded(repo: &Repo) -> Result<Option<Self>> {
        match Record::of(repo)? {
            Some(record) => record.read(),
            None => Ok(None),
        }
    }
}

/// Returns a repository for a tester or a person. In a clone with a record, they share no cache with its
/// authors, who could forge an approval there.
pub fn apart_from_authors(repo: Repo) -> Result<Repo> {
    match Record::of(&repo)? {
        Some(record) if record.file.exists() || record.is_signed() => {
            Ok(repo.with_private_caches()?)
        }
        _ => Ok(repo),
    }
}

impl<'a> Record<'a> {
    /// Returns `None` unless `team new` has made keys in this clone. The ledger names the file, so the
    /// record stays valid when the clone moves.
    pub(super) fn of(repo: &'a Repo) -> Result<Option<Self>> {
        if repo.config(TEAM_KEYS)?.is_some()
            && let Some(ledger) = pinned_ledger(repo)?
            && let Some(data) = repo.environment().data_directory()
        {
            let file = data.join(DIRECTORY).join(format!("{ledger}.json"));
            return Ok(Some(Self { repo, ledger, file }));
        }
        Ok(None)
    }

    /// Returns whether a person has signed this record or an earlier one.
    pub(super) fn is_signed(&self) -> bool {
        self.serial().exists()
    }

    /// Returns what the record permits. `None` if there has never been one.
    pub(super) fn read(&self) -> Result<Option<TestSettings>> {
        let stored = self.stored()?;
        if !self.is_signed() {
            return Ok(stored.map(|stored| stored.settings));
        }
        // Neither a missing record nor an invalid signature is her consent.
        let Stored { settings, signed } = stored.unwrap_or_default();
        let mut confirmed = TestSettings::default();
        if let Some(Ok(copy)) = signed.map(SignedCopy::try_from)
            && let Ok(content) = serde_json::from_str(&copy.content.text)
            // The defaults hold anyway, so most teams never pay for the check.
            && content != confirmed
            && self.counts(&copy)?
        {
            confirmed = content;
        }
        Ok(Some(confirmed.towards(&settings)))
    }

    /// Replaces the settings, and keeps the signature. So in a signed record, this can only restrict.
    pub(super) fn write(&self, settings: &TestSettings) -> Result<()> {
        let signed = self.stored()?.and_then(|stored| stored.signed);
        self.store(settings, signed)
    }

    /// Replaces the whole record by one that nobody has signed.
    pub(super) fn write_unsigned(&self, settings: &TestSettings) -> Result<()> {
        self.store(settings, None)?;
        self.serial().remove()
    }

    pub(super) fn write_signed(&self, settings: &TestSettings, signer: &Signer) -> Result<()> {
        let content = Content::new(self.ledger, &json_line(settings)?, Vec::new())?;
        content.sign(&self.serial(), signer, |envelope| {
            self.store(settings, Some(envelope))
        })
    }

    fn serial(&self) -> Serial {
        Serial::beside(&self.file)
    }

    /// A damaged record counts as an empty one, which permits nothing.
    fn stored(&self) -> Result<Option<Stored>> {
        match fs::read(&self.file) {
            Ok(bytes) => Ok(Some(serde_json::from_slice(&bytes).unwrap_or_default())),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(Error::file(&self.file, error)),
        }
    }

    fn store(&self, settings: &TestSettings, signed: Option<Envelope>) -> Result<()> {
        let stored = Stored {
            settings: settings.clone(),
            signed,
        };
        create_private_directory(directory_of(&self.file))?;
        replace(&self.file, json_line(&stored)?.as_bytes())
    }

    fn counts(&self, copy: &SignedCopy) -> Result<bool> {
        if !copy.is_current(self.ledger, &self.serial()) {
            return Ok(false);
        }
        let digest = Digest::of(json_line(&copy.envelope)?.as_bytes());
        let mut checked = CHECKED.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((known, counts)) = *checked
            && known == digest
        {
            return Ok(counts);
        }
        let loaded = load(self.repo, self.ledger, Trust::Cache)?;
        let people = loaded.charter().map(confirmers).unwrap_or_default();
        let counts = people.iter().any(|person| copy.is_by(&person.key));
        *checked = Some((digest, counts));
        Ok(counts)
    }
}
