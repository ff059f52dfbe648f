//! The landings that a working tree holds up, in a clone without a remote (`ledger-spec/duties.md`,
//! "Work in the way").
//!
//! Whoever fails to land records only which move it has tried. Readers look at the working tree
//! themselves, so a record says nothing once the ref has moved or the way is clear.

use std::path::{Path, PathBuf};

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::{self, shell_path};
use git_quorum_repository::repo::{Repo, TreeObstacle};
use serde::{Deserialize, Serialize};

use crate::error::Result;

/// A decided move of a branch that only the owner of a working tree can let happen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BlockedLanding {
    pub name: RefName,
    /// One sentence in one line that names the working tree and the files. It needs no quoting.
    pub reason: String,
    /// What the owner of that working tree does. It destroys nothing, and is not for agents.
    pub hint: Hint,
}

/// A move of a checked-out branch that somebody has tried.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TriedMove {
    pub name: RefName,
    pub from: Option<Oid>,
    /// `None` for a rewrite or a deletion, which no working tree follows.
    pub forward_to: Option<Oid>,
}

/// Returns the landings that are blocked now. If none was tried in vain, this opens one file.
pub fn blocked_landings(repo: &Repo) -> Vec<BlockedLanding> {
    // A working tree that cannot be read fails the next landing, which reports the cause.
    let blocked = recorded(repo).into_iter().map(|tried| tried.blocked(repo));
    blocked.filter_map(|found| found.ok().flatten()).collect()
}

/// Records the moves that have just failed, and forgets those of refs that have moved. The caller
/// holds the clone's lock for landings.
pub(crate) fn record_failed_moves(repo: &Repo, failed: Vec<TriedMove>) {
    let before = recorded(repo);
    let mut moves = before.clone();
    moves.retain(|old| {
        let is_replaced = failed.iter().any(|tried| tried.name == old.name);
        !is_replaced && matches!(old.is_pending(repo), Ok(true))
    });
    moves.extend(failed);
    if moves.is_empty() && !before.is_empty() {
        // A record that stays says nothing, because its ref has moved.
        let _ = std::fs::remove_file(path(repo));
    } else if moves != before
        && let Ok(bytes) = serde_json::to_vec(&moves)
    {
        repo.write_cache(&path(repo), &bytes);
    }
}

/// A file that is missing or damaged records nothing, until the next attempt writes it again.
fn recorded(repo: &Repo) -> Vec<TriedMove> {
    let bytes = std::fs::read(path(repo)).unwrap_or_default();
    serde_json::from_slice(&bytes).unwrap_or_default()
}

fn path(repo: &Repo) -> PathBuf {
    repo.quorum_dir().join("blocked-landings.json")
}

impl TriedMove {
    fn is_pending(&self, repo: &Repo) -> Result<bool> {
        Ok(repo.read(self.name.as_str())? == self.from)
    }

    /// Returns `None` unless the move needs the owner of a working tree now.
    pub(crate) fn blocked(&self, repo: &Repo) -> Result<Option<BlockedLanding>> {
        let name = self.name.as_str();
        if !self.is_pending(repo)? || repo.has_remotes()? {
            return Ok(None);
        }
        let Some(top) = repo.checked_out()?.remove(name) else {
            return Ok(None);
        };
        let blocked = |why: &str, hint| BlockedLanding {
            name: self.name.clone(),
            reason: reason(&self.name, &top, why),
            hint,
        };
        let Some(to) = self.forward_to else {
            let why = "its files do not follow a rewrite or a deletion";
            return Ok(Some(blocked(why, leave_branch(&top))));
        };
        let Some(obstacle) = repo.obstacle_to(name, to)? else {
            return Ok(None);
        };
        Ok(way_out(&top, &obstacle).map(|hint| blocked(&obstacle.to_string(), hint)))
    }
}

/// Says why a branch does not move in the working tree at `top`.
pub(crate) fn reason(name: &RefName, top: &Path, why: &str) -> String {
    let branch = quote::line(name.short());
    format!("{branch} cannot move in {}: {why}.", quote::path(top))
}

fn leave_branch(top: &Path) -> Hint {
    if !top.exists() {
        return Hint::command("git worktree prune");
    }
    Hint::after(
        "to leave the branch until the change has landed",
        format!("git -C {} switch --detach", shell_path(top)),
    )
}

/// Returns `None` for an obstacle that passes by itself, or that is not in the working tree.
fn way_out(top: &Path, obstacle: &TreeObstacle) -> Option<Hint> {
    let git = format!("git -C {}", shell_path(top));
    Some(match obstacle {
        TreeObstacle::Files(files) => {
            let words = Vec::from_iter(files.iter().map(|file| shell_path(file)));
            // `--all` also saves the untracked and the ignored ones among these files.
            Hint::after(
                "move these files away, or keep your versions in a stash",
                format!("{git} stash push --all -- {}", words.join(" ")),
            )
        }
        TreeObstacle::Unfinished => Hint::after(
            "finish that command or abort it; Git says how",
            format!("{git} status"),
        ),
        TreeObstacle::Locked(lock) => Hint::words(format!(
            "let the command of Git that runs there end; if none runs, remove {}",
            quote::path(lock)
        )),
        TreeObstacle::SeveralTrees => Hint::after(
            "switch all but one of them to another branch; to list them",
            "git worktree list",
        ),
        TreeObstacle::Removed | TreeObstacle::OtherTree => leave_branch(top),
        TreeObstacle::Edits
        | TreeObstacle::Busy
        | TreeObstacle::OtherCommits
        | TreeObstacle::Git(_) => return None,
    })
}
