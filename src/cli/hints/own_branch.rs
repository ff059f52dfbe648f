//! Finds the user's branch of a commit, so that a Git command in a hint leaves her on that branch.

use crate::cli::shell;
use crate::id::Oid;
use crate::quote::shell_word;
use crate::repo::{Repo, RepoError};

const BRANCHES: &str = "refs/heads/";

/// Returns a branch that ends at the commit, as a word for a shell. `None` if this working tree can
/// check out no such branch.
pub(super) fn branch_at(commit: Oid) -> Option<String> {
    // If the refs cannot be read, the commit's id gives a command that works too.
    let branch = find(shell::opened_repo()?, commit).ok()??;
    let name = branch.strip_prefix(BRANCHES)?;
    (!name.starts_with('-')).then(|| shell_word(name))
}

fn find(repo: &Repo, commit: Oid) -> Result<Option<String>, RepoError> {
    let mut branches = repo.list(&[BRANCHES])?;
    branches.retain(|_, tip| *tip == commit);
    if let Some(current) = repo.head()?
        && branches.contains_key(&current)
    {
        return Ok(Some(current));
    }
    let taken = repo.checked_out()?;
    Ok(branches.into_keys().find(|it| !taken.contains_key(it)))
}
