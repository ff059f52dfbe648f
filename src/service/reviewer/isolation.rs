//! Decides what keeps the jobs of a panel away from keys and clone, and what they get of the user's
//! environment.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use crate::client::runtime::jobs::{RunOptions, runner};
use crate::client::{Code, Error, NextStep, Result};
use crate::confine::Confinement;
use crate::repo::{Repo, runner_prefix};

/// What the process provides to jobs.
#[derive(Debug, Clone)]
pub(crate) struct Host {
    /// The path of this program.
    pub program: PathBuf,
    /// All variables of the user.
    pub environment: Vec<(OsString, OsString)>,
    /// The variables that every job gets, and the directory for temporary files.
    pub options: RunOptions,
    /// The user's sign state and passphrase file.
    pub secrets: Vec<PathBuf>,
    /// Whether the user lets jobs run with all of her rights.
    pub is_unconfined: bool,
}

impl Host {
    pub fn variable(&self, name: &str) -> Option<&OsStr> {
        let mut variables = self.environment.iter();
        Some(&variables.find(|(known, _)| known == name)?.1)
    }

    /// Returns the variables of a job. Each of `asked` is `NAME` or `NAME=VALUE`.
    pub fn variables(&self, asked: &[String]) -> Vec<(OsString, OsString)> {
        let mut variables = self.options.environment.clone();
        for text in asked {
            match text.split_once('=') {
                Some((name, value)) => variables.push((name.into(), value.into())),
                None => variables.extend(self.variable(text).map(|it| (text.into(), it.into()))),
            }
        }
        variables
    }
}

/// Returns the working trees, the git directory and the configured key of a clone.
pub(crate) fn secrets_of_clone(repo: &Repo) -> Result<Vec<PathBuf>> {
    let mut paths = vec![repo.work_dir().to_owned(), repo.git_dir().to_owned()];
    // In a linked worktree, this is the main working tree.
    if repo.git_dir().ends_with(".git") {
        paths.extend(repo.git_dir().parent().map(Path::to_owned));
    }
    paths.extend(repo.config_path("quorum.key")?);
    Ok(paths)
}

/// Reads variables whose values are in files.
pub(crate) fn read_secrets<'a>(
    files: impl IntoIterator<Item = (&'a String, &'a PathBuf)>,
) -> Result<Vec<(OsString, OsString)>> {
    let mut variables = Vec::new();
    for (name, file) in files {
        let value = std::fs::read_to_string(file).map_err(|error| Error::file(file, error))?;
        variables.push((name.into(), value.into()));
    }
    Ok(variables)
}

/// What stands between jobs and secrets on this machine.
#[derive(Debug, Clone)]
pub(crate) struct Isolation {
    /// `None` if nothing holds, or if the user has turned it off.
    confinement: Option<Confinement>,
    /// The words of `quorum.runner`. Empty without one.
    runner: Vec<OsString>,
    secrets: Vec<PathBuf>,
}

impl Isolation {
    /// Tries the confinement with a decoy. The clone and `secrets` must never be readable.
    ///
    /// # Errors
    /// If nothing holds, and the user has neither set a runner nor accepted that.
    pub fn probe(host: &Host, repo: &Repo, secrets: Vec<PathBuf>) -> Result<Self> {
        let all = [secrets, host.secrets.clone(), secrets_of_clone(repo)?].concat();
        let mut isolation = Self {
            confinement: None,
            runner: runner(repo)?.map_or(Vec::new(), |line| runner_prefix(&line)),
            secrets: all
                .into_iter()
                .map(|it| it.canonicalize().unwrap_or(it))
                .collect(),
        };
        if host.is_unconfined {
            return Ok(isolation);
        }
        let (scratch, secrets) = (&host.options.scratch, isolation.secrets.clone());
        let confinement =
            Confinement::probe(host.program.clone(), &host.environment, secrets, scratch)
                .map_err(|error| Error::file(scratch, error))?;
        if confinement.holds().protects_files() {
            isolation.confinement = Some(confinement);
        } else if isolation.runner.is_empty() {
            let message = "This system cannot confine jobs, so they could read the keys.";
            let next = "set quorum.runner in the clone, or accept that with --unconfined";
            return Err(Error::new(Code::BadConfig, message).next(NextStep::Do(next.to_owned())));
        }
        Ok(isolation)
    }

    /// Says in one line what holds.
    pub fn describe(&self) -> String {
        match &self.confinement {
            Some(confinement) => confinement.holds().describe(),
            None if self.runner.is_empty() => "jobs are not confined, and can read the keys".into(),
            None => "jobs run through quorum.runner".into(),
        }
    }

    pub fn is_confined(&self) -> bool {
        self.confinement.is_some()
    }

    pub fn has_runner(&self) -> bool {
        !self.runner.is_empty()
    }

    /// Whether a confined job may run code that nobody has read.
    pub fn blocks_sockets(&self) -> bool {
        let confinement = self.confinement.as_ref();
        confinement.is_some_and(|it| it.holds().sockets)
    }

    /// Whether a directory holds a secret, or lies inside of one.
    pub fn is_near_secret(&self, directory: &Path) -> bool {
        let mut secrets = self.secrets.iter();
        secrets.any(|secret| secret.starts_with(directory) || directory.starts_with(secret))
    }

    /// Returns the words before the command of a job that may also read these paths.
    pub fn prefix(&self, read: &[PathBuf]) -> Result<Vec<OsString>> {
        self.prefix_writing(read, &[])
    }

    /// The same for a job that may also write some paths.
    pub fn prefix_writing(&self, read: &[PathBuf], write: &[PathBuf]) -> Result<Vec<OsString>> {
        let Some(confinement) = &self.confinement else {
            return Ok(self.runner.clone());
        };
        let prefix = confinement.prefix(read, write);
        prefix.map_err(|error| Error::new(Code::BadConfig, error.to_string()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Host {
        /// Returns the host of a user who has only these variables.
        pub(crate) fn with_variables(variables: &[(&str, &str)]) -> Self {
            Self {
                program: "git-quorum".into(),
                environment: Vec::from_iter(variables.iter().map(|it| (it.0.into(), it.1.into()))),
                options: RunOptions {
                    environment: Vec::new(),
                    time_limit: std::time::Duration::ZERO,
                    scratch: std::env::temp_dir(),
                },
                secrets: Vec::new(),
                is_unconfined: true,
            }
        }
    }
}
