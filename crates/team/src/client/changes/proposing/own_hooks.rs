//! Shows a proposal to the author's own hooks, in a clone of `start` (`ledger-spec/duties.md`,
//! "Refused commits").
//!
//! Unlike in a real push, `pre-push` gets a temporary directory as the remote's address. We also
//! wait for a job that a hook leaves in the background, unless that job redirects its output. These
//! hooks run neither for the commit that `start` makes nor for the ledger's entries.

use super::draft::Wanted;
use crate::charter::RefName;
use crate::client::session::Session;
use crate::client::{Code, Error, MemberClone, Result};
use crate::id::Oid;
use crate::repo::REMOTE_KEY;
use crate::store::commit_message;

/// The setting that does for `propose` what `--no-verify` does for Git.
const SKIP_KEY: &str = "quorum.skipHooks";

/// Fails if her `pre-push` hooks refuse a proposal of her commit `own`. They see it once, even if the
/// base moves while she waits for the key.
pub(super) fn check_push(clone: &MemberClone, wanted: &Wanted, own: Option<Oid>) -> Result<()> {
    let (Some(commit), Some(own)) = (wanted.to, own) else {
        return Ok(());
    };
    let push = (own, wanted.name.clone());
    let mut results = clone.hook_results.borrow_mut();
    let refusal = match results.pushes.get(&push) {
        Some(known) => known.clone(),
        None => try_push(&clone.session, commit, own, &wanted.name)?,
    };
    if clone.is_rehearsal() {
        results.pushes.insert(push, refusal.clone());
    }
    match refusal {
        Some(words) => Err(refused("pre-push", &words)),
        None => Ok(()),
    }
}

/// Shows a commit to her `pre-push` hooks as the push of the branch whose commit is `tip`, unless the
/// real push runs them. Returns their words if they refuse.
fn try_push(
    session: &Session,
    commit: Oid,
    tip: Oid,
    protected: &RefName,
) -> Result<Option<String>> {
    let repo = &session.repo;
    let Some(remote) = repo.config(REMOTE_KEY)? else {
        return Ok(None);
    };
    if session.peer(&remote)?.runs_hooks() || repo.is_on(SKIP_KEY)? {
        return Ok(None);
    }
    // Many hooks look at the remote's name. With a `pushurl`, Git would also ask that address.
    let remote = match repo.usual_remote(&remote)? {
        Some(forge) if repo.config(&format!("remote.{forge}.pushurl"))?.is_none() => forge,
        _ => remote,
    };
    let mut branch = repo.head()?;
    if repo.resolve("HEAD")? != Some(tip) {
        let mut branches = repo.list(&["refs/heads/"])?.into_iter();
        branch = branches.find(|it| it.1 == tip).map(|it| it.0).or(branch);
    }
    let branch = branch.filter(|it| it != protected.as_str());
    let branch = branch.as_deref().unwrap_or("refs/heads/proposed-change");
    // Hooks also look at the name of the local ref. A squash has none.
    let source = match repo.read(branch)? {
        Some(tip) if tip == commit => branch.to_owned(),
        _ => commit.to_string(),
    };
    Ok(repo.refusal_of_push(&remote, &format!("{source}:{branch}"))?)
}

/// Lets her `commit-msg` hooks edit or refuse the message of a squash.
pub(super) fn edit_message(clone: &MemberClone, wanted: &mut Wanted) -> Result<()> {
    let repo = &clone.session.repo;
    if repo.is_on(SKIP_KEY)? {
        return Ok(());
    }
    let message = commit_message(&wanted.title, &wanted.text);
    let mut results = clone.hook_results.borrow_mut();
    let result = match results.messages.get(&message) {
        Some(known) => known.clone(),
        None => repo.message_after_hooks(&message)?,
    };
    if clone.is_rehearsal() {
        results.messages.insert(message, result.clone());
    }
    let edited = result.map_err(|words| refused("commit-msg", &words))?;
    let (title, text) = edited.split_once('\n').unwrap_or((&edited, ""));
    (wanted.title, wanted.text) = (title.to_owned(), text.trim_matches('\n').to_owned());
    Ok(())
}

/// The cause of an error if one of her hooks has refused.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
struct HookRefusal(String);

fn refused(hook: &str, words: &str) -> Error {
    let message =
        format!("Your {hook} hook refuses the change, so nothing was proposed.\n  {words}");
    let advice = "fix what the hook refuses, and run the command again";
    Error::of(Code::Transport, HookRefusal(message.trim_end().to_owned()))
        .hint(advice)
        .details(serde_json::json!({ "hook": hook }))
}

/// Returns whether one of her hooks has caused an error.
pub(super) fn is_refusal(error: &Error) -> bool {
    std::error::Error::source(error).is_some_and(|cause| cause.is::<HookRefusal>())
}
