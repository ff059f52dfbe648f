//! Protected refs that nobody has created yet. Often their name is misspelled.

use git_quorum_core::charter::RefPattern;
use git_quorum_repository::repo::Repo;

use crate::error::Result;
use crate::note::Note;

/// Returns a note for each of these refs that this clone knows neither as its own nor as a remote's.
/// Skips prefix patterns, because they may be meant for future refs.
pub(crate) fn missing_refs(repo: &Repo, protected: &[RefPattern]) -> Result<Vec<Note>> {
    let mut notes = Vec::new();
    for pattern in protected {
        let Some(name) = pattern.exact() else {
            continue;
        };
        if repo.read(name.as_str())?.is_none() && !is_on_a_remote(repo, name.as_str())? {
            notes.push(Note::ProtectsMissingRef(name));
        }
    }
    Ok(notes)
}

/// Whether a remote had this branch when it was last fetched from.
fn is_on_a_remote(repo: &Repo, name: &str) -> Result<bool> {
    let Some(branch) = name.strip_prefix("refs/heads/") else {
        return Ok(false);
    };
    let tracked = repo.list(&["refs/remotes/"])?;
    Ok(tracked.keys().any(|tracking| {
        let tracking = tracking.strip_prefix("refs/remotes/");
        // The names of remotes and of branches may contain slashes.
        tracking.is_some_and(|name| name.ends_with(&format!("/{branch}")))
    }))
}
