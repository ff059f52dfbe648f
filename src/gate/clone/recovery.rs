//! The commands that save her work after a refusal. Git changes files, the index and other refs before
//! it asks the hook, so they depend on the command that was stopped.

use super::state::unreadable;
use super::transaction::{NewValue, Update};
use crate::gate::commands::PushedRef;
use crate::gate::refusal::{Refusal, RefusalCode};
use crate::id::Oid;
use crate::quote::shell_word;
use crate::repo::{Repo, RepoError};

/// How many paths a command names at most.
const NAMED_PATHS: usize = 20;

/// Returns the command that puts a refused commit on a new branch.
pub(super) fn keeping_command(repo: &Repo, name: &str, commit: Oid) -> Result<String, Refusal> {
    let (whole, commit) = (commit, commit.short());
    let switch = format!("git switch -c NAME {commit}");
    match repo.head().map_err(unreadable)? {
        Some(head) if head == name => {}
        None if repo.is_merging() => return Ok(format!("git rebase --abort && {switch}")),
        _ => return Ok(switch),
    }
    if repo.is_applying_patches() {
        return Ok("git checkout -b NAME && git am --continue".to_owned());
    }
    // The files are those of the commit already, and Git would refuse to check them out. After a
    // cherry-pick or a revert it refuses `switch` too.
    let create = if repo.is_picking() {
        "checkout -b"
    } else {
        "switch -c"
    };
    let mut command = format!("git {create} NAME && ");
    if matches!(repo.resolve("MERGE_HEAD"), Ok(Some(_))) {
        // Git switches no branch during a merge. The commit has all that is staged.
        command.insert_str(0, "git reset -q && ");
    }
    if repo.is_committing_paths() {
        // A plain reset would drop what else she has staged.
        command += &index_command(repo, whole).map_err(unreadable)?;
    } else {
        command += &format!("git reset -q {commit}");
    }
    if let Some(sequence) = repo.unfinished_sequence() {
        command += &format!(" && git {sequence} --continue");
    }
    Ok(command)
}

/// Returns the command that moves the branch to a commit, and the index only where that differs.
fn index_command(repo: &Repo, commit: Oid) -> Result<String, RepoError> {
    let paths = repo
        .objects()?
        .changed_paths(repo.resolve("HEAD")?, Some(commit))?;
    let reset = format!("git reset -q --soft {}", commit.short());
    if paths.is_empty() || paths.len() > NAMED_PATHS {
        // This fails if she had staged another version of one of them.
        return Ok(format!(
            "git read-tree -mi HEAD {} && {reset}",
            commit.short()
        ));
    }
    let words = paths
        .iter()
        .map(|it| shell_word(&format!(":/{}", String::from_utf8_lossy(it))));
    Ok(format!(
        "{reset} && git reset -q -- {}",
        Vec::from_iter(words).join(" ")
    ))
}

/// Returns whether a commit would take the place of the one that the checked-out branch has.
pub(super) fn is_amend(repo: &Repo, moved: &PushedRef) -> Result<bool, RepoError> {
    let (Some(old), Some(new)) = (moved.old, moved.new) else {
        return Ok(false);
    };
    let objects = repo.objects()?;
    Ok(repo.head()?.as_ref() == Some(&moved.name)
        && objects.parents(old)? == objects.parents(new)?)
}

/// Adds how to put the files back, if Git may have changed them already: a fast-forward and a hard
/// reset change the files before they ask the hook.
pub(super) fn with_undo_hint(
    repo: &Repo,
    refusal: Refusal,
    update: &Update,
    action: &str,
) -> Refusal {
    let NewValue::Object(commit) = update.new else {
        return with_rename_hint(repo, refusal, &update.name);
    };
    let is_checked_out = repo
        .head()
        .is_ok_and(|it| it.as_ref() == Some(&update.name));
    let when = if action.starts_with("merge") || action.starts_with("pull") {
        ""
    } else if refusal.code == RefusalCode::WentBack && is_checked_out {
        "after git reset --hard, "
    } else {
        return refusal;
    };
    // `git reset --merge` would also throw away what is staged.
    let mut undo = format!(
        "{when}to put the files back: git read-tree -mu {} HEAD",
        commit.short()
    );
    if matches!(repo.resolve("MERGE_AUTOSTASH"), Ok(Some(_))) {
        // Her edits are in no list, and the next pull would overwrite them.
        undo += " && git merge --quit && git stash pop";
    }
    if refusal.next.is_some() {
        undo += "\nor, to go on with that commit:";
    }
    let help = if refusal.help.is_empty() {
        undo
    } else {
        format!("{}\n{undo}", refusal.help)
    };
    Refusal { help, ..refusal }
}

/// `git branch -M NAME main` deletes the branch NAME before the hook can refuse the new `main`.
fn with_rename_hint(repo: &Repo, refusal: Refusal, name: &str) -> Refusal {
    match repo.commit_of_renamed_branch() {
        Some(commit) if repo.read(name).is_ok_and(|it| it != Some(commit)) => refusal
            .with_help("if you were renaming a branch, Git has deleted it; this brings it back")
            .then(format!("git switch -c NAME {}", commit.short())),
        _ => refusal,
    }
}
