//! Under linear history, a tag or a new branch starts at a commit that has landed.
//!
//! Why: any other commit would publish the history that a squash has left out.

use git_quorum_core::charter::History;
use git_quorum_repository::quote;

use crate::changes::signing::draft::Wanted;
use crate::session::own_branch::landed_commits;
use crate::{Code, Error, Result, Session};

/// Fails if a new proposal puts a tag or a new branch at a commit that no protected ref has.
pub(super) fn check_starts_at_landed(session: &Session, wanted: &Wanted) -> Result<()> {
    let name = &wanted.name;
    let is_start = name.as_str().starts_with("refs/tags/")
        || (name.as_str().starts_with("refs/heads/") && wanted.from.is_none());
    let Some(to) = wanted.to else {
        return Ok(());
    };
    if !is_start
        || session.charter()?.1.policy().history != History::Linear
        // Nothing can land before the first branch exists.
        || session.protected_branches()?.is_empty()
    {
        return Ok(());
    }
    let objects = session.loaded.objects();
    for value in landed_commits(session)? {
        if objects.is_ancestor(to, value)? {
            return Ok(());
        }
    }
    let message = format!(
        "The commit {} has not landed, so {} would bring in commits that were never squashed, with \
         all that later ones have removed. Nothing was proposed.",
        objects.peel(to)?.short(),
        quote::line(name.short())
    );
    let hint = "start from a commit of a protected branch, because a change can land as another \
                commit than yours\n\
                to bring in these commits as they are, run the same command with --keep-commits";
    Err(Error::new(Code::BadInput, message).hint(hint))
}
