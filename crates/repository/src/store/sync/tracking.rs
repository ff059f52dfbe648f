//! Moves Git's remote-tracking refs of protected refs as `git fetch` would. So a new branch starts
//! from the latest decision that has landed.

use std::collections::BTreeMap;

use git_quorum_core::id::Oid;

use crate::repo::{Objects, RefEdit, RefError, RefValue, Repo, RepoError};

/// A remote-tracking ref that could not be moved.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Untracked {
    /// The remote-tracking ref.
    pub name: String,
    /// Why it was not moved.
    pub why: String,
}

/// Moves the remote-tracking refs to these values. Obeys the fetch refspecs of the remote, and its
/// settings for pruning. Touches no other ref.
///
/// The objects of `values` are in this repository. `gone` are refs that the remote no longer shows.
pub(super) fn track(
    repo: &Repo,
    objects: &Objects,
    remote: &str,
    values: &BTreeMap<String, Oid>,
    gone: &[String],
) -> Result<Vec<Untracked>, RepoError> {
    // The new value of each remote-tracking ref. `None` deletes the ref.
    let mut wanted = BTreeMap::new();
    for (name, value) in values {
        for tracking in repo.tracking_refs(remote, name)? {
            wanted.insert(tracking, Some(*value));
        }
    }
    if repo.prunes(remote)? {
        for name in gone {
            for tracking in repo.tracking_refs(remote, name)? {
                wanted.entry(tracking).or_insert(None);
            }
        }
    }
    if wanted.is_empty() {
        return Ok(Vec::new());
    }
    let names: Vec<_> = wanted
        .keys()
        .map(|tracking| tracking.name.as_str())
        .collect();
    let here = repo.list_values(&names)?;
    let (mut edits, mut untracked) = (Vec::new(), Vec::new());
    for (tracking, new) in &wanted {
        let old = match here.get(&tracking.name) {
            // Updating a symbolic ref would move its target, which must stay untouched.
            Some(RefValue {
                symbolic: Some(_), ..
            }) => continue,
            found => found.map(|value| value.oid),
        };
        if old == *new {
            continue;
        }
        if !tracking.forced
            && let (Some(old), Some(new)) = (old, *new)
            && !objects.is_ancestor(old, new)?
        {
            untracked.push(Untracked {
                name: tracking.name.clone(),
                why: "the refspec allows fast-forwards only".to_owned(),
            });
            continue;
        }
        edits.push(RefEdit::change(tracking.name.clone(), old, *new));
    }
    if repo.postpone_tracking(!edits.is_empty()) {
        return Ok(untracked);
    }
    if repo.transaction(&edits).is_err() {
        // One ref that cannot move must not hold back the others.
        for edit in edits {
            match repo.transaction(std::slice::from_ref(&edit)) {
                // A fetch moved the ref meanwhile.
                Ok(()) | Err(RefError::Conflict { .. }) => {}
                Err(error) => untracked.push(Untracked {
                    name: edit.name,
                    why: error.to_string(),
                }),
            }
        }
    }
    Ok(untracked)
}
