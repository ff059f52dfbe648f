//! What a reviewer has written in her browser and not signed yet, in a file of her clone.
//!
//! Any program with the page's token can write here, so all of it is untrusted until she has
//! confirmed it in her terminal.

use std::collections::BTreeMap;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::reviewing::remark::Remark;
use git_quorum_team::{Code, Error, Result};
use serde::{Deserialize, Serialize};

/// How many drafts, and how many marks of files, are kept.
const DRAFTS: usize = 200;
const MARKS: usize = 2000;

/// An unsigned review.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Draft {
    /// The version that the page has shown. The review is about exactly that one.
    pub version: EntryId,
    /// `None` until she has finished.
    pub choice: Option<Choice>,
    pub summary: String,
    pub remarks: Vec<DraftRemark>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Choice {
    Approve,
    Reject,
    Comment,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct DraftRemark {
    #[serde(flatten)]
    pub remark: Remark,
    /// Its first line as the page has shown it. The page finds it by that after a renewal.
    #[serde(default)]
    pub source: String,
}

impl Choice {
    pub(crate) fn verdict(self) -> Option<Verdict> {
        match self {
            Self::Approve => Some(Verdict::Approve),
            Self::Reject => Some(Verdict::Reject),
            Self::Comment => None,
        }
    }

    pub(crate) fn verb(self) -> &'static str {
        match self {
            Self::Approve => "Approve",
            Self::Reject => "Reject",
            Self::Comment => "Comment on",
        }
    }
}

impl Draft {
    fn is_empty(&self) -> bool {
        self.choice.is_none() && self.summary.is_empty() && self.remarks.is_empty()
    }

    /// Describes it in a list of changes.
    pub(crate) fn in_short(&self) -> String {
        let remarks = counted(self.remarks.len(), "remark");
        match self.choice {
            Some(choice) => format!("Not signed: {} it, {remarks}", choice.verb().to_lowercase()),
            None => format!("Draft with {remarks}"),
        }
    }
}

#[derive(Default, Serialize, Deserialize)]
struct Stored {
    /// By the first versions of their changes.
    drafts: BTreeMap<EntryId, Draft>,
    /// The patches of files that she has marked as read, the oldest first.
    read: Vec<Digest>,
}

/// The file. Each call reads it again, because she may run two commands at once.
pub(crate) struct Drafts {
    path: PathBuf,
}

impl Drafts {
    /// Fails if the file is damaged, so that no later draft overwrites what is left of it.
    pub(crate) fn at(path: PathBuf) -> Result<Self> {
        let drafts = Self { path };
        drafts.load()?;
        Ok(drafts)
    }

    pub(crate) fn all(&self) -> Result<BTreeMap<EntryId, Draft>> {
        Ok(self.load()?.drafts)
    }

    pub(crate) fn read_files(&self) -> Result<Vec<Digest>> {
        Ok(self.load()?.read)
    }

    pub(crate) fn save(&self, change: EntryId, draft: Draft) -> Result<()> {
        let mut stored = self.load()?;
        stored.drafts.remove(&change);
        if stored.drafts.len() >= DRAFTS {
            let message = format!("There are {DRAFTS} unsigned drafts. Sign some of them first.");
            return Err(Error::new(Code::BadInput, message));
        }
        if !draft.is_empty() {
            stored.drafts.insert(change, draft);
        }
        self.store(&stored)
    }

    /// Removes a draft that was signed, unless she has gone on writing meanwhile.
    pub(crate) fn remove(&self, change: EntryId, signed: &Draft) -> Result<()> {
        let mut stored = self.load()?;
        stored
            .drafts
            .retain(|id, draft| *id != change || draft != signed);
        self.store(&stored)
    }

    pub(crate) fn mark(&self, file: Digest, is_read: bool) -> Result<()> {
        let mut stored = self.load()?;
        stored.read.retain(|it| *it != file);
        if is_read {
            stored.read.push(file);
        }
        stored.read.drain(..stored.read.len().saturating_sub(MARKS));
        self.store(&stored)
    }

    fn load(&self) -> Result<Stored> {
        match std::fs::read(&self.path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Stored::default()),
            Err(error) => Err(Error::file(&self.path, error)),
            Ok(bytes) => serde_json::from_slice(&bytes).map_err(|error| {
                let message = format!(
                    "Your drafts in {} are damaged: {error}.",
                    self.path.display()
                );
                Error::new(Code::BadInput, message).hint("copy what you need, and delete that file")
            }),
        }
    }

    fn store(&self, stored: &Stored) -> Result<()> {
        replace(&self.path, stored).map_err(|error| Error::file(&self.path, error))
    }
}

/// Replaces a file at once, so that a kill leaves the old or the new drafts.
fn replace(path: &Path, stored: &Stored) -> io::Result<()> {
    let directory = path.parent().unwrap_or(path);
    std::fs::create_dir_all(directory)?;
    let mut new = tempfile::NamedTempFile::new_in(directory)?;
    new.write_all(&serde_json::to_vec(stored)?)?;
    new.as_file().sync_data()?;
    new.persist(path)?;
    Ok(())
}
