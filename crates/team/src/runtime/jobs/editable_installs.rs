//! Finds a Python that imports a working tree, as after `pip install -e .` in a shared environment.
//!
//! No variable names that tree, so the interpreter is asked. Node and the other toolchains take the
//! code of a project from the directory in which they run.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use git_quorum_repository::quote;
use git_quorum_repository::repo::{IsolatedCommand, Prepared, Repo};

use super::command::{CheckCommand, runner};
use super::job_environment::split_prefix;
use super::working_trees::WorkingTrees;
use crate::changes::checks::no_result::UnfitTools;
use crate::{Code, Error, Result};

/// Prints the directories from which Python imports.
const QUERY: &str = include_str!("editable_installs.py");
const QUERY_TIMEOUT: Duration = Duration::from_secs(30);
const QUERY_BYTES: usize = 1 << 20;

/// pip installs only a directory with one of these files.
const MANIFESTS: [&str; 2] = ["pyproject.toml", "setup.py"];

/// How many directories below the top such a file is looked for.
const DEPTH: usize = 2;

/// A command with one of these words gives the project an environment of its own. It may still start
/// the shared interpreter, as in `python3 -m venv`, but imports nothing of the project there.
const ISOLATING: [&str; 12] = [
    "conda",
    "hatch",
    "nox",
    "pdm",
    "pipenv",
    "pixi",
    "poetry",
    "tox",
    "uv",
    "uvx",
    "venv",
    "virtualenv",
];

/// Fails if a command would run with a Python that imports a working tree.
///
/// Each run asks again, because an agent may install its worktree at any time. A confined command
/// cannot read the tree, and a runner has its own Python.
pub(super) fn refuse_imported_tree(
    repo: &Repo,
    command: &CheckCommand,
    prepared: &Prepared,
    stop: &AtomicBool,
) -> Result<()> {
    let (prefix, own_words) = split_prefix(&command.request.command);
    if command.is_confined()
        || own_words.iter().any(is_isolating)
        || !has_manifest(prepared.path(), DEPTH)
        || runner(repo)?.is_some()
    {
        return Ok(());
    }
    let query = IsolatedCommand {
        command: [prefix, &query_words()].concat(),
        time_limit: QUERY_TIMEOUT,
        ..command.request.clone()
    };
    let mut printed = Vec::new();
    // A Python that cannot start imports nothing.
    let _ = prepared.run_until(&query, stop, &mut |piece| printed.extend_from_slice(piece));
    let imported = paths_in(&WorkingTrees::of(repo)?, &printed);
    // The directory for temporary files may lie in a working tree.
    let Some(path) = imported
        .iter()
        .find(|path| !path.starts_with(prepared.path()))
    else {
        return Ok(());
    };
    let message = format!(
        "python3 imports from a working tree, so the tests would run the code in {}.",
        quote::path(path)
    );
    let hint =
        "uninstall the project from that Python, or let the command create its own environment";
    Err(Error::new(Code::NoCommand, message)
        .hint(hint)
        .caused_by(UnfitTools::ImportsWorkingTree))
}

/// Returns the directories of a working tree from which the Python of a shell imports.
pub(crate) fn imported_by_shell(
    top: &Path,
    environment: &[(OsString, OsString)],
    scratch: &Path,
) -> Vec<PathBuf> {
    let query = IsolatedCommand {
        command: query_words().to_vec(),
        environment: environment.to_vec(),
        time_limit: QUERY_TIMEOUT,
        scratch: scratch.to_owned(),
    };
    match query.filter(top, None, QUERY_BYTES, &AtomicBool::new(false)) {
        Ok(ran) => paths_in(&WorkingTrees::only(top), &ran.stdout),
        Err(_) => Vec::new(),
    }
}

fn query_words() -> [OsString; 3] {
    ["python3", "-c", QUERY].map(OsString::from)
}

fn paths_in(trees: &WorkingTrees, printed: &[u8]) -> Vec<PathBuf> {
    let text = String::from_utf8_lossy(printed);
    let paths = text.lines().map(PathBuf::from);
    paths.filter(|path| trees.contain(path)).collect()
}

fn is_isolating(argument: &OsString) -> bool {
    let text = argument.to_string_lossy();
    let mut words = text.split(|c: char| !c.is_alphanumeric());
    words.any(|word| ISOLATING.contains(&word))
}

fn has_manifest(directory: &Path, depth: usize) -> bool {
    if MANIFESTS.iter().any(|name| directory.join(name).is_file()) {
        return true;
    }
    // A file cannot be listed, and has no manifest below it.
    depth > 0
        && fs::read_dir(directory)
            .into_iter()
            .flatten()
            .flatten()
            .any(|entry| has_manifest(&entry.path(), depth - 1))
}
