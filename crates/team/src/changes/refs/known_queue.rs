//! Asks the service for its conflict queue, and remembers the answer for the status of changes.
//!
//! Each working tree has its own copy, so that one agent's old answer cannot hide another's turn.

use std::path::PathBuf;

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{QUORUM_DIR, Repo};

use super::conflict_queue::{ConflictQueue, QUEUE_HEADER};
use crate::session::backend;
use crate::{Error, Result};

fn path_in(repo: &Repo) -> PathBuf {
    repo.worktree_git_dir().join(QUORUM_DIR).join("line")
}

/// Returns the queue as this working tree of a service last heard it. `None` without a
/// service, or if it has no queue.
///
/// Until the first answer the queue counts as empty, so that no command advises a merge out of
/// turn.
pub(crate) fn known_queue(repo: &Repo) -> Option<ConflictQueue> {
    // The queue only orders advice, so unreadable settings need not fail a status.
    match backend::of(repo).ok()?.saved_answer(&path_in(repo))? {
        Ok(text) => ConflictQueue::from_names(text.lines()),
        Err(_) => Some(ConflictQueue::default()),
    }
}

/// Asks for the queue, and tells the service that the author of `change` is present.
///
/// Returns `None` unless a service announces turns.
///
/// # Errors
/// If the answer cannot be saved, because the author would then never hear of her turn.
pub(crate) fn ask_for_queue(repo: &Repo, change: Option<EntryId>) -> Result<Option<ConflictQueue>> {
    let value = change.map_or("none".to_owned(), |id| id.to_string());
    let header = format!("{QUEUE_HEADER}: {value}");
    let Some(refs) = backend::of(repo)?.ask(repo, &header) else {
        // The old answer stays.
        return Ok(None);
    };
    let queue = ConflictQueue::from_names(refs.keys().map(String::as_str));
    let names = queue
        .as_ref()
        .map_or_else(Vec::new, ConflictQueue::to_names);
    let path = path_in(repo);
    repo.sharing()?
        .write(&path, names.join("\n").as_bytes())
        .map_err(|error| Error::file(&path, error))?;
    Ok(queue)
}
