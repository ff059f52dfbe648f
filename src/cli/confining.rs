//! The options that say whether proposed code is confined, and the line in `doctor`.

use std::io;
use std::path::{Path, PathBuf};

use git_quorum_gate::doctor::{Finding, Status, Weight};
use git_quorum_repository::confine::Confinement;
use git_quorum_repository::repo::Repo;
use git_quorum_team::Result;
use git_quorum_team::host::secrets_of_clone;
use git_quorum_team::runtime::jobs::{Confine, USE_RUNNER};

use super::environment;

/// Whether proposed code is confined.
#[derive(Debug, Clone, Copy, Default, clap::Args)]
#[group(skip)]
pub(crate) struct ConfineArgs {
    /// Run nothing if this machine cannot confine it, not even approved code.
    #[arg(long)]
    confine: bool,
    /// Do not confine what runs, so that it can read your keys and files. quorum.runner still applies.
    #[arg(long, conflicts_with = "confine")]
    unconfined: bool,
}

impl ConfineArgs {
    pub(crate) fn set_unconfined(&mut self, is_unconfined: bool) {
        self.unconfined = is_unconfined;
    }

    pub(crate) fn choice(self) -> Confine {
        if self.confine {
            Confine::Always
        } else if self.unconfined {
            Confine::Never
        } else {
            Confine::ByDefault
        }
    }
}

/// Returns the finding of `doctor`. It is advice, because the gate holds without confinement.
pub(crate) fn finding(repo: &Repo) -> Result<Finding> {
    let secrets = [secrets_of_clone(repo)?, secrets_of_user()].concat();
    let (status, found) = match probe(secrets, &std::env::temp_dir()) {
        Ok(it) if it.holds().protects_files() => (Status::Proven, it.holds().describe()),
        Ok(it) => (Status::Missing, it.holds().describe()),
        Err(error) => (
            Status::NotTestable,
            format!("the confinement of commands could not be tried: {error}"),
        ),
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
pub(crate) fn protects_files(scratch: &Path) -> bool {
    probe(Vec::new(), scratch).is_ok_and(|confinement| confinement.holds().protects_files())
}

fn probe(secrets: Vec<PathBuf>, scratch: &Path) -> io::Result<Confinement> {
    let variables = Vec::from_iter(std::env::vars_os());
    Confinement::probe(environment::program()?, &variables, secrets, scratch)
}

/// Returns the paths of the sign state and of the passphrase file.
pub(crate) fn secrets_of_user() -> Vec<PathBuf> {
    // This fails only if no variable names a place for the sign state.
    let state = environment::state_root().ok();
    state
        .into_iter()
        .chain(environment::passphrase_file())
        .collect()
}
