//! Shows a proposal to the author's own hooks, in a clone of `start` (`ledger-spec/duties.md`,
//! "Refused commits").

use crate::charter::RefName;
use crate::client::session::REMOTE_KEY;
use crate::client::{Code, Error, NextStep, Result};
use crate::id::Oid;
use crate::quote;
use crate::repo::{Repo, TransportError};

/// Fails if her `pre-push` hooks refuse a commit as the push of a branch.
pub(super) fn try_push(repo: &Repo, commit: Oid, protected: &RefName) -> Result<()> {
    let Some(remote) = repo.config(REMOTE_KEY)? else {
        return Ok(());
    };
    if !repo.is_service(&remote)? {
        return Ok(());
    }
    let branch = repo.head()?.filter(|it| it != protected.as_str());
    let branch = branch.as_deref().unwrap_or("refs/heads/proposed-change");
    match repo.dry_push(&remote, &format!("{commit}:{branch}")) {
        Err(TransportError::Stopped { message, .. }) => Err(refused("pre-push", &message)),
        pushed => Ok(pushed.map(drop)?),
    }
}

/// Fails if her `commit-msg` hooks refuse the message of a squash.
pub(super) fn try_message(repo: &Repo, message: &str) -> Result<()> {
    match repo.refusal_of_message(message)? {
        Some(words) => Err(refused("commit-msg", &words)),
        None => Ok(()),
    }
}

fn refused(hook: &str, words: &str) -> Error {
    let words = quote::indented(words);
    let message = format!("Your {hook} hook refuses the change, so nothing was proposed:{words}");
    let advice = "fix what the hook refuses, and run the command again";
    Error::new(Code::Transport, message).next(NextStep::Do(advice.to_owned()))
}
