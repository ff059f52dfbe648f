//! Branches that a push must not move, because a working tree of the server has them checked out.
//!
//! Gets these branches as data, and `ordinary.rs` finds them. Only the advice depends on the file
//! system.

use std::path::Path;

use git_quorum_repository::quote::shell_path;
use git_quorum_repository::repo::CheckedOut;

use super::refusal::{Refusal, RefusalCode};

/// Refuses to move a branch that a working tree holds.
pub(super) fn refuse_if_held(held: &CheckedOut, name: &str) -> Result<(), Refusal> {
    let Some(directory) = held.get(name) else {
        return Ok(());
    };
    let place = directory.display();
    let (reason, help) = if is_gone(directory) {
        (
            format!("{name} is checked out on this server, in {place}, which is gone"),
            "Git keeps the branch for that working tree; the server's operator must free it",
        )
    } else {
        (
            format!("{name} is checked out on this server, in {place}"),
            "its files there would not follow; the server's operator must free the branch",
        )
    };
    let refusal = Refusal::new(RefusalCode::CheckedOut, reason, help);
    Err(refusal.then_on_server(freeing_command(directory)))
}

/// Returns the command that frees the branch of a working tree, to run in the server's repository.
pub(crate) fn freeing_command(directory: &Path) -> String {
    if is_gone(directory) {
        return "git worktree prune".to_owned();
    }
    format!("git -C {} switch --detach", shell_path(directory))
}

/// Whether somebody removed a working tree without telling Git. A directory that cannot be read
/// counts as there.
fn is_gone(directory: &Path) -> bool {
    matches!(directory.try_exists(), Ok(false))
}
