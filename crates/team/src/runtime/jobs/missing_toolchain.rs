//! Recognises a run that has failed because this machine lacks a toolchain
//! (`ledger-spec/steps.md`, "Running checks").
//!
//! A change that raises a version fails where its base passes, and its author can fix nothing.

use git_quorum_repository::quote;

use super::log::RunLog;
use crate::changes::checks::no_result::UnfitTools;
use crate::{Code, Error, Result};

/// How a tool's message begins, and the other texts that it contains. The beginning keeps out the
/// names of tests, and the messages that a test only quotes.
const MESSAGES: &[(&str, &[&str])] = &[
    // rustup, Cargo and rustc
    ("error: toolchain '", &["is not installed"]),
    ("error: '", &["is not installed for the toolchain"]),
    ("error: ", &["rustup/", "Read-only file system"]),
    ("error: ", &["rustup/", "Permission denied"]),
    ("error: could not download file from", &["/dist/"]),
    ("error: component download failed", &[]),
    ("error: rustc ", &["is not supported by the following"]),
    ("= note: the `", &["target may not be installed"]),
    // Go
    ("go: download go", &[]),
    ("go: ", &["requires go >= ", "GOTOOLCHAIN="]),
    // uv, Poetry and pip
    ("error: No interpreter found for", &[]),
    ("error: No download found for request", &[]),
    ("Poetry was unable to find a compatible version", &[]),
    ("ERROR: Package ", &["requires a different Python"]),
    // npm, Yarn and pnpm
    ("npm error code EBADENGINE", &[]),
    ("error ", &["The engine \"node\" is incompatible"]),
    ("", &["ERR_PNPM_UNSUPPORTED_ENGINE"]),
    // javac, also behind the prefix of Maven, and Gradle
    ("", &["error: release version ", " not supported"]),
    ("", &["error: invalid source release: "]),
    ("", &["error: invalid target release: "]),
    ("> Cannot find a Java installation on your machine", &[]),
    // CMake
    ("CMake ", &["or higher is required"]),
    // pyenv and its relatives, fnm, mise and asdf
    ("", &["env: version ", "' is not installed"]),
    ("error: Requested version", &["is not currently installed"]),
    ("mise ERROR", &["Failed to install"]),
    ("No preset version installed for command", &[]),
    ("No version is set for command", &[]),
];

/// Returns whether a line of output says that a toolchain is missing, or cannot be installed.
pub(crate) fn is_missing_toolchain(line: &str) -> bool {
    MESSAGES.iter().any(|(start, parts)| {
        line.trim_start().starts_with(start) && parts.iter().all(|part| line.contains(part))
    })
}

/// Fails if the output of a failed run blames a toolchain.
pub(super) fn refuse_missing_toolchain(log: &RunLog) -> Result<()> {
    let output = log.masked_log();
    let mut lines = output.as_str().lines();
    let Some(line) = lines.find(|line| is_missing_toolchain(line)) else {
        return Ok(());
    };
    let message = format!(
        "The tests need a toolchain that this machine lacks, so no result was signed: {}",
        quote::line(line.trim())
    );
    let error = Error::new(Code::NoCommand, message)
        .hint("install that toolchain, and run the check again")
        .caused_by(UnfitTools::MissingToolchain);
    Err(log.explain(error))
}
