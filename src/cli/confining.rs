//! Sets up the confinement for a clone: for `--confine`, and for the line in `doctor`.

use std::io;
use std::path::{Path, PathBuf};

use super::environment;
use crate::client::Result;
use crate::confine::Confinement;
use crate::doctor::{Finding, Status, Weight};
use crate::repo::Repo;

/// What to do where nothing holds.
const USE_RUNNER: &str = "set quorum.runner to a command that starts its arguments in a container: git quorum try --help";

/// Returns the finding of `doctor`. It is advice, because the gate holds without confinement.
pub fn finding(repo: &Repo) -> Result<Finding> {
    let (status, found) = match probe(secrets(repo, None)?) {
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

fn untried(error: &io::Error) -> String {
    format!("the confinement of commands could not be tried: {error}")
}

fn probe(secrets: Vec<PathBuf>) -> io::Result<Confinement> {
    let variables: Vec<_> = std::env::vars_os().collect();
    let scratch = std::env::temp_dir();
    Confinement::probe(std::env::current_exe()?, &variables, secrets, &scratch)
}

/// Returns the paths of the clone, its keys and the sign state. `key` is the value of `--key`.
fn secrets(repo: &Repo, key: Option<&Path>) -> Result<Vec<PathBuf>> {
    let mut paths = vec![repo.work_dir().to_owned(), repo.git_dir().to_owned()];
    // In a linked worktree, this is the main working tree.
    if repo.git_dir().ends_with(".git") {
        paths.extend(repo.git_dir().parent().map(PathBuf::from));
    }
    paths.extend(key.map(PathBuf::from));
    paths.extend(repo.config_path("quorum.key")?);
    paths.extend(environment::state_root().ok());
    paths.extend(environment::passphrase_file());
    Ok(paths)
}
