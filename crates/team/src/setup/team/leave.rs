//! Takes all that `team new`, `join` and later commands have put into a clone out of it.

use std::collections::BTreeSet;
use std::{fs, io};

use git_quorum_gate::install::Uninstalled;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{RefEdit, Repo, STACKS_DIR, remove_all};
use git_quorum_repository::wording::counted;

use super::keepsakes::{keep_ledger, keep_open_changes};
use super::recorded_paths;
use crate::changes::workspace::deliveries;
use crate::file::remove_if_present;
use crate::logs::LOG_REFS;
use crate::session::agreed_ledger::Agreement;
use crate::session::backend;
use crate::session::watch_mark::running_watchers;
use crate::setup::install::{Uninstall, uninstall};
use crate::{Answer, Code, Context, Error, Result, Session};

/// Shows that the user may take a clone out of its team, and wants to.
pub struct Consent(Option<Agreement>);

impl Consent {
    /// # Errors
    /// Unless `is_confirmed`, in the clone of a panel, and if a person has agreed to the ledger and
    /// does not confirm.
    pub fn ask(repo: &Repo, context: &Context, is_confirmed: bool) -> Result<Self> {
        backend::of(repo)?.check_may_leave()?;
        if !is_confirmed {
            let message = "This takes the ledger, the hooks and the settings out of this clone.";
            let hint = Hint::after("to confirm", "git quorum uninstall --all --yes");
            return Err(Error::new(Code::NotConfirmed, message).hint(hint));
        }
        Agreement::confirm(repo, context, None, "remove the ledger from this clone").map(Self)
    }
}

/// Removes the hooks, the ledger's refs, the settings, the caches, and the worktrees of `team new`
/// that hold no work. It first saves what exists nowhere else. Keys and sign states stay, because they
/// are outside the clone. It can be run again after a failure.
///
/// # Errors
/// While a watcher runs.
pub fn leave(repo: &Repo, context: &Context, consent: Consent) -> Result<Answer<Uninstalled>> {
    check_has_no_watcher(repo)?;
    let mut kept = Vec::from_iter(keep_ledger(repo, context)?);
    // A clone whose ledger does not open must be able to leave too, and the bundle has its refs.
    let session = Session::open(repo.clone(), context).ok();
    let mut answer = uninstall(repo, Uninstall::Clone)?;
    // Only now, because the hooks would refuse a new branch if a pattern protects all of them.
    if let Some(session) = session {
        kept.extend(keep_open_changes(&session)?);
    }
    let changes = &mut answer.view.changes;
    changes.extend(kept);
    changes.extend(remove_worktrees(repo)?);

    let refs = repo.list(&["refs/quorum/", LOG_REFS])?;
    if !refs.is_empty() {
        changes.push(format!(
            "deleted {} below refs/quorum/",
            counted(refs.len(), "ref")
        ));
        let deletions = refs.into_keys().map(|name| RefEdit::force(name, None));
        repo.transaction(&Vec::from_iter(deletions))?;
    }
    repo.remove_quorum_settings()?;
    changes.push("removed the settings quorum.*".to_owned());
    for directory in [repo.quorum_dir(), repo.git_dir().join(STACKS_DIR)] {
        // `uninstall` has named the hooks of others that it could not move out.
        if directory.join("hooks").exists() || directory.join("chained").exists() {
            changes.push(format!(
                "left {}, which has hooks of others",
                quote::path(&directory)
            ));
            continue;
        }
        match fs::remove_dir_all(&directory) {
            Ok(()) => changes.push(format!("removed {}", quote::path(&directory))),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(Error::file(&directory, error)),
        }
    }
    for cache in BTreeSet::from([repo.cache_folder()?, repo.common_cache()?]) {
        remove_all(&cache).map_err(|error| Error::file(&cache, error))?;
    }
    remove_if_present(&deliveries::file_of(repo)?)?;
    if let Consent(Some(agreement)) = consent {
        agreement.end()?;
    }
    Ok(answer)
}

pub fn check_has_no_watcher(repo: &Repo) -> Result<()> {
    if !running_watchers(repo).is_empty() {
        let message = "A watcher runs in this clone, and would fetch the ledger again.";
        let hint = Hint::after(
            "end it with Ctrl-C, or in the background with",
            "git quorum stop",
        );
        return Err(Error::new(Code::Locked, message).hint(hint));
    }
    Ok(())
}

/// Removes the worktrees that `team new` made, unless they may hold work. Returns a line about each.
fn remove_worktrees(repo: &Repo) -> Result<Vec<String>> {
    let mut lines = Vec::new();
    for path in repo.working_tree_paths()? {
        let Some(tree) = repo.working_tree_at(&path)? else {
            continue;
        };
        if !tree.is_linked_worktree() || !recorded_paths::is_recorded(repo, &tree)? {
            continue;
        }
        let is_spare = tree.worktree_git_dir() != repo.worktree_git_dir()
            && tree.is_unlocked_worktree_of(repo)
            && tree.unsaved_paths()?.is_empty()
            && tree.commits_on_no_branch()?.is_empty();
        if is_spare {
            repo.remove_worktree(&tree)?;
            lines.push(format!("removed the worktree {}", quote::path(&path)));
        } else {
            lines.push(format!(
                "left the worktree {}, which may hold work",
                quote::path(&path)
            ));
        }
    }
    Ok(lines)
}
