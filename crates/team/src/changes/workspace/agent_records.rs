//! Which conversation looks after a change (`ledger-spec/duties.md`, "Delivering turns").
//!
//! A record lies in the git directory of the change's working tree, and goes with it. Agents write the
//! records, so each one is untrusted. One that cannot be written or read means that no agent listens.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use git_quorum_core::id::EntryId;
use git_quorum_repository::reader::read_text;
use git_quorum_repository::repo::{QUORUM_DIR, Repo, list_directory};

use crate::agent_program::Conversation;

/// The longest record, in bytes.
const RECORD_BYTES: usize = 256;

#[derive(Debug, Clone)]
pub(crate) struct AgentRecord {
    /// The id of a first version, or of a stacked change.
    pub change: EntryId,
    pub conversation: Conversation,
    /// The git directory of the working tree.
    pub git_dir: PathBuf,
    written: SystemTime,
}

impl AgentRecord {
    /// Records that a conversation looks after a change in this working tree.
    pub(crate) fn write(repo: &Repo, change: EntryId, conversation: &Conversation) {
        let path = path_of(repo.worktree_git_dir(), change);
        repo.write_cache(&path, conversation.to_string().as_bytes());
    }

    /// Returns whether a change has a record in this working tree.
    pub(crate) fn exists(repo: &Repo, change: EntryId) -> bool {
        path_of(repo.worktree_git_dir(), change).exists()
    }

    /// Returns the records of all working trees, the oldest first.
    pub(crate) fn all(repo: &Repo) -> Vec<Self> {
        let linked = list_directory(&repo.git_dir().join("worktrees")).unwrap_or_default();
        let mut git_dirs = Vec::from_iter(linked.iter().map(fs::DirEntry::path));
        git_dirs.push(repo.git_dir().to_owned());
        let mut records = Vec::new();
        for git_dir in git_dirs {
            let files = list_directory(&directory_in(&git_dir)).unwrap_or_default();
            if !files.is_empty() && repo.has_working_tree(&git_dir) {
                records.extend(files.iter().filter_map(|file| Self::read(&git_dir, file)));
            }
        }
        records.sort_by_key(|record| record.written);
        records
    }

    fn read(git_dir: &Path, file: &fs::DirEntry) -> Option<Self> {
        let metadata = file.metadata().ok()?;
        // Opening a pipe would stop the watcher.
        if !metadata.is_file() {
            return None;
        }
        Some(Self {
            change: file.file_name().to_str()?.parse().ok()?,
            conversation: read_text(&file.path(), RECORD_BYTES)
                .ok()?
                .try_into()
                .ok()?,
            git_dir: git_dir.to_owned(),
            written: metadata.modified().ok()?,
        })
    }

    pub(crate) fn remove(&self) {
        // The watcher tries again as long as it finds the record.
        let _ = fs::remove_file(path_of(&self.git_dir, self.change));
    }
}

fn directory_in(git_dir: &Path) -> PathBuf {
    git_dir.join(QUORUM_DIR).join("agents")
}

fn path_of(git_dir: &Path, change: EntryId) -> PathBuf {
    directory_in(git_dir).join(change.to_string())
}
