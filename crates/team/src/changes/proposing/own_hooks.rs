//! Shows a proposal to the author's own hooks (`ledger-spec/duties.md`, "The author's hooks and large
//! files").
//!
//! These hooks run neither for the commit that `start` makes nor for the ledger's entries.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::repo::{BranchPush, Repo};
use git_quorum_repository::store::commit_message;

use crate::changes::signing::draft::Wanted;
use crate::session::{Session, usual_remote};
use crate::{Code, Error, MemberClone, Result};

/// The setting that does for `propose` what `--no-verify` does for Git.
const SKIP_KEY: &str = "quorum.skipHooks";

/// The branch that hooks see if the commit is on none that she could push.
const STAND_IN_BRANCH: &str = "refs/heads/proposed-change";

/// Returns the remote that her `pre-push` hooks are told of. Returns `None` if no hook is to run.
pub(super) fn remote_for_hooks(session: &Session, in_use: Option<&str>) -> Result<Option<String>> {
    let repo = &session.repo;
    if repo.is_on(SKIP_KEY)? || !repo.has_foreign_pre_push_hook()? {
        return Ok(None);
    }
    let remote = match (in_use, usual_remote(repo)?) {
        (Some(remote), _) => remote.to_owned(),
        (None, Some(remote)) => remote,
        // She may name a remote for a later sync, and that runs no hook.
        (None, None) => return Ok(repo.remotes()?.pop_first()),
    };
    Ok(Some(session.peer(&remote)?.publishes_to(repo, &remote)?))
}

/// Shows a commit to her `pre-push` hooks as the push of the branch whose commit is `tip`. Fails if
/// they refuse it.
pub(super) fn check_push(session: &Session, remote: &str, commit: Oid, tip: Oid) -> Result<()> {
    let repo = &session.repo;
    let (_, charter) = session.charter()?;
    // Many hooks refuse every push to such a branch.
    let is_protected = |name: &str| {
        name.parse::<RefName>()
            .is_ok_and(|it| charter.protects(&it))
    };
    let branch = branch_at(repo, tip)?.filter(|it| !is_protected(it));
    let branch = branch.as_deref().unwrap_or(STAND_IN_BRANCH);
    // Hooks also look at the name of the local ref. A squash has none.
    let source = match repo.read(branch)? {
        Some(tip) if tip == commit => branch.to_owned(),
        _ => commit.to_string(),
    };
    let push = BranchPush {
        remote,
        source: &source,
        commit,
        branch,
    };
    match repo.refusal_of_push(&push)? {
        Some(words) => Err(refused("pre-push", &words)),
        None => Ok(()),
    }
}

/// Returns a branch that ends at this commit, or else the one that is checked out.
fn branch_at(repo: &Repo, tip: Oid) -> Result<Option<String>> {
    let head = repo.head()?;
    if repo.resolve("HEAD")? == Some(tip) {
        return Ok(head);
    }
    let mut branches = repo.list(&["refs/heads/"])?.into_iter();
    Ok(branches.find(|it| it.1 == tip).map(|it| it.0).or(head))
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
        .lasting()
        .hint(advice)
        .details(serde_json::json!({ "hook": hook }))
}

/// Returns whether one of her hooks has caused an error.
pub(super) fn is_refusal(error: &Error) -> bool {
    std::error::Error::source(error).is_some_and(|cause| cause.is::<HookRefusal>())
}
