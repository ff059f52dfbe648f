//! The environment and the output of commands that run on proposed files.

use std::ffi::{OsStr, OsString};
use std::io::Write as _;
use std::time::Duration;

use crate::client::Error;
use crate::client::reviewer::isolation::Host;
use crate::client::runtime::jobs::RunOptions;
use crate::quote;

/// How many seconds a command may run by default.
pub const TIMEOUT: u64 = 3600;

/// After how many bytes a line of output is broken.
const LINE_BYTES: usize = 1 << 16;

/// Variables that a command gets without `--env`. None of them leads to a secret.
const HARMLESS: [&str; 6] = ["PATH", "LANG", "LC_ALL", "TERM", "TZ", "RUSTUP_HOME"];

/// How a check runs: with few variables, and those of `--env`.
pub fn check_options(asked: &[OsString], seconds: u64) -> RunOptions {
    RunOptions {
        environment: environment(asked),
        time_limit: Duration::from_secs(seconds),
        scratch: std::env::temp_dir(),
    }
}

/// How a trial runs: with the user's variables, except `GIT_*`, which would lead to the user's
/// repository.
pub fn trial_options(seconds: u64) -> RunOptions {
    RunOptions {
        environment: std::env::vars_os()
            .filter(|(name, _)| !name.as_encoded_bytes().starts_with(b"GIT_"))
            .collect(),
        time_limit: Duration::from_secs(seconds),
        scratch: std::env::temp_dir(),
    }
}

/// What this process provides to reviewer programs and to the checks of a panel.
pub fn host(is_unconfined: bool) -> Result<Host, Error> {
    let program = std::env::current_exe();
    Ok(Host {
        program: program.map_err(|error| Error::file("git-quorum".as_ref(), error))?,
        environment: std::env::vars_os().collect(),
        options: check_options(&[], TIMEOUT),
        secrets: super::confining::secrets_of_user(),
        is_unconfined,
    })
}

/// The variables that the command gets.
fn environment(asked: &[OsString]) -> Vec<(OsString, OsString)> {
    let mut variables: Vec<_> = HARMLESS
        .iter()
        .filter_map(|name| inherited(OsStr::new(name)))
        .collect();
    // The toolchains of rustup are in the home, which the command does not get.
    let toolchains = std::env::home_dir().map(|home| home.join(".rustup"));
    if let Some(directory) = toolchains.filter(|directory| directory.is_dir())
        && std::env::var_os("RUSTUP_HOME").is_none()
    {
        variables.push(("RUSTUP_HOME".into(), directory.into()));
    }
    for text in asked {
        match text.to_str().and_then(|text| text.split_once('=')) {
            Some((name, value)) => variables.push((name.into(), value.into())),
            None => variables.extend(inherited(text)),
        }
    }
    variables
}

/// A variable of this process with its value. `None` if it is not set.
fn inherited(name: &OsStr) -> Option<(OsString, OsString)> {
    Some((name.to_owned(), std::env::var_os(name)?))
}

/// Prints the output of a command to standard error, behind bars. Proposed code writes that output,
/// so it must not pass for a line of our output.
#[derive(Default)]
pub struct QuotedOutput {
    line: Vec<u8>,
}

impl QuotedOutput {
    pub fn print(&mut self, piece: &[u8]) {
        for part in piece.split_inclusive(|byte| *byte == b'\n') {
            self.line.extend_from_slice(part);
            if part.ends_with(b"\n") || self.line.len() >= LINE_BYTES {
                self.end_line();
            }
        }
    }

    fn end_line(&mut self) {
        let text = quote::line(String::from_utf8_lossy(&self.line).trim_end());
        // A closed standard error must not prevent the output.
        let _ = writeln!(std::io::stderr(), "    | {text}");
        self.line.clear();
    }
}

impl Drop for QuotedOutput {
    fn drop(&mut self) {
        if !self.line.is_empty() {
            self.end_line();
        }
    }
}
