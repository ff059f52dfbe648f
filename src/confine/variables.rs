//! Sets the variables that make toolchains work in confinement.

use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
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

/// Adjusts the environment of a command that can only reach `read` and `write`.
pub(super) fn set(
    command: &mut Command,
    defaults: &[(OsString, OsString)],
    read: &[PathBuf],
    write: &[PathBuf],
) {
    for (name, value) in defaults {
        if env::var_os(name).is_none() {
            command.env(name, value);
        }
    }
    let is_writable = |name| path(name).is_some_and(|path| is_within(&resolve(&path), write));
    for name in OUTPUTS {
        if !is_writable(name) {
            command.env_remove(name);
        }
    }
    if let Some(cache) = path("XDG_CACHE_HOME").or_else(|| Some(path("HOME")?.join(".cache"))) {
        for (name, directory) in CACHES {
            if !is_writable(name) {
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
    if let Some(search_path) = reachable_search_path(&[read, write].concat()) {
        command.env("PATH", search_path);
    }
}

/// Returns `PATH` without the directories that the job cannot read.
///
/// Bash would find a program there, fail to execute it, and look no further.
fn reachable_search_path(reachable: &[PathBuf]) -> Option<OsString> {
    let is_reachable = |directory: &Path| {
        let resolved = resolve(directory);
        // The job may be allowed to read a single program.
        let has_allowed_file = |path: &PathBuf| path.parent() == Some(&resolved) && path.is_file();
        is_within(&resolved, reachable) || reachable.iter().any(has_allowed_file)
    };
    let all = env::var_os("PATH")?;
    let kept = env::split_paths(&all).filter(|directory| is_reachable(directory));
    env::join_paths(kept).ok()
}
