//! The commands that save the user's work after a refusal. Git changes files, the index and other refs before
//! it asks the hook, so they depend on the command that was stopped.

use git_quorum_core::id::Oid;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::{Repo, RepoError};

use super::merge::Merge;
use super::state::unreadable;
use super::transaction::{NewValue, Update};
use crate::commands::PushedRef;
use crate::refusal::{NextCommand, Refusal, RefusalCode};
use crate::scene::Scene;

/// How many paths a command names at most.
const NAMED_PATHS: usize = 20;

/// The kind of Git command that a hook has stopped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stopped {
    /// A merge or a pull. Its commits exist elsewhere, so undoing it loses nothing.
    Merge,
    /// Any other command. It may have made a commit that no branch has.
    Other,
}

impl Stopped {
    /// Reads the value of `GIT_REFLOG_ACTION`.
    pub(crate) fn of(repo: &Repo, action: &str) -> Self {
        // The rebase of a pull makes new commits.
        if (action.starts_with("merge") || action.starts_with("pull")) && !is_rebasing(repo) {
            Self::Merge
        } else {
            Self::Other
        }
    }
}

fn is_rebasing(repo: &Repo) -> bool {
    repo.is_merging() && matches!(repo.head(), Ok(None))
}

/// Adds how to propose a refused commit. One that may be new is put on a branch first.
pub(super) fn with_proposal(
    repo: &Repo,
    scene: &Scene<'_>,
    refusal: Refusal,
    name: &str,
    commit: Oid,
    stopped: Stopped,
) -> Result<Refusal, Refusal> {
    // A refused tag has changed no file, and its object stays.
    if stopped == Stopped::Merge || !name.starts_with("refs/heads/") {
        let propose = scene.propose_command(name, &commit.short());
        return Ok(with_step(refusal, "to ask for approval", propose));
    }
    let keep = keeping_command(repo, name, commit)?;
    let propose = scene.propose_command(name, "");
    let words = "nothing is lost; this keeps your work on a new branch, and proposes it";
    Ok(with_step(refusal, words, format!("{keep} && {propose}")))
}

/// Makes `command` the one next step. An earlier step moves into the help.
fn with_step(mut refusal: Refusal, words: &str, command: String) -> Refusal {
    if let Some(NextCommand::Here(later)) = &refusal.next {
        refusal.help += &format!(": {later}");
    }
    refusal.help += &format!("\n{words}");
    refusal.then(command)
}

/// Returns the command that puts a refused commit on a new branch.
fn keeping_command(repo: &Repo, name: &str, commit: Oid) -> Result<String, Refusal> {
    let (whole, commit) = (commit, commit.short());
    let switch = format!("git switch -c NAME {commit}");
    if is_rebasing(repo) {
        return Ok(format!("git rebase --abort && {switch}"));
    }
    if repo.head().map_err(unreadable)?.as_deref() != Some(name) {
        return Ok(switch);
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

/// Adds the way back from what Git did before it asked the hook.
pub(super) fn with_way_back(
    repo: &Repo,
    refusal: Refusal,
    update: &Update,
    stopped: Stopped,
) -> Refusal {
    let NewValue::Object(commit) = update.new else {
        return with_rename_hint(repo, refusal, &update.name);
    };
    // The commit may be new, so the refusal says how to keep it.
    if stopped == Stopped::Other && refusal.code == RefusalCode::NoProposal {
        return refusal;
    }
    with_undo(repo, refusal, &update.name, commit, stopped)
}

/// Explains a refused move that merges a proposal, with the way back. `None` for other moves.
pub(super) fn for_merged_proposal(
    repo: &Repo,
    scene: &Scene<'_>,
    update: &Update,
    stopped: Stopped,
) -> Option<Refusal> {
    let NewValue::Object(commit) = update.new else {
        return None;
    };
    let is_by_hand = stopped == Stopped::Other;
    if is_by_hand
        && repo.squashed_commit().is_none()
        && !matches!(repo.resolve("MERGE_HEAD"), Ok(Some(_)))
    {
        return None;
    }
    let found = Merge::ending_in(repo, &update.name, commit)?.recognize(scene)?;
    let may_hold_work = is_by_hand && !found.is_exact;
    let mut refusal = found.after(|it| with_undo(repo, it, &update.name, commit, stopped));
    if may_hold_work && let Some(NextCommand::Here(command)) = &mut refusal.next {
        let branch = format!("refused-{}", commit.short());
        command.insert_str(0, &format!("git branch {branch} {commit} && "));
        refusal.help +=
            &format!("\nyour commit differs from the proposal, so the branch {branch} keeps it");
    }
    Some(refusal.about(&update.name))
}

/// Adds the command that undoes a refused move to `commit`, and keeps uncommitted work.
pub(super) fn with_undo(
    repo: &Repo,
    refusal: Refusal,
    name: &str,
    commit: Oid,
    stopped: Stopped,
) -> Refusal {
    if is_rebasing(repo) {
        return with_step(
            refusal,
            "first undo the rebase",
            "git rebase --abort".to_owned(),
        );
    }
    if !repo.head().is_ok_and(|it| it.as_deref() == Some(name)) {
        return refusal;
    }
    if matches!(repo.resolve("MERGE_HEAD"), Ok(Some(_))) {
        return with_merge_abort(refusal);
    }
    // This is what `git switch` does to the files. `git reset --merge` would drop what is staged.
    let mut undo = format!("git read-tree -qmu {} HEAD", commit.short());
    if stopped == Stopped::Other {
        // A hook cannot tell the kinds of reset apart. If only the index has changed, `read-tree`
        // fails without touching a file.
        return with_step(
            refusal,
            "if Git has changed your files, first put them back",
            format!("{undo} || git reset -q"),
        );
    }
    if matches!(repo.resolve("MERGE_AUTOSTASH"), Ok(Some(_))) {
        // The stashed edits are in no list yet, and the next pull would overwrite them.
        undo = format!("git merge --quit && {undo} && git stash pop");
    }
    with_step(
        refusal,
        "first undo what Git has done to your files; your own edits stay",
        undo,
    )
}

/// Adds the command that undoes a merge which Git has not committed.
pub(super) fn with_merge_abort(refusal: Refusal) -> Refusal {
    with_step(
        refusal,
        "first undo the merge; your own edits stay",
        "git merge --abort".to_owned(),
    )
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
