//! The variables and time limits of commands that run on proposed files.

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use git_quorum_repository::repo::{Keeping, Repo};
use git_quorum_team::detection::test_variables::test_variables;
use git_quorum_team::detection::tool_settings::ToolSettings;
use git_quorum_team::host::Host;
use git_quorum_team::runtime::jobs::JobEnvironment;
use git_quorum_team::runtime::jobs::{Confine, Launcher, Protector, RunOptions};
use git_quorum_team::session::settings_record::Setting;
use git_quorum_team::{Error, Result};

/// How many seconds a command may run by default.
pub(crate) const TIMEOUT: u64 = 3600;

/// Variables that every job gets. None of them leads to a secret.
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

/// The option that lets confined tests read more.
#[derive(Debug, Default, clap::Args)]
pub(crate) struct ReadArgs {
    /// Let the confined tests read a file or directory outside the clone. Repeat for each. This adds to
    /// quorum.read, so it lasts.
    #[arg(long = "read", value_name = "PATH")]
    readable: Vec<PathBuf>,
}

impl ReadArgs {
    /// Adds the paths to the settings of a clone.
    pub(crate) fn record(&self, repo: &Repo) -> Result<()> {
        if self.readable.is_empty() {
            return Ok(());
        }
        let launcher = RunArgs::usual().launcher(&host(false)?, repo)?;
        launcher.allow_reading(repo, &self.paths()?)
    }

    /// Returns the paths as the record of settings has them.
    pub(crate) fn settings(&self) -> Result<Vec<Setting>> {
        Ok(Vec::from_iter(self.paths()?.into_iter().map(Setting::Read)))
    }

    fn paths(&self) -> Result<Vec<PathBuf>> {
        self.readable
            .iter()
            .map(|path| std::path::absolute(path).map_err(|error| Error::file(path, error)))
            .collect()
    }
}

/// What a command line says about running proposed code.
pub(crate) struct RunArgs<'a> {
    /// Each is `NAME=VALUE`, or the name of a variable of this process.
    pub variables: &'a [OsString],
    pub seconds: u64,
    pub confine: Confine,
    pub key: Option<PathBuf>,
    pub is_warm: bool,
}

impl RunArgs<'_> {
    /// Returns those of a command line without options.
    pub(crate) fn usual() -> Self {
        Self {
            variables: &[],
            seconds: TIMEOUT,
            confine: Confine::ByDefault,
            key: None,
            is_warm: false,
        }
    }

    /// Returns how code runs, with the variables for tests that `shell` has.
    pub(crate) fn launcher(self, shell: &Host, repo: &Repo) -> Result<Launcher> {
        let mut environment = test_variables(shell, repo)?;
        let user = host(false)?;
        let job = JobEnvironment {
            home: ToolSettings::read(&user, &[])?.home,
            ..JobEnvironment::default()
        };
        let mut surroundings = user.surroundings(repo)?;
        surroundings.environment.extend_from_slice(&environment);
        surroundings.secrets.extend(self.key);
        for text in self.variables {
            match text.to_str().and_then(|text| text.split_once('=')) {
                Some((name, value)) => environment.push((name.into(), value.into())),
                None => environment.extend(std::env::var_os(text).map(|it| (text.clone(), it))),
            }
        }
        Ok(Launcher {
            options: RunOptions {
                environment,
                time_limit: Duration::from_secs(self.seconds),
                scratch: std::env::temp_dir(),
            },
            protector: Protector::new(surroundings, self.confine),
            environment: job,
            has_secrets: !self.variables.is_empty(),
            keeping: if self.is_warm {
                Keeping::Everything
            } else {
                Keeping::Dependencies
            },
        })
    }
}

/// What this process provides to reviewer programs and to tests.
pub(crate) fn host(is_unconfined: bool) -> Result<Host> {
    host_with(std::env::vars_os().collect(), is_unconfined)
}

/// The same for a user who has these variables.
pub(crate) fn host_with(
    environment: Vec<(OsString, OsString)>,
    is_unconfined: bool,
) -> Result<Host> {
    let program = super::environment::program();
    Ok(Host {
        program: program.map_err(|error| Error::file("git-quorum".as_ref(), error))?,
        options: RunOptions {
            environment: always_inherited(&environment),
            time_limit: Duration::from_secs(TIMEOUT),
            scratch: std::env::temp_dir(),
        },
        environment,
        secrets: super::confining::secrets_of_user(),
        is_unconfined,
    })
}

/// Without `HOME`, the standard library looks up the account, which can crash a static glibc.
fn home_directory() -> Option<PathBuf> {
    if cfg!(target_feature = "crt-static") && std::env::var_os("HOME")?.is_empty() {
        return None;
    }
    std::env::home_dir()
}

fn always_inherited(environment: &[(OsString, OsString)]) -> Vec<(OsString, OsString)> {
    let mut variables = environment.to_vec();
    variables.retain(|(name, _)| ALWAYS_INHERITED.iter().any(|it| name == it));
    // The toolchains of rustup are in the home, which a job does not get.
    let toolchains = home_directory().map(|home| home.join(".rustup"));
    if let Some(directory) = toolchains.filter(|directory| directory.is_dir())
        && variables.iter().all(|(name, _)| name != "RUSTUP_HOME")
    {
        variables.push(("RUSTUP_HOME".into(), directory.into()));
    }
    variables
}
