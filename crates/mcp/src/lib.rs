//! Offers the daily commands of git-quorum as tools of the Model Context Protocol (MCP).
//!
//! Each call starts the `git-quorum` program and returns its text. So this crate knows no rule and
//! reads no key, and that program needs no asynchronous runtime.
#![warn(unreachable_pub)]

mod arguments;
mod call;
mod input;
mod pages;
mod program;
mod server;
mod tools;

use std::error::Error;
use std::ffi::OsString;
use std::io::{self, Write as _};
use std::path::Path;
use std::process::ExitCode;

use rmcp::ServiceExt as _;
use rmcp::service::ServerInitializeError;

use input::Input;
use program::Program;
use server::Server;

const USAGE: &str = "\
Offer git-quorum to an MCP client, over standard input and output

Usage: git-quorum-mcp [-C DIR]

Options:
  -C <DIR>       The member's clone [default: the current directory]
  -h, --help     Print help
  -V, --version  Print version";

/// Runs `git-quorum-mcp`. The first argument is the name of the program.
pub fn main(args: impl Iterator<Item = OsString>) -> ExitCode {
    let options: Vec<_> = args.skip(1).collect();
    let outcome = match options.as_slice() {
        [] => run(Path::new(".")),
        [flag, clone] if flag == "-C" => run(Path::new(clone)),
        [flag] if flag == "-h" || flag == "--help" => print(USAGE),
        [flag] if flag == "-V" || flag == "--version" => {
            print(concat!("git-quorum-mcp ", env!("CARGO_PKG_VERSION")))
        }
        _ => {
            eprintln!("error: unexpected arguments {options:?}\n\n{USAGE}");
            return ExitCode::from(2);
        }
    };
    if let Err(error) = outcome {
        eprintln!("error: {error}\nnext: git-quorum-mcp --help");
        return ExitCode::FAILURE;
    }
    ExitCode::SUCCESS
}

fn print(text: &str) -> Result<(), Box<dyn Error>> {
    Ok(writeln!(io::stdout(), "{text}")?)
}

/// Serves one client, until it closes the input or a signal arrives.
fn run(clone: &Path) -> Result<(), Box<dyn Error>> {
    if !clone.is_dir() {
        return Err(
            format!("{clone:?} is not a directory. Name the member's clone with -C.").into(),
        );
    }
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let outcome = runtime.block_on(async {
        tokio::select! {
            served = serve(Program::find(clone)) => served,
            signalled = end_signal() => Ok(signalled?),
        }
    });
    // Drops the open calls, which ends their commands. A plain drop would wait for more input.
    runtime.shutdown_background();
    outcome
}

async fn serve(program: Program) -> Result<(), Box<dyn Error>> {
    let (input, input_end) = Input::open();
    let server = Server::new(program, input_end);
    let service = match server.serve((input, tokio::io::stdout())).await {
        Ok(service) => service,
        Err(ServerInitializeError::ConnectionClosed(_)) => return Ok(()),
        Err(error) => return Err(error.into()),
    };
    service.waiting().await?;
    Ok(())
}

/// Waits for a signal that asks this process to end.
async fn end_signal() -> io::Result<()> {
    use tokio::signal::unix::{SignalKind, signal};

    let mut terminate = signal(SignalKind::terminate())?;
    let mut hangup = signal(SignalKind::hangup())?;
    tokio::select! {
        _ = terminate.recv() => Ok(()),
        _ = hangup.recv() => Ok(()),
        interrupted = tokio::signal::ctrl_c() => interrupted,
    }
}
