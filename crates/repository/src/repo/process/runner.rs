//! The runner: a shell command of the user that starts proposed code somewhere else, such as in a
//! container. Defines its arguments and its variables (`docs/reference/checks.md`, "A runner").

use std::ffi::OsString;
use std::path::Path;

use crate::repo::Environment;

/// The setting that names the runner. It is also the runner's name in the errors of the shell.
pub const RUNNER: &str = "quorum.runner";

/// The status with which Docker, Podman, `env` and `timeout` report an error of their own.
pub(super) const OWN_ERROR: i32 = 125;

/// The user's variables that lead to a container engine.
const ENGINE: [&str; 10] = [
    "CONTAINER_CONNECTION",
    "CONTAINER_HOST",
    "DOCKER_API_VERSION",
    "DOCKER_CERT_PATH",
    "DOCKER_CONFIG",
    "DOCKER_CONTEXT",
    "DOCKER_HOST",
    "DOCKER_TLS",
    "DOCKER_TLS_VERIFY",
    "XDG_RUNTIME_DIR",
];

/// Variables that name directories of this machine, which a container does not have.
const LOCAL: [&str; 5] = ["HOME", "PATH", "RUSTUP_HOME", "TMPDIR", "XDG_CACHE_HOME"];

/// Returns the words that come before a command, so that a runner starts it. Git starts an editor
/// in the same way.
pub fn runner_prefix(runner: &str) -> Vec<OsString> {
    let line = format!("{runner} \"$@\"");
    vec!["/bin/sh".into(), "-c".into(), line.into(), RUNNER.into()]
}

/// Splits words into a [`runner_prefix`] and the command. Returns `None` if they have no runner.
pub(super) fn split(words: &[OsString]) -> Option<(&[OsString], &[OsString])> {
    match words {
        [_, option, _, name, ..] if option == "-c" && name == RUNNER => words.split_at_checked(4),
        _ => None,
    }
}

/// Returns the variables with which a runner finds the user's engine, although its home is empty.
pub(super) fn user_variables(user: &Environment) -> Vec<(OsString, OsString)> {
    let mut variables = Vec::new();
    if let Some(home) = user.get("HOME") {
        variables.push(("QUORUM_USER_HOME".into(), home.into()));
        // The current context is there. A value of the user comes later, and wins.
        variables.push((
            "DOCKER_CONFIG".into(),
            Path::new(home).join(".docker").into(),
        ));
    }
    for name in ENGINE {
        variables.extend(user.get(name).map(|value| (name.into(), value.into())));
    }
    variables
}

/// Returns the options that pass variables on to a container, as in `-e LANG -e TOKEN`.
///
/// They have no values, because every user can read the arguments of a process.
pub(super) fn env_options<'a>(names: impl Iterator<Item = &'a OsString>) -> String {
    // The shell splits and expands the text, so only plain names are safe.
    let is_plain = |name: &str| {
        !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
    };
    let options: Vec<_> = names
        .filter_map(|name| name.to_str())
        .filter(|name| is_plain(name) && !LOCAL.contains(name))
        .map(|name| format!("-e {name}"))
        .collect();
    options.join(" ")
}
