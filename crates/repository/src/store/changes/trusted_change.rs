//! Finds out from the objects whether a change needs no approval (`ledger-spec/trust.md`, section 2).

use git_quorum_core::charter::{RefName, TrustedPaths};
use git_quorum_core::id::Oid;
use git_quorum_core::mutation::LaterMutation;

use crate::repo::{Objects, RepoError};

/// Returns whether the move of a ref is one commit that changes only trusted paths.
pub fn is_trusted_change(
    objects: &Objects,
    trust: &TrustedPaths,
    name: &RefName,
    from: Option<Oid>,
    to: Option<Oid>,
) -> Result<bool, RepoError> {
    let (Some(parent), Some(commit)) = (from, to) else {
        return Ok(false);
    };
    let is_branch =
        name.as_str().starts_with("refs/heads/") || LaterMutation::TrustedBranch.is_active();
    if trust.is_empty() || !is_branch {
        return Ok(false);
    }
    let is_one_commit = objects.peel(commit)? == commit && objects.parents(commit)? == [parent];
    if !is_one_commit && !LaterMutation::OneTrustedCommit.is_active() {
        return Ok(false);
    }
    let paths = objects.changed_paths(from, to)?;
    Ok((!paths.is_empty() || LaterMutation::TrustedFile.is_active()) && trust.covers_all(&paths))
}
