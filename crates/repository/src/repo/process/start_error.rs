//! Why a program that a user named could not be started.

use std::ffi::OsStr;
use std::io::{self, ErrorKind};
use std::path::Path;

use super::environment::is_executable;
use crate::repo::text::clean_text;

/// `ENOEXEC`: the system's error number for a file that is not a program.
const NO_PROGRAM_FORMAT: i32 = 8;

/// The most characters of a program's name in a message.
const MAX_NAME_CHARS: usize = 200;

/// Why a program could not be started. `Display` says it in a sentence without a full stop.
#[derive(Debug, thiserror::Error)]
#[error("The command {program:?} could not be started: {why}")]
pub struct StartError {
    /// The program as the caller named it, without unprintable characters.
    program: String,
    why: String,
    /// `None` if the runner failed.
    source: Option<io::Error>,
}

impl StartError {
    /// Finds out why the system did not start a program in this working directory.
    pub(super) fn new(program: &OsStr, directory: &Path, source: io::Error) -> Self {
        Self {
            program: shown(program),
            why: why(program, directory, &source),
            source: Some(source),
        }
    }

    /// Creates the error for a program that the user's runner did not start.
    pub(super) fn of_runner(program: &OsStr, why: String) -> Self {
        Self {
            program: shown(program),
            why,
            source: None,
        }
    }

    /// Whether the user's runner failed, and not the system.
    pub fn is_of_runner(&self) -> bool {
        self.source.is_none()
    }
}

fn shown(program: &OsStr) -> String {
    let text = clean_text(&program.to_string_lossy());
    text.chars().take(MAX_NAME_CHARS).collect()
}

fn why(program: &OsStr, directory: &Path, source: &io::Error) -> String {
    let path = directory.join(program);
    let is_path = program.as_encoded_bytes().contains(&b'/');
    let why = match source.kind() {
        ErrorKind::NotFound if !is_path && path.is_file() => {
            "no directory in PATH has it; to run the proposed file of this name, write ./ before it"
        }
        ErrorKind::NotFound if !is_path => "no directory in PATH has a program of this name",
        ErrorKind::NotFound if path.is_file() => {
            "the file exists, but not the interpreter that its first line names"
        }
        ErrorKind::NotFound => "there is no such file",
        ErrorKind::PermissionDenied if is_path && path.is_dir() => "it is a directory",
        ErrorKind::PermissionDenied if !is_path || !is_executable(&path) => {
            "the file lacks its executable bit"
        }
        ErrorKind::PermissionDenied => {
            "this user may not run it, or its file system allows no programs"
        }
        _ if source.raw_os_error() == Some(NO_PROGRAM_FORMAT) => {
            "the file is neither a program for this machine nor a script that begins with #!"
        }
        _ => return source.to_string(),
    };
    why.to_owned()
}
