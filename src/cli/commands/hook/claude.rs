//! The hook that Claude Code runs when a conversation starts, and after each of its turns.

use std::ffi::OsString;
use std::path::Path;

use git_quorum_repository::repo::{Environment, Repo};
use git_quorum_team::agent_program::{Agent, sentence};
use git_quorum_team::delivery::mailbox::await_turn;

use crate::cli::{CommandResult, Reply, environment};

/// Waits until a change of the conversation needs it, and prints the sentence. `args` has the process id
/// of Claude Code.
pub(super) fn wait(args: &[OsString]) -> CommandResult {
    let program = args.first().and_then(|id| id.to_str()?.parse().ok());
    let (
        Some(Agent {
            conversation: Some(conversation),
            is_attended: true,
            ..
        }),
        Some(program),
    ) = (environment::coding_agent(), program)
    else {
        return Ok(Reply::silent());
    };
    let repo = Repo::of_user(Path::new("."), Environment::of_process())?;
    let changes = await_turn(&repo, &conversation, program)?;
    Reply::new(
        (),
        Vec::from_iter(changes.into_iter().map(sentence)).join("\n"),
    )
}
