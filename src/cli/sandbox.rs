//! The sandboxes of agents' programs: advice after a failure that one may have caused.
//!
//! No variable shows every sandbox. So each refused write gets the advice, beside the usual one.

use std::path::PathBuf;

use git_quorum_repository::quote;
use git_quorum_repository::repo::{FileObstacle, Repo};
use git_quorum_team::approver::only_proposes;
use git_quorum_team::{Code, Identity, Session, WriteOptions, own_sign_state};

use super::{Failure, environment, presentation, shell};

/// The codes of failures that a refused write can cause.
const AFTER_WRITES: [Code; 6] = [
    Code::CannotWrite,
    Code::ExchangeIncomplete,
    Code::Git,
    Code::Incomplete,
    Code::SignState,
    Code::WriteFailed,
];

const CODEX_NETWORK: &str = "Codex's sandbox has no network: set network_access = true under \
                             [sandbox_workspace_write] in its config.toml";

/// Adds the settings that help if a sandbox may have caused the failure.
pub(crate) fn with_advice(failure: Failure) -> Failure {
    let has_code = |code: &Code| failure.code == code.as_str();
    let is_offline = environment::is_offline_in_codex();
    if is_offline && has_code(&Code::Unreachable) {
        return failure.more_hint(CODEX_NETWORK);
    }
    if is_offline && has_code(&Code::ServiceDown) {
        // The service may well run. Another one, started in here, would not help.
        return failure.blocked(CODEX_NETWORK);
    }
    if environment::proxy_of_sandbox().is_some() {
        if has_code(&Code::ServiceDown) {
            return failure.blocked("ask your user to run `git quorum start` outside the sandbox");
        }
        if has_code(&Code::AccessDenied)
            && failure.is_http_forbidden
            && let Ok(repo) = shell::open_repo()
            && let Ok(presentation) = presentation::of(&repo)
            && let Some(address) = presentation.local_server(&repo)
        {
            return failure.blocked(format!(
                "Claude Code's sandbox does not allow the service: add \"{address}\" to \
                 sandbox.network.allowedDomains in its settings"
            ));
        }
    }
    let is_refused = failure.obstacle.is_some_and(FileObstacle::forbids_access);
    // IO also stands for files that cannot be read.
    let is_write = AFTER_WRITES.iter().any(has_code)
        || (has_code(&Code::Io) && failure.obstacle == Some(FileObstacle::ReadOnly));
    if !is_refused || !is_write {
        return failure;
    }
    let advised = failure.more_hint(&format!(
        "in an agent's sandbox, allow writing to {}\n\
         the setting is sandbox_workspace_write.writable_roots in Codex, and \
         sandbox.filesystem.allowWrite in Claude Code",
        quote::paths(written_directories())
    ));
    if is_offline {
        return advised.more_hint(CODEX_NETWORK);
    }
    advised
}

/// Returns every directory that commands write to, so that one change of the setting is enough.
fn written_directories() -> Vec<PathBuf> {
    let Ok(repo) = shell::open_repo() else {
        return Vec::from_iter(environment::state_root());
    };
    // The whole directory of sign states has the keys of others, and the tester's caches are not hers.
    let of_author = directory_of_author(&repo);
    // This only words a hint about another error, so the usual place will do.
    let state = of_author
        .clone()
        .or(own_sign_state(&repo).unwrap_or_default());
    let mut directories = Vec::from_iter(state.or_else(|| environment::state_root().ok()));
    directories.retain(|state| !state.starts_with(repo.git_dir()));
    directories.push(repo.git_dir().to_owned());
    directories.push(repo.worktree_git_dir().to_owned());
    if of_author.is_none()
        && let Ok(presentation) = presentation::of(&repo)
    {
        directories.extend(presentation.directory_of_checks(&repo));
    }
    directories.dedup();
    directories
}

/// Returns the sign state of this working tree's member, if that member only proposes.
fn directory_of_author(repo: &Repo) -> Option<PathBuf> {
    let context = shell::context();
    let options = WriteOptions {
        member: std::env::var("GIT_QUORUM_MEMBER").ok(),
        ..WriteOptions::default()
    };
    // Any failure here leaves the advice for other members.
    let session = Session::open(repo.clone(), &context).ok()?;
    let identity = Identity::resolve(repo, &options).ok()?;
    if !only_proposes(session.charter().ok()?.1, &identity.member) {
        return None;
    }
    identity.sign_state_directory(&session, &context).ok()
}
