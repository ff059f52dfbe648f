//! Judges a branch in pull-request mode in a clone (`ledger-spec/pull-requests.md`, section 11).
//! The branch follows whatever the forge has, and gets no commits here.

use git_quorum_core::id::Oid;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::Repo;

use super::keeper;
use super::recovery::{Stopped, is_amend, with_merge_abort, with_proposal, with_undo};
use super::state::{tracking, unreadable};
use crate::commands::PushedRef;
use crate::forge_branch::REASON;
use crate::refusal::{Refusal, RefusalCode};
use crate::scene::Scene;

/// Returns the remote that is the forge of a branch. Without a panel, that is the remote which the
/// branch tracks, or `origin`. Returns `None` if the clone has no such remote.
pub(super) fn forge_of(repo: &Repo, name: &str) -> Result<Option<String>, Refusal> {
    if let Some(remote) = keeper::rules(repo)?.forge(repo)? {
        return Ok(Some(remote));
    }
    let key = format!("branch.{}.remote", short_name(name));
    let tracked = repo.config(&key).map_err(unreadable)?;
    let remote = tracked.unwrap_or_else(|| "origin".to_owned());
    if repo.remote_exists(&remote).map_err(unreadable)? {
        Ok(Some(remote))
    } else {
        Ok(None)
    }
}

/// Allows a move to the value that the forge was last seen to hold, or to one of `seen`, which are
/// those of the ledger's remote. The move may go backwards.
pub(super) fn judge_move(
    repo: &Repo,
    scene: &Scene<'_>,
    moved: &PushedRef,
    seen: &[Oid],
    stopped: Stopped,
) -> Result<(), Refusal> {
    let name = &moved.name;
    let refuse = |help: &str| Refusal::new(RefusalCode::NoProposal, REASON, help).about(name);
    let Some(new) = moved.new else {
        return Err(refuse(
            "keep the branch, and update it with git pull --ff-only",
        ));
    };
    if seen.contains(&new) || on_forge(repo, name)? == Some(new) {
        return Ok(());
    }
    if goes_back(repo, moved.old, new) {
        let refusal = refuse("to undo a change, revert it on another branch");
        return Err(with_undo(repo, refusal, name, new, stopped));
    }
    if matches!(is_amend(repo, moved), Ok(true)) {
        let help = "its commits cannot be amended; make a new one on a branch, and open a pull \
                    request or run git quorum propose --wait";
        return Err(refuse(help).then("git switch -c NAME"));
    }
    let help =
        "open a pull request or propose the commit; if the forge has merged it, run git fetch";
    Err(with_proposal(
        repo,
        scene,
        refuse(help),
        name,
        new,
        stopped,
    )?)
}

/// Returns the refusal of a merge commit on the branch.
pub(super) fn merge_refusal(scene: &Scene<'_>, name: &str, forge: &str) -> Refusal {
    let fetched = shell_word(&format!("{forge}/{}", short_name(name)));
    let help = format!(
        "if the forge has rewritten the branch, follow it: git reset --keep {fetched}\n\
         otherwise open a pull request, or propose the other branch"
    );
    let refusal = Refusal::new(RefusalCode::NoProposal, REASON, help).about(name);
    with_merge_abort(refusal.then(scene.propose_command(name, "BRANCH")))
}

/// Returns the value of the branch that was last fetched from the forge.
fn on_forge(repo: &Repo, name: &str) -> Result<Option<Oid>, Refusal> {
    match forge_of(repo, name)?.and_then(|forge| tracking(&forge, name)) {
        Some(fetched) => repo.read(&fetched).map_err(unreadable),
        None => Ok(None),
    }
}

/// Returns whether `new` is an ancestor of `old`. This only chooses a hint, so a history that cannot
/// be read counts as a move forward.
fn goes_back(repo: &Repo, old: Option<Oid>, new: Oid) -> bool {
    let (Some(old), Ok(objects)) = (old, repo.objects()) else {
        return false;
    };
    objects.is_ancestor(new, old).unwrap_or(false)
}

fn short_name(name: &str) -> &str {
    name.strip_prefix("refs/heads/").unwrap_or(name)
}
