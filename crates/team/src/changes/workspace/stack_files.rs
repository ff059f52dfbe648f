//! What a clone records about stacked changes, the commits that `propose` made, and the change of
//! each branch.
//!
//! The records are no cache: nothing else has them. All working trees of a clone share them. They
//! are files, because a push or a fetch can write refs, and a record makes the tool sign.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_repository::repo::{FileKind, RefEdit, Repo, STACKS_DIR, Sharing};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::worktree_mark::mark_at;
use crate::error::{Error, Result};
use crate::file::{directory_of, json_line, remove_if_present};
use crate::session::Session;

/// The directories of records that wait, of those that do not, and of the sources of commits.
const WAITING: &str = "waiting";
const CLOSED: &str = "closed";
const SOURCES: &str = "sources";

/// The directory of the commits that stand for a change after a rebase.
const REBASED: &str = "rebased";

/// The directories of the records of branches, and of retired ones.
const BRANCHES: &str = "branches";
const OLD_BRANCHES: &str = "old-branches";

/// For how many decisions a settled change is at least shown with its branch.
const RECENT_DECISIONS: usize = 128;

/// What was last proposed from a branch.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct BranchRecord {
    /// The full name of the branch, or a name for a detached `HEAD`.
    pub name: String,
    pub tip: Oid,
    /// The id of a proposal, or of a stacked change.
    pub change: EntryId,
    /// The value of `-m`. Version 0.2.0 recorded neither it nor the working tree.
    pub title: Option<String>,
    /// The git directory of the working tree that proposed it.
    pub worktree: Option<PathBuf>,
    /// The mark of that working tree. The main one has none, and releases up to 0.11.0 recorded none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mark: Option<String>,
    /// The other changes that were proposed from this branch, and were undecided at that time.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub earlier: BTreeSet<EntryId>,
    /// Those of them that she has taken out of her stack.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub dropped: BTreeSet<EntryId>,
}

impl BranchRecord {
    /// Returns the git directory of the working tree that proposed it. `None` if that is gone, also if
    /// another one has its name now.
    pub(crate) fn living_worktree(&self, repo: &Repo) -> Option<&Path> {
        let git_dir = self.worktree.as_deref()?;
        (repo.has_working_tree(git_dir) && self.has_mark_of(repo, git_dir)).then_some(git_dir)
    }

    /// Returns whether this working tree has proposed it.
    pub(crate) fn is_from(&self, repo: &Repo) -> bool {
        let here = repo.worktree_git_dir();
        self.worktree == here.canonicalize().ok() && self.has_mark_of(repo, here)
    }

    /// Returns `false` only if a mark shows that another working tree has proposed it.
    fn has_mark_of(&self, repo: &Repo, git_dir: &Path) -> bool {
        self.mark.is_none() || self.mark == mark_at(repo, git_dir)
    }
}

/// What a member wants to propose, with nothing left to look up.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Intent {
    pub name: RefName,
    pub title: String,
    /// `None` leaves the text to the messages of the commits, under linear history.
    pub description: Option<String>,
    pub because: Vec<EntryId>,
    pub approve: bool,
    pub overrides: bool,
    /// Why she overrides, if neither the description nor the title says that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The proposal that the entry of the new one withdraws.
    pub withdraws: Option<EntryId>,
    /// The earlier changes of the member that the new one goes on with.
    #[serde(default)]
    pub revises: BTreeSet<EntryId>,
    /// Whether she wants the commits of abandoned changes too.
    #[serde(default)]
    pub revives: bool,
    /// Whether she wants one commit also of the history that she has merged.
    #[serde(default)]
    pub squashes: bool,
    /// Whether she insists on commits that add a credential.
    #[serde(default)]
    pub allows_credentials: bool,
}

/// A change that is built on an open one, and that is not in the ledger.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Stacked {
    pub member: MemberName,
    pub commit: Oid,
    pub intent: Intent,
    pub lower: Lower,
    /// The member's proposal of this change has at least this sequence number.
    pub seq: u64,
    pub stage: Stage,
}

/// The change that another one is built on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Lower {
    /// The id of its first version, or of a stacked change.
    pub id: EntryId,
    /// Its last commit in the history of the upper change.
    pub commit: Oid,
}

/// What has become of a stacked change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Stage {
    Waiting,
    /// It was due, and could not be proposed. It is tried again after the next decision.
    Failed(Failure),
    Proposed(EntryId),
    Replaced(EntryId),
    Withdrawn,
    /// It was due, and the ref had all its edits already.
    Contained,
}

