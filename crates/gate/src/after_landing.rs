//! Runs the hooks that follow a push, for the refs that landed by themselves.
//!
//! Git runs `post-receive` and `post-update` for the refs that a push names. Servers deploy and
//! notify from these hooks, so they must hear of every move of a protected ref.

use git_quorum_repository::repo::{Expect, RefEdit, Repo, ServerHook};

use super::push::ServerRepository;

/// Runs `post-receive` and `post-update` as a push of these refs would. Call this after the refs have
/// moved, and without the gate's lock: a hook can take long.
///
/// As in Git, the outcome of these hooks changes nothing. Returns a message for each hook that could
/// not be started.
pub fn run_hooks_after(
    server: &ServerRepository,
    landed: &[RefEdit],
    push_options: Option<&[String]>,
) -> Vec<String> {
    if landed.is_empty() {
        return Vec::new();
    }
    let repo = match Repo::open_in_hook(&server.git_dir) {
        Ok(repo) => repo,
        Err(error) => return vec![format!("post-receive did not run: {error}")],
    };
    let no_object = repo.object_format().zero();
    let mut lines = String::new();
    for edit in landed {
        let old = match edit.old {
            Expect::Is(oid) => oid,
            Expect::Absent | Expect::Any => no_object,
        };
        let new = edit.new.unwrap_or(no_object);
        lines.push_str(&format!("{old} {new} {}\n", edit.name));
    }
    let hooks = [
        ServerHook {
            event: "post-receive",
            args: Vec::new(),
            input: lines.into_bytes(),
            push_options,
        },
        ServerHook {
            event: "post-update",
            args: landed.iter().map(|edit| edit.name.clone()).collect(),
            input: Vec::new(),
            push_options: None,
        },
    ];
    let mut messages = Vec::new();
    for hook in hooks {
        if let Err(error) = repo.run_server_hook(&hook) {
            messages.push(format!("{} did not run: {error}", hook.event));
        }
    }
    messages
}
