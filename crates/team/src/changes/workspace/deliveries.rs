//! What the watcher has done to bring each author's turn to its agent (`ledger-spec/duties.md`,
//! "Delivering turns").
//!
//! The file lies outside the clone, because it counts the starts that spend the owner's quota.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::ErrorKind;
use std::path::PathBuf;

use git_quorum_core::id::{Digest, EntryId};
use git_quorum_repository::repo::Repo;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::agent_program::Conversation;
use crate::file::{create_private_directory, directory_of, json_line, replace};
use crate::session::watch_mark::is_locked;
use crate::{Code, Error, Result};

/// The deliveries of one clone, by change id.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Deliveries(pub BTreeMap<EntryId, Delivery>);

/// The latest turn of one change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Delivery {
    pub conversation: Conversation,
    /// The causes of all turns so far. Any other cause begins a new turn.
    pub causes: BTreeSet<String>,
    /// Whether it is still the author's turn.
    pub is_due: bool,
    pub state: DeliveryState,
    /// When that state began, in seconds since 1970.
    pub since: u64,
    /// How often the watcher has begun to deliver this turn.
    pub attempts: u8,
    /// How often it has started an agent for this change, and for those that it revises.
    pub starts: u8,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum DeliveryState {
    Pending,
    /// The agent has the sentence, or one of its own commands has shown it the turn.
    Told,
    /// The owner's command runs, unless the watcher was killed since.
    Started,
    /// Only a person can find an agent for it.
    Stranded(Absence),
}

/// Why no agent looks after a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Absence {
    /// There is no sign of one.
    NoSign,
    /// It has had the turn for a while, and has shown no sign since.
    SilentSinceTold,
    /// Its conversation has ended, and the watcher has no command that resumes it.
    NoCommand,
    StrangersCode,
    GuardedFile,
    OtherBranch,
    TooManyStarts,
    /// The owner's command has ended, or could not start.
    CommandEnded,
}

impl Absence {
    /// Returns what a person should know beside the fact that no agent is listening.
    pub fn detail(self) -> Option<&'static str> {
        Some(match self {
            Self::NoSign => return None,
            Self::SilentSinceTold => "its agent was told, and has not revised it in ten minutes",
            Self::NoCommand => "its conversation has ended",
            Self::StrangersCode => "none is started for a stranger's request",
            Self::GuardedFile => "none is started where a file that steers agents or CI differs",
            Self::OtherBranch => "none is started, because its worktree has other work now",
            Self::TooManyStarts => "its agent was started three times already",
            Self::CommandEnded => "the command that resumes its agent has ended without a revision",
        })
    }
}

/// How a turn has reached the agent of a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Reached {
    /// Its open conversation has the turn.
    Told,
    /// The watcher has resumed its conversation, which still runs.
    Started,
}

impl Deliveries {
    /// Reads the file. Without one there are no deliveries, and neither with a damaged one.
    pub(crate) fn read(repo: &Repo) -> Result<Self> {
        let file = file_of(repo)?;
        match fs::read(&file) {
            Ok(bytes) => Ok(serde_json::from_slice(&bytes).unwrap_or_default()),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Self::default()),
            Err(error) => Err(Error::file(&file, error)),
        }
    }

    pub(crate) fn save(&self, repo: &Repo) -> Result<()> {
        let file = file_of(repo)?;
        create_private_directory(directory_of(&file))?;
        replace(&file, json_line(self)?.as_bytes())
    }
}

pub(crate) fn file_of(repo: &Repo) -> Result<PathBuf> {
    let Some(data) = repo.environment().data_directory() else {
        return Err(Error::new(
            Code::BadConfig,
            "Neither XDG_DATA_HOME nor HOME is set.",
        ));
    };
    let clone = Digest::of(repo.git_dir().as_os_str().as_encoded_bytes());
    Ok(data.join("deliveries").join(format!("{clone}.json")))
}

/// Returns the file that the one watcher locks which delivers the turns of a clone.
pub(crate) fn courier_lock(repo: &Repo) -> PathBuf {
    repo.quorum_dir().join("delivering")
}

pub(crate) fn has_courier(repo: &Repo) -> bool {
    is_locked(&courier_lock(repo))
}
