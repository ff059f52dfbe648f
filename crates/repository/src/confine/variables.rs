//! Sets the variables that make toolchains work in confinement.

use std::env;
use std::ffi::OsString;
use std::path::PathBuf;
use std::process::Command;

use super::caches::CACHES;
use super::paths::{is_within, resolve};

/// Variables that are removed if they name a place that the job cannot write. Their defaults work.
const OUTPUTS: &[&str] = &[
    "CARGO_TARGET_DIR",
    "GOPATH",
    "GOTMPDIR",
    "NPM_CONFIG_CACHE",
    "TEMP",
    "TMP",
    "XDG_CONFIG_HOME",
    "XDG_DATA_HOME",
    "XDG_RUNTIME_DIR",
    "XDG_STATE_HOME",
];

/// Returns the value of a variable. `None` if it is unset or empty.
pub(super) fn path(name: &str) -> Option<PathBuf> {
    let value = env::var_os(name).filter(|value| !value.is_empty());
    value.map(PathBuf::from)
}

fn is_writable(name: &str, write: &[PathBuf]) -> bool {
    path(name).is_some_and(|path| is_within(&resolve(&path), write))
}

/// Returns the place for the job's `XDG_RUNTIME_DIR`. `None` if it has one already, or no `TMPDIR`.
///
/// pnpm 12 locks its store there, or else in `/tmp`.
pub(super) fn missing_runtime_directory(write: &[PathBuf]) -> Option<PathBuf> {
    if is_writable("XDG_RUNTIME_DIR", write) {
        return None;
    }
    Some(path("TMPDIR")?.join(".run"))
}

/// Adjusts the environment of a command that can write only below `write`.
pub(super) fn set(command: &mut Command, defaults: &[(OsString, OsString)], write: &[PathBuf]) {
    for (name, value) in defaults {
        if env::var_os(name).is_none() {
            command.env(name, value);
        }
    }
    for name in OUTPUTS {
        if !is_writable(name, write) {
            command.env_remove(name);
        }
    }
    if let Some(cache) = path("XDG_CACHE_HOME").or_else(|| Some(path("HOME")?.join(".cache"))) {
        for (name, directory) in CACHES {
            if !is_writable(name, write) {
                command.env(name, cache.join(directory));
            }
        }
    }
    // Otherwise Go makes the directories of modules read-only, and the cache is hard to remove.
    let mut go_flags = OsString::from("-modcacherw");
    if let Some(others) = env::var_os("GOFLAGS") {
        go_flags.extend([" ".into(), others]);
    }
    command.env("GOFLAGS", go_flags);
}

/// The directories of `PATH` that the job can read, each as it is written and resolved.
///
/// In any other directory, Bash would find a program, fail to execute it, and look no further.
pub(super) struct SearchPath(Vec<(PathBuf, PathBuf)>);

impl SearchPath {
    /// Returns `None` if `PATH` is not set.
    pub(crate) fn within(reachable: &[PathBuf]) -> Option<Self> {
        let mut directories = Vec::new();
        for directory in env::split_paths(&env::var_os("PATH")?) {
            let resolved = resolve(&directory);
            // The job may be allowed to read a single program.
            let mut inside = reachable.iter().filter(|it| it.parent() == Some(&resolved));
            if is_within(&resolved, reachable) || inside.any(|path| path.is_file()) {
                directories.push((directory, resolved));
            }
        }
        Some(Self(directories))
    }

    /// Returns the value for the job. Call it after the mounts, because they can cover a link, such
    /// as that of fnm in `/run/user`.
    pub(crate) fn into_value(self) -> Option<OsString> {
        let directories = self.0.into_iter().map(|(written, resolved)| {
            if written.exists() || !resolved.exists() {
                written
            } else {
                resolved
            }
        });
        env::join_paths(directories).ok()
    }
}