/// Why a stacked change could not be proposed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Failure {
    /// Stands for the charter, the last decision and the value of the ref.
    pub situation: Digest,
    pub message: String,
    /// The value that the change conflicts with, or must be rebased on.
    pub conflicts_with: Option<Oid>,
    /// The last commit that a rebase must leave behind. `None` means that of the lower change.
    pub rebase_after: Option<Oid>,
}

impl Stacked {
    pub(crate) fn id(&self) -> EntryId {
        stacked_id(&self.member, &self.intent.name, self.commit)
    }

    pub(crate) fn is_waiting(&self) -> bool {
        matches!(self.stage, Stage::Waiting | Stage::Failed(_))
    }

    /// Returns what a replacement takes over.
    pub(crate) fn intent_of_revision(&self) -> Intent {
        let mut intent = self.intent.clone();
        // The credentials on which she has insisted must also pass when the revision is due.
        if self.stage == Stage::Withdrawn || intent.allows_credentials {
            intent.revises.insert(self.id());
        }
        intent
    }
}

/// The id under which a member's commit waits. The same command again gives the same id.
pub(crate) fn stacked_id(member: &MemberName, name: &RefName, commit: Oid) -> EntryId {
    EntryId::of(format!("stacked {member} {name} {commit}").as_bytes())
}

/// The records of one ledger. A member writes its records only while it holds the lock of its key.
pub(crate) struct StackFiles<'a> {
    session: &'a Session,
    root: PathBuf,
}

impl<'a> StackFiles<'a> {
    pub(crate) fn of(session: &'a Session) -> Self {
        let all = session.repo.git_dir().join(STACKS_DIR);
        let root = all.join(session.ledger().to_string());
        Self { session, root }
    }

    /// Returns the changes of all members of this clone that wait.
    pub(crate) fn waiting(&self) -> Result<Vec<Stacked>> {
        self.read_all(WAITING)
    }

    /// Returns the ids of all stacked changes, sorted.
    pub(crate) fn ids(&self) -> Result<BTreeSet<EntryId>> {
        let names = [self.names(WAITING)?, self.names(CLOSED)?].concat();
        Ok(names.iter().filter_map(|it| it.parse().ok()).collect())
    }

    pub(crate) fn get(&self, id: EntryId) -> Result<Option<Stacked>> {
        match self.read(WAITING, &id.to_string())? {
            Some(record) => Ok(Some(record)),
            None => self.read(CLOSED, &id.to_string()),
        }
    }

    /// Returns the id of the proposal that a stacked change has become. Any other id stays as it is.
    pub(crate) fn present_id(&self, id: EntryId) -> Result<EntryId> {
        Ok(match self.get(id)?.map(|it| it.stage) {
            Some(Stage::Proposed(proposal)) => proposal,
            _ => id,
        })
    }

    /// Stores a record. The order of the steps lets the next command go on after a crash.
    pub(crate) fn save(&self, record: &Stacked) -> Result<()> {
        let (name, text) = (record.id().to_string(), json_line(record)?);
        if record.is_waiting() {
            self.keep(record, Some(record.commit))?;
            return self.write(WAITING, &name, &text);
        }
        self.write(CLOSED, &name, &text)?;
        if matches!(record.stage, Stage::Proposed(_) | Stage::Contained) {
            self.keep(record, None)?;
        }
        remove_if_present(&self.root.join(WAITING).join(name))
    }

    /// Returns pairs of a commit that `propose` made, and a commit of the author that it stands for.
    pub(crate) fn sources(&self) -> Result<Vec<(Oid, Oid)>> {
        self.pairs(SOURCES)
    }

    pub(crate) fn add_source(&self, made: Oid, source: Oid) -> Result<()> {
        self.write(SOURCES, &format!("{made}-{source}"), "")
    }

    /// Returns pairs of a proposed commit, and a commit that stands for it since its author has caught
    /// up with the protected branch.
    pub(crate) fn rebased(&self) -> Result<Vec<(Oid, Oid)>> {
        self.pairs(REBASED)
    }

    pub(crate) fn add_rebased(&self, proposed: Oid, copy: Oid) -> Result<()> {
        self.write(REBASED, &format!("{proposed}-{copy}"), "")
    }

