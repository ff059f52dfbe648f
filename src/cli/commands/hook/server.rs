//! The hooks of a server: reads what Git sends, and responds in the form that Git expects.

use std::ffi::OsString;
use std::io::{BufReader, BufWriter, Read as _};
use std::os::unix::process::parent_id;
use std::path::PathBuf;

use git_quorum_core::id::EntryId;
use git_quorum_gate::after_landing::run_hooks_after;
use git_quorum_gate::clone::updates;
use git_quorum_gate::commands::Push;
use git_quorum_gate::pre_receive::judge_early;
use git_quorum_gate::proc_receive::converse;
use git_quorum_gate::push::{ServerRepository, receive};
use git_quorum_gate::shadow::{Arrival, observe};
use git_quorum_gate::single_hook::{judge_push, judge_transaction};
use git_quorum_repository::store::despite_damage;
use git_quorum_team::{Code, rfc3339};

use crate::cli::{CommandResult, Failure, Reply, clean, shell};

/// The variables in which forges and web servers name the pusher.
const PUSHER: [&str; 5] = [
    "GITEA_PUSHER_NAME",
    "GL_USERNAME",
    "GOGS_AUTH_USER_NAME",
    "GL_USER",
    "REMOTE_USER",
];

/// Responds with the exit status. People read standard error.
///
/// The first argument is the id of the process that receives the push. The default is the parent.
pub(crate) fn pre_receive(args: &[OsString]) -> CommandResult {
    let push = Push::read(std::io::stdin().lock()).map_err(unavailable)?;
    let named = args.first().and_then(|arg| arg.to_str()?.parse().ok());
    let server = server(Some(named.unwrap_or_else(parent_id)));
    answer(despite_damage(|| judge_early(&server, &push)))
}

/// The whole gate of a forge. The script names the ledger.
pub(crate) fn pre_receive_alone(args: &[OsString]) -> CommandResult {
    let ledger = named_ledger(args)?;
    let push = Push::read(std::io::stdin().lock()).map_err(unavailable)?;
    answer(despite_damage(|| judge_push(&server(None), ledger, &push)))
}

/// The `reference-transaction` hook of a forge.
pub(crate) fn forge_transaction(args: &[OsString]) -> CommandResult {
    let ledger = named_ledger(args)?;
    let mut input = Vec::new();
    std::io::stdin()
        .read_to_end(&mut input)
        .map_err(unavailable)?;
    let prepared = updates(&input).map_err(unavailable)?;
    answer(despite_damage(|| {
        judge_transaction(&server(None), ledger, &prepared)
    }))
}

/// The `pre-receive` hook in shadow mode.
pub(crate) fn shadow(args: &[OsString]) -> CommandResult {
    let ledger = named_ledger(args)?;
    let push = Push::read(std::io::stdin().lock()).map_err(unavailable)?;
    let arrival = Arrival {
        time: rfc3339(shell::context().clock.entry_time()),
        pusher: PUSHER.iter().find_map(|name| std::env::var(name).ok()),
    };
    print(&despite_damage(|| {
        observe(&server(None), ledger, &push, &arrival)
    }));
    Reply::new((), "")
}

fn named_ledger(args: &[OsString]) -> Result<EntryId, Failure> {
    let ledger = args.first().and_then(|arg| arg.to_str()?.parse().ok());
    ledger.ok_or_else(|| unavailable("the hook's script names no ledger"))
}

fn answer(judged: Result<(), Vec<String>>) -> CommandResult {
    if let Err(messages) = judged {
        print(&messages);
        return Err(Failure::silent());
    }
    Reply::new((), "")
}

/// Holds the conversation with receive-pack on standard output. People read standard error.
pub(crate) fn proc_receive() -> CommandResult {
    // Git starts all hooks of a push from one process.
    let server = server(Some(parent_id()));
    let mut input = BufReader::new(std::io::stdin().lock());
    let mut output = BufWriter::new(std::io::stdout().lock());
    let (mut landed, mut options) = (Vec::new(), None);
    let messages = converse(&mut input, &mut output, |push| {
        let report = despite_damage(|| receive(&server, push));
        landed.clone_from(&report.landed);
        options.clone_from(&push.options);
        report
    });
    if let Ok(messages) = &messages {
        print(messages);
    }
    // The refs have moved, even if Git did not get the response.
    print(&run_hooks_after(&server, &landed, options.as_deref()));
    messages.map_err(unavailable)?;
    Reply::new((), "")
}

/// The repository that Git starts the hook in. Git names it relative to that directory.
fn server(receiver: Option<u32>) -> ServerRepository {
    let git_dir = std::env::var_os("GIT_DIR");
    let namespace = std::env::var_os("GIT_NAMESPACE");
    ServerRepository {
        receiver,
        git_dir: git_dir.map_or_else(|| PathBuf::from("."), PathBuf::from),
        namespace: namespace.map(|name| name.to_string_lossy().into_owned()),
    }
}

fn unavailable(error: impl ToString) -> Failure {
    Failure::of_code(Code::GateUnavailable, error.to_string())
        .hint("the gate accepted nothing; the server's operator must look into it")
}

fn print(messages: &[String]) {
    // GitLab's web pages show only the lines with this prefix.
    let is_for_web = std::env::var_os("GL_PROTOCOL").is_some_and(|protocol| protocol == "web");
    let prefix = if is_for_web { "GL-HOOK-ERR: " } else { "" };
    for text in messages {
        for line in clean(text).lines() {
            eprintln!("{prefix}{line}");
        }
    }
}
