//! Sets up the confinement for a clone: for `--confine`, and for the line in `doctor`.

use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};

use git_quorum_gate::doctor::{Finding, Status, Weight};
use git_quorum_repository::confine::Confinement;
use git_quorum_repository::repo::Repo;
use git_quorum_team::client::runtime::jobs::refuse_runner;
use git_quorum_team::client::{Code, Error, Result};
use git_quorum_team::detection::test_variables::test_variables;
use git_quorum_team::host::{Host, secrets_of_clone};

use super::environment;

/// What to do where nothing holds.
const USE_RUNNER: &str = "set quorum.runner to a command that starts its arguments in a container: git quorum try --help";

/// Returns the confinement if `--confine` was given. The toolchains of `shell` stay readable. `key` is
/// the value of `--key`.
///
/// # Errors
/// If this machine cannot protect the keys, or a runner is set.
pub fn if_asked(
    is_asked: bool,
    shell: &Host,
    repo: &Repo,
    key: Option<&Path>,
) -> Result<Option<Confinement>> {
    if !is_asked {
        return Ok(None);
    }
    refuse_runner(repo)?;
    let of_tests = test_variables(shell, repo)?;
    let why = match probe(secrets(repo, key)?, &std::env::temp_dir(), of_tests) {
        Ok(it) if it.holds().protects_files() => return Ok(Some(it.only_restricting())),
        Ok(confinement) => confinement.holds().describe(),
        Err(error) => untried(&error),
    };
    let message = format!("Nothing was run, because {why}.");
    let next = format!("leave out --confine, and {USE_RUNNER}");
    Err(Error::new(Code::NoCommand, message).hint(next))
}

/// Returns the finding of `doctor`. It is advice, because the gate holds without confinement.
pub fn finding(repo: &Repo) -> Result<Finding> {
    let (status, found) = match probe(secrets(repo, None)?, &std::env::temp_dir(), Vec::new()) {
        Ok(it) if it.holds().protects_files() => (Status::Proven, it.holds().describe()),
        Ok(it) => (Status::Missing, it.holds().describe()),
        Err(error) => (Status::NotTestable, untried(&error)),
    };
    let mend = if status == Status::Proven {
        ""
    } else {
        USE_RUNNER
    };
    Ok(Finding {
        check: "confinement",
        status,
        weight: Weight::Advised,
        found,
        mend: mend.to_owned(),
    })
}

/// Returns whether this machine can keep a command from reading files. Tries that in `scratch`.
pub fn protects_files(scratch: &Path) -> bool {
    probe(Vec::new(), scratch, Vec::new())
        .is_ok_and(|confinement| confinement.holds().protects_files())
}

fn untried(error: &io::Error) -> String {
    format!("the confinement of commands could not be tried: {error}")
}

/// The variables `of_tests` take the place of those of this process.
fn probe(
    secrets: Vec<PathBuf>,
    scratch: &Path,
    of_tests: Vec<(OsString, OsString)>,
) -> io::Result<Confinement> {
    let variables = Vec::from_iter(std::env::vars_os().chain(of_tests));
    Confinement::probe(environment::program()?, &variables, secrets, scratch)
}

/// Returns the paths of the clone, its keys and the sign state. `key` is the value of `--key`.
fn secrets(repo: &Repo, key: Option<&Path>) -> Result<Vec<PathBuf>> {
    let mut paths = [secrets_of_clone(repo)?, secrets_of_user()].concat();
    paths.extend(key.map(PathBuf::from));
    Ok(paths)
}

/// Returns the paths of the sign state and of the passphrase file.
pub fn secrets_of_user() -> Vec<PathBuf> {
    // This fails only if no variable names a place for the sign state.
    let state = environment::state_root().ok();
    state
        .into_iter()
        .chain(environment::passphrase_file())
        .collect()
}
