//! Advice for a command that fails inside the sandbox of an agent's program.
//!
//! No variable reliably shows a sandbox. So each refused write gets the advice, beside the usual one.

use std::path::PathBuf;

use super::{Failure, environment, shell};
use crate::client::Code;
use crate::quote;

/// The codes of failures that a refused write can cause.
const AFTER_WRITES: [Code; 6] = [
    Code::CannotWrite,
    Code::ExchangeIncomplete,
    Code::Git,
    Code::Incomplete,
    Code::SignState,
    Code::WriteFailed,
];

/// How a read-only mount, Seatbelt and Landlock refuse a write.
const REFUSALS: [&str; 3] = [
    "Read-only file system",
    "Operation not permitted",
    "Permission denied",
];

/// Adds the settings that help if a sandbox may have caused the failure.
pub fn with_advice(failure: Failure) -> Failure {
    let has_code = |code: &Code| failure.code == code.as_str();
    if has_code(&Code::Unreachable) && environment::is_offline_in_codex() {
        return failure.more_hint(
            "Codex's sandbox has no network: set network_access = true under \
             [sandbox_workspace_write] in its config.toml",
        );
    }
    let is_refused = REFUSALS.iter().any(|words| failure.mentions(words));
    // IO also stands for files that cannot be read.
    let is_write = AFTER_WRITES.iter().any(has_code)
        || (has_code(&Code::Io) && failure.mentions("Read-only file system"));
    if !is_refused || !is_write {
        return failure;
    }
    failure.more_hint(&format!(
        "in an agent's sandbox, allow writing to {}\n\
         the setting is sandbox_workspace_write.writable_roots in Codex, and \
         sandbox.filesystem.allowWrite in Claude Code",
        quote::paths(written_directories())
    ))
}

/// Returns every directory that commands write to, so that one change of the setting is enough.
fn written_directories() -> Vec<PathBuf> {
    let mut directories = Vec::from_iter(environment::state_root());
    if let Ok(repo) = shell::open_repo() {
        directories.push(repo.git_dir().to_owned());
        directories.push(repo.worktree_git_dir().to_owned());
        directories.extend(repo.cache_root());
    }
    directories.dedup();
    directories
}
