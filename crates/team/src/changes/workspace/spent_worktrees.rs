//! Finds the worktrees that agents have left after their changes landed, and that hold no work
//! (`ledger-spec/duties.md`, "Printed commands").

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use git_quorum_core::id::Oid;
use git_quorum_repository::repo::Repo;

use super::stack_files::{BranchRecord, StackFiles};
use crate::session::settings::configured_member;
use crate::{Result, Session};

/// How many worktrees one command looks into. Each costs a few processes of Git.
const EXAMINED: usize = 20;

/// The ignored directories that tools make again, although they have no `CACHEDIR.TAG`.
const CACHES: [&str; 2] = ["__pycache__", "node_modules"];

/// Returns the top directories of the worktrees that can be removed without loss. Only the main
/// working tree gets any, because the others belong to agents.
pub fn spent_worktrees(session: &Session) -> Result<Vec<PathBuf>> {
    let repo = &session.repo;
    let mut spent = Vec::new();
    if repo.is_linked_worktree() || !repo.git_dir().join("worktrees").exists() {
        return Ok(spent);
    }
    let finished = finished_worktrees(session)?;
    if finished.is_empty() {
        return Ok(spent);
    }
    let landed = Vec::from_iter(session.protected_branches()?.into_values());
    for (git_dir, changes) in finished.into_iter().take(EXAMINED) {
        if let Some(tree) = repo.working_tree_at(&repo.top_of(&git_dir))?
            && tree.is_unlocked_worktree_of(repo)
            // A member's own worktree is where she goes on working.
            && configured_member(&tree)? == configured_member(repo)?
            && has_only_landed_commits(session, &tree, &changes, &landed)?
            && has_only_caches(&tree)?
        {
            spent.push(tree.work_dir().to_owned());
        }
    }
    Ok(spent)
}

/// A change that was proposed from a branch, and is decided.
struct Decided {
    record: BranchRecord,
    value: Oid,
}

/// Returns the changes of the existing worktrees that have only decided ones, by their git directories.
fn finished_worktrees(session: &Session) -> Result<BTreeMap<PathBuf, Vec<Decided>>> {
    let files = StackFiles::of(session);
    let mut finished = BTreeMap::<_, Vec<_>>::new();
    let mut busy = Vec::new();
    for record in files.branches()? {
        let Some(git_dir) = record.living_worktree(&session.repo).map(Path::to_owned) else {
            continue;
        };
        let id = files.present_id(record.change)?;
        match session.decided_value(id) {
            Some(value) => finished
                .entry(git_dir)
                .or_default()
                .push(Decided { record, value }),
            None if session.loaded.tally.is_withdrawn(id) => {}
            None => busy.push(git_dir),
        }
    }
    finished.retain(|git_dir, _| !busy.contains(git_dir) && git_dir.join("gitdir").exists());
    Ok(finished)
}

/// Returns whether a worktree is still on the branch of a landed change, and has no further commit.
fn has_only_landed_commits(
    session: &Session,
    tree: &Repo,
    changes: &[Decided],
    landed: &[Oid],
) -> Result<bool> {
    let has_landed = |commit| -> Result<bool> {
        for &value in landed {
            if session.loaded.objects().is_ancestor(commit, value)? {
                return Ok(true);
            }
        }
        Ok(false)
    };
    let Some(head) = tree.resolve("HEAD")? else {
        return Ok(false);
    };
    let branch = tree.head()?;
    for Decided { record, value } in changes {
        // On another branch, its agent has begun the next task.
        let is_its_branch = branch.as_ref().is_none_or(|name| *name == record.name);
        // A change can land as another commit than the one that was proposed.
        if is_its_branch && has_landed(*value)? && (head == record.tip || has_landed(head)?) {
            return Ok(true);
        }
    }
    Ok(false)
}

fn has_only_caches(tree: &Repo) -> Result<bool> {
    let files = tree.uncommitted()?;
    if tree.is_halfway() || !files.changed.is_empty() || !files.untracked.is_empty() {
        return Ok(false);
    }
    let unsaved = tree.unsaved_paths()?;
    Ok(unsaved.iter().all(|path| is_cache(tree.work_dir(), path)))
}

/// `path` is as `git status` prints it. The files of a directory that ignores itself come one by one.
fn is_cache(top: &Path, path: &str) -> bool {
    let Some((directory, _)) = path.rsplit_once('/') else {
        return false;
    };
    let mut directories = Path::new(directory).ancestors();
    directories.any(|directory| {
        directory.file_name().is_some_and(|name| {
            CACHES.iter().any(|cache| name == *cache)
                || top.join(directory).join("CACHEDIR.TAG").is_file()
        })
    })
}
