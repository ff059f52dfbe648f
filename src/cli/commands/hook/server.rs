//! The hooks of a server: reads what Git sends, and answers in the form that Git expects.

use std::ffi::OsString;
use std::io::{BufReader, BufWriter};
use std::path::PathBuf;

use crate::cli::{CommandResult, Failure, Reply, clean};
use crate::client::Code;
use crate::gate::after_landing::run_hooks_after;
use crate::gate::commands::Push;
use crate::gate::pkt_line::PacketError;
use crate::gate::pre_receive::judge_early;
use crate::gate::proc_receive::converse;
use crate::gate::push::{ServerRepository, receive};
use crate::store::despite_damage;

/// Answers by the exit status. People read standard error.
///
/// The script names the process that receives the push if that is not the parent of this one.
pub fn pre_receive(args: &[OsString]) -> CommandResult {
    let push = Push::read(std::io::stdin().lock()).map_err(unavailable)?;
    let named = args.first().and_then(|arg| arg.to_str()?.parse().ok());
    let server = server(named.or_else(parent));
    match despite_damage(|| judge_early(&server, &push)) {
        Ok(()) => Reply::new((), ""),
        Err(messages) => {
            print(&messages);
            Err(Failure::silent())
        }
    }
}

/// Holds the conversation with receive-pack on standard output. People read standard error.
pub fn proc_receive() -> CommandResult {
    let server = server(parent());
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
    // The refs have moved, even if Git did not get the answer.
    print(&run_hooks_after(&server, &landed, options.as_deref()));
    messages.map_err(unavailable)?;
    Reply::new((), "")
}

/// The repository that Git starts the hook in. Git names it relative to that folder.
fn server(receiver: Option<u32>) -> ServerRepository {
    let git_dir = std::env::var_os("GIT_DIR");
    let namespace = std::env::var_os("GIT_NAMESPACE");
    ServerRepository {
        receiver,
        git_dir: git_dir.map_or_else(|| PathBuf::from("."), PathBuf::from),
        namespace: namespace.map(|name| name.to_string_lossy().into_owned()),
    }
}

/// Returns the process that has started this one. Git starts all hooks of a push from one process.
fn parent() -> Option<u32> {
    #[cfg(unix)]
    let parent = Some(std::os::unix::process::parent_id());
    #[cfg(not(unix))]
    let parent = None;
    parent
}

fn unavailable(error: PacketError) -> Failure {
    Failure::of_code(Code::GateUnavailable, error.to_string())
        .hint("the gate took nothing; the server's operator must look into it")
}

fn print(messages: &[String]) {
    for text in messages {
        eprintln!("{}", clean(text));
    }
}