    fn pairs(&self, directory: &str) -> Result<Vec<(Oid, Oid)>> {
        let mut pairs = Vec::new();
        for name in self.names(directory)? {
            if let Some((made, source)) = name.split_once('-')
                && let (Ok(made), Ok(source)) = (made.parse(), source.parse())
            {
                pairs.push((made, source));
            }
        }
        Ok(pairs)
    }

    pub(crate) fn branch(&self, name: &str) -> Result<Option<BranchRecord>> {
        match self.read(BRANCHES, &file_of_branch(name))? {
            Some(record) => Ok(Some(record)),
            None => self.read(OLD_BRANCHES, &file_of_branch(name)),
        }
    }

    /// Returns the records of all branches, except those that were retired.
    pub(crate) fn branches(&self) -> Result<Vec<BranchRecord>> {
        self.read_all(BRANCHES)
    }

    pub(crate) fn save_branch(&self, record: &BranchRecord) -> Result<()> {
        self.write(BRANCHES, &file_of_branch(&record.name), &json_line(record)?)
    }

    /// Puts aside the records of branches whose changes were settled long ago, if there are many.
    /// Agents make a branch for each change, and most commands read all records.
    pub(crate) fn retire_branches(&self) -> Result<()> {
        if self.names(BRANCHES)?.len() <= 2 * RECENT_DECISIONS {
            return Ok(());
        }
        let tally = &self.session.loaded.tally;
        let retired = self.root.join(OLD_BRANCHES);
        let failed = |error| Error::file(&retired, error);
        self.session
            .repo
            .sharing()?
            .create_own_folder(&retired)
            .map_err(failed)?;
        for record in self.branches()? {
            let change = self.present_id(record.change)?;
            if !tally.is_unsettled(change) && tally.decisions_since(change) > RECENT_DECISIONS {
                let file = file_of_branch(&record.name);
                fs::rename(self.root.join(BRANCHES).join(&file), retired.join(file))
                    .map_err(failed)?;
            }
        }
        Ok(())
    }

    /// Moves the ref that keeps the commit from `git gc`.
    fn keep(&self, record: &Stacked, new: Option<Oid>) -> Result<()> {
        let edit = RefEdit::force(format!("refs/stacked/{}", record.id()), new);
        Ok(self.session.repo.transaction(&[edit])?)
    }

    /// Returns the names of the files in a directory, sorted and without temporary files.
    fn names(&self, directory: &str) -> Result<Vec<String>> {
        let path = self.root.join(directory);
        let entries = match fs::read_dir(&path) {
            Ok(entries) => entries,
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
            Err(error) => return Err(Error::file(&path, error)),
        };
        let mut names = Vec::new();
        for entry in entries {
            let name = entry.map_err(|it| Error::file(&path, it))?.file_name();
            names.extend(name.into_string().ok().filter(|it| !it.starts_with('.')));
        }
        names.sort();
        Ok(names)
    }

    /// Returns `None` for a damaged record too. It must not stop votes, and its ref keeps the commit.
    fn read<T: DeserializeOwned>(&self, directory: &str, name: &str) -> Result<Option<T>> {
        let path = self.root.join(directory).join(name);
        match fs::read(&path) {
            Ok(bytes) => Ok(serde_json::from_slice(&bytes).ok()),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(Error::file(&path, error)),
        }
    }

    fn read_all<T: DeserializeOwned>(&self, directory: &str) -> Result<Vec<T>> {
        let mut found = Vec::new();
        for name in self.names(directory)? {
            found.extend(self.read::<T>(directory, &name)?);
        }
        Ok(found)
    }

    fn write(&self, directory: &str, name: &str, text: &str) -> Result<()> {
        let path = self.root.join(directory).join(name);
        write_durably(self.session.repo.sharing()?, &path, text)
            .map_err(|error| Error::file(&path, error))
    }
}

fn file_of_branch(name: &str) -> String {
    Digest::of(name.as_bytes()).to_string()
}

fn write_durably(sharing: Sharing, path: &Path, text: &str) -> io::Result<()> {
    let directory = directory_of(path);
    sharing.create_own_folder(directory)?;
    let mut file = sharing.temporary(directory, ".tmp", FileKind::Plain)?;
    file.write_all(text.as_bytes())?;
    file.as_file().sync_all()?;
    file.persist(path)?;
    // Some systems cannot sync a directory.
    let _ = File::open(directory).and_then(|directory| directory.sync_all());
    Ok(())
}
