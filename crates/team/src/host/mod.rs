//! What this machine and the user's shell provide to the commands that we run for her: variables,
//! toolchains, and the files of a command.

mod installation;
mod notifier;
pub mod toolchains;
mod words;

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};

use git_quorum_repository::repo::Repo;

use crate::Result;
use crate::runtime::jobs::{RunOptions, Surroundings, WorkingTrees};
use crate::session::settings_record::TestSettings;
pub use installation::{Installation, find_program};
pub use notifier::Notifier;
pub use words::Words;

/// What the process provides to jobs.
#[derive(Debug, Clone)]
pub struct Host {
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

    /// Returns whether a variable has a value that is not empty.
    pub fn is_set(&self, name: &str) -> bool {
        self.variable(name).is_some_and(|it| !it.is_empty())
    }

    /// Returns whether a login can open a browser that reaches this machine's loopback.
    pub fn has_browser(&self) -> bool {
        let is_local_mac = cfg!(target_os = "macos") && !self.is_set("SSH_CONNECTION");
        let signs = ["BROWSER", "DISPLAY", "WAYLAND_DISPLAY", "WSL_DISTRO_NAME"];
        is_local_mac || signs.iter().any(|it| self.is_set(it))
    }

    /// Sets a variable of the user, and gives it to every job.
    pub fn set(&mut self, name: impl AsRef<OsStr>, value: impl AsRef<OsStr>) {
        for variables in [&mut self.environment, &mut self.options.environment] {
            variables.retain(|(known, _)| known != name.as_ref());
            variables.push((name.as_ref().into(), value.as_ref().into()));
        }
    }

    /// Returns a copy in which these variables are set.
    pub fn with<N, V>(&self, variables: impl IntoIterator<Item = (N, V)>) -> Self
    where
        N: AsRef<OsStr>,
        V: AsRef<OsStr>,
    {
        let mut host = self.clone();
        for (name, value) in variables {
            host.set(name, value);
        }
        host
    }

    /// Returns a copy whose `PATH` has only the programs that the tests of a clone can start.
    pub fn as_tests_see_it(&self, repo: &Repo) -> Result<Self> {
        let whole = self.variable("PATH").unwrap_or_default();
        let outside = WorkingTrees::of(repo)?.value_without("PATH".as_ref(), whole);
        Ok(self.with([("PATH", outside.unwrap_or_default())]))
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

    /// Returns what the confinement of a clone's proposed code is made from.
    pub fn surroundings(self, repo: &Repo) -> Result<Surroundings> {
        Ok(Surroundings {
            program: self.program,
            environment: self.environment,
            secrets: [secrets_of_clone(repo)?, self.secrets].concat(),
            scratch: self.options.scratch,
        })
    }
}

/// Returns the working trees, the git directory and the configured key of a clone.
pub fn secrets_of_clone(repo: &Repo) -> Result<Vec<PathBuf>> {
    let mut paths = vec![repo.work_dir().to_owned(), repo.git_dir().to_owned()];
    // In a linked worktree, this is the main working tree.
    if repo.git_dir().ends_with(".git") {
        paths.extend(repo.git_dir().parent().map(Path::to_owned));
    }
    paths.extend(repo.config_path("quorum.key")?);
    paths.extend(TestSettings::of(repo)?.token_file(repo)?);
    Ok(paths)
}

impl Host {
    /// Returns the host of a user who has only these variables, for the tests of our crates.
    pub fn with_variables(variables: &[(&str, &str)]) -> Self {
        Self {
            program: "git-quorum".into(),
            environment: Vec::from_iter(variables.iter().map(|it| (it.0.into(), it.1.into()))),
            options: RunOptions {
                environment: Vec::new(),
                time_limit: std::time::Duration::ZERO,
                scratch: "/tmp".into(),
            },
            secrets: Vec::new(),
            is_unconfined: true,
        }
    }
}
