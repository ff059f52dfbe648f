//! The variables and time limits of commands that run on proposed files.

use std::ffi::{OsStr, OsString};
use std::time::Duration;

use crate::client::Error;
use crate::client::runtime::jobs::RunOptions;
use crate::reviewer::isolation::Host;

/// How many seconds a command may run by default.
pub const TIMEOUT: u64 = 3600;

/// Variables that a command gets without `--env`. None of them leads to a secret.
const ALWAYS_INHERITED: [&str; 9] = [
    "PATH",
    "LANG",
    "LC_ALL",
    "LC_CTYPE",
    "TERM",
    "TZ",
    "USER",
    "LOGNAME",
    "RUSTUP_HOME",
];

/// How a check runs: with few variables, and those of `--env`.
pub fn check_options(env_args: &[OsString], seconds: u64) -> RunOptions {
    RunOptions {
        environment: environment(env_args),
        time_limit: Duration::from_secs(seconds),
        scratch: std::env::temp_dir(),
    }
}

/// How `try` runs a command: with the user's variables, except `GIT_*`, which would lead to the
/// user's repository.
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
    let program = super::environment::program();
    Ok(Host {
        program: program.map_err(|error| Error::file("git-quorum".as_ref(), error))?,
        environment: std::env::vars_os().collect(),
        options: check_options(&[], TIMEOUT),
        secrets: super::confining::secrets_of_user(),
        is_unconfined,
    })
}

/// Without `HOME`, the standard library looks up the account, which can crash a static glibc.
fn home_directory() -> Option<std::path::PathBuf> {
    if cfg!(target_feature = "crt-static") && std::env::var_os("HOME")?.is_empty() {
        return None;
    }
    std::env::home_dir()
}

/// Returns the variables of a check. Each of `env_args` is `NAME` or `NAME=VALUE`.
fn environment(env_args: &[OsString]) -> Vec<(OsString, OsString)> {
    let mut variables: Vec<_> = ALWAYS_INHERITED
        .iter()
        .filter_map(|name| inherited(OsStr::new(name)))
        .collect();
    // The toolchains of rustup are in the home, which the command does not get.
    let toolchains = home_directory().map(|home| home.join(".rustup"));
    if let Some(directory) = toolchains.filter(|directory| directory.is_dir())
        && std::env::var_os("RUSTUP_HOME").is_none()
    {
        variables.push(("RUSTUP_HOME".into(), directory.into()));
    }
    for text in env_args {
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
