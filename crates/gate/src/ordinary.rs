//! What Git itself would refuse for refs that the gate has no say in.
//!
//! Needed when an atomic push has such refs beside refs of the gate's concern: one transaction must
//! move them all, so Git cannot check them.

use git_quorum_repository::repo::{
    CheckedOut, Objects, Repo, RepoError, ServerHook, valid_ref_name,
};

use super::commands::PushedRef;
use super::refusal::{Refusal, RefusalCode};
use super::worktrees;

/// The setting that says what a push to a branch that is checked out may do.
const DENY_KEY: &str = "receive.denyCurrentBranch";

/// Returns the branches that a push must not move. There are none if the server allows it.
pub(crate) fn held_branches(repo: &Repo) -> Result<CheckedOut, RepoError> {
    // Nearly every server is bare, and has no working tree to ask about.
    if repo.is_bare() && !repo.git_dir().join("worktrees").exists() {
        return Ok(CheckedOut::new());
    }
    if allows(repo, DENY_KEY)? {
        return Ok(CheckedOut::new());
    }
    repo.checked_out()
}

/// Whether a setting such as `receive.denyCurrentBranch` allows the update. An unset one denies it.
fn allows(repo: &Repo, key: &str) -> Result<bool, RepoError> {
    let value = repo.config(key)?.unwrap_or_default().to_ascii_lowercase();
    let allowing = ["ignore", "warn", "false", "no", "off", "0"];
    Ok(allowing.contains(&value.as_str()))
}

/// Refuses a ref update that receive-pack would refuse. Runs the repository's `update` hook.
///
/// `held` are the branches that working trees hold.
pub(super) fn check_like_git(
    repo: &Repo,
    objects: &Objects,
    held: &CheckedOut,
    pushed: &PushedRef,
) -> Result<(), Refusal> {
    // Git demands at least two parts below refs/.
    if !valid_ref_name(&pushed.name) || pushed.name.split('/').count() < 3 {
        return Err(refuse("Git does not accept a ref of this name"));
    }
    if let Some(new) = pushed.new
        && !objects
            .contains(new)
            .map_err(|error| refuse(error.to_string()))?
    {
        return Err(refuse(format!("object {new} is missing here")));
    }
    worktrees::refuse_if_held(held, &pushed.name)?;
    if pushed.name.starts_with("refs/heads/") {
        let problem = branch_problem(repo, objects, pushed);
        if let Some(problem) = problem.map_err(|error| refuse(error.to_string()))? {
            return Err(refuse(problem));
        }
    }
    run_update_hook(repo, pushed)
}

fn refuse(reason: impl Into<String>) -> Refusal {
    Refusal::new(RefusalCode::ServerSetting, reason, "")
}

/// Returns why the server's settings forbid this update of a branch, in Git's own words. `None` if
/// they allow it.
fn branch_problem(
    repo: &Repo,
    objects: &Objects,
    pushed: &PushedRef,
) -> Result<Option<&'static str>, RepoError> {
    match (pushed.old, pushed.new) {
        (Some(_), None) => {
            if repo.is_on("receive.denyDeletes")? {
                return Ok(Some("deletion prohibited"));
            }
            let is_current = repo.head()?.as_deref() == Some(&pushed.name)
                || repo.checked_out()?.contains_key(&pushed.name);
            if is_current && !allows(repo, "receive.denyDeleteCurrent")? {
                return Ok(Some("deletion of the current branch prohibited"));
            }
        }
        (Some(old), Some(new)) => {
            let only_forward = repo.is_on("receive.denyNonFastForwards")?;
            if only_forward && !objects.is_ancestor(old, new)? {
                return Ok(Some("non-fast-forward"));
            }
        }
        (None, _) => {}
    }
    Ok(None)
}

/// Runs the repository's own `update` hooks, as Git does for each ref.
fn run_update_hook(repo: &Repo, pushed: &PushedRef) -> Result<(), Refusal> {
    let no_object = repo.object_format().zero();
    let old = pushed.old.unwrap_or(no_object);
    let new = pushed.new.unwrap_or(no_object);
    let hook = ServerHook {
        event: "update",
        args: vec![pushed.name.clone(), old.to_string(), new.to_string()],
        input: Vec::new(),
        push_options: None,
    };
    match repo.run_server_hook(&hook) {
        Ok(true) => Ok(()),
        Ok(false) => Err(refuse("hook declined")),
        Err(error) => Err(refuse(format!("the update hook could not be run: {error}"))),
    }
}
