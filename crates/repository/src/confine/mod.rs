//! Keeps the commands of checks and reviewers away from keys and clones, with Linux's Landlock.
//!
//! [`Confinement::prefix`] returns words to put before a command. They start this program as a
//! *helper*, which restricts itself and then executes the command. So no code runs between `fork`
//! and `exec`. `docs/reference/confinement.md` lists the rules.

mod caches;
#[cfg(target_os = "linux")]
mod decoy;
mod error;
#[cfg(target_os = "linux")]
mod helper;
mod hidden;
mod holds;
#[cfg(target_os = "linux")]
mod mounts;
mod older_kernel;
#[cfg(target_os = "linux")]
mod other_protocols;
mod paths;
mod policy;
mod ports;
mod readable;
#[cfg(target_os = "linux")]
mod rules;
#[cfg(target_os = "linux")]
mod variables;

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io;
use std::path::{Path, PathBuf};

pub use caches::CACHES;
pub use error::ConfineError;
pub(crate) use holds::Holds;
use paths::{Secrets, absolute, resolve};
use policy::Restrictions;
pub use policy::split;
pub use ports::listening_ports;
use readable::Defaults;
pub use readable::MANAGERS;

/// The exit status of a helper that fails. Docker and `env` use it for their own errors too.
pub const NOT_STARTED: u8 = 125;

/// What this machine can enforce, and what confined commands must never read.
#[derive(Debug, Clone)]
pub struct Confinement {
    helper: PathBuf,
    environment: Vec<(OsString, OsString)>,
    secrets: Vec<PathBuf>,
    scratch: PathBuf,
    holds: Holds,
    has_namespaces: bool,
    /// Whether a command gets the variables that lead to the toolchains, if it lacks them.
    names_toolchains: bool,
    closed_ports: BTreeSet<u16>,
}

impl Confinement {
    /// Finds out what holds on this machine, by letting a confined process try decoys.
    ///
    /// `helper` is this program, and `environment` is the user's. `secrets` must never be readable,
    /// and need not exist yet. The decoys are made in the directory `scratch`.
    ///
    /// # Errors
    /// If the decoys cannot be made, or the helper cannot be started. A machine without Landlock is
    /// no error: nothing holds there.
    pub fn probe(
        helper: PathBuf,
        environment: &[(OsString, OsString)],
        secrets: Vec<PathBuf>,
        scratch: &Path,
    ) -> io::Result<Self> {
        let untried = Self {
            helper,
            environment: environment.to_vec(),
            secrets: secrets.iter().map(|path| absolute(path)).collect(),
            scratch: resolve(scratch),
            holds: Holds::default(),
            has_namespaces: false,
            names_toolchains: true,
            closed_ports: BTreeSet::new(),
        };
        #[cfg(target_os = "linux")]
        {
            let policy = untried.policy(&[], &[]).map_err(io::Error::other)?;
            let (holds, has_namespaces) = decoy::probe(&untried.helper, policy, &untried.scratch)?;
            Ok(Self {
                holds,
                has_namespaces,
                ..untried
            })
        }
        #[cfg(not(target_os = "linux"))]
        Ok(untried)
    }

    /// Returns the same confinement for commands that bring the variables of their toolchains along.
    pub fn only_restricting(self) -> Self {
        Self {
            names_toolchains: false,
            ..self
        }
    }

    /// Returns the same confinement for commands that must not connect to these TCP ports, on any
    /// host. A kernel before Linux 6.7 cannot enforce that.
    pub fn closing_ports(self, closed_ports: BTreeSet<u16>) -> Self {
        Self {
            closed_ports,
            ..self
        }
    }

    pub fn holds(&self) -> Holds {
        self.holds
    }

    /// Returns the words to put before a command.
    ///
    /// The command may read the system, the toolchains and `read`. It may write `write`, its working
    /// directory, and the `HOME`, `TMPDIR` and `XDG_CACHE_HOME` that it is started with. Its standard
    /// streams must not be terminals. A working directory that `read` names is read-only.
    ///
    /// If the command cannot be confined or started, the status is [`NOT_STARTED`], and standard
    /// error has the reason.
    ///
    /// # Errors
    /// If a path in `read` or `write` is or contains a secret.
    pub fn prefix(
        &self,
        read: &[PathBuf],
        write: &[PathBuf],
    ) -> Result<Vec<OsString>, ConfineError> {
        Ok(self.policy(read, write)?.words(&self.helper))
    }

    /// Reads the file system anew for each job, because links and toolchains change.
    fn policy(&self, read: &[PathBuf], write: &[PathBuf]) -> Result<Restrictions, ConfineError> {
        let secrets = Secrets::resolve(&self.secrets);
        let mut defaults = Defaults::find(&self.environment, &secrets, &self.scratch);
        if !self.names_toolchains {
            defaults.variables.clear();
        }
        secrets.admit_all(&[read, write].concat())?;
        // The helper resolves the links again. It must see which ones a job could have made.
        let absolute = |paths: &[PathBuf]| paths.iter().map(|path| absolute(path)).collect();
        Ok(Restrictions {
            read: [defaults.read, absolute(read)].concat(),
            write: absolute(write),
            secrets: self.secrets.clone(),
            hidden: hidden::sockets(&self.environment),
            variables: defaults.variables,
            closed_ports: self.closed_ports.clone(),
            has_namespaces: self.has_namespaces,
            landlock: older_kernel::version(&self.environment),
        })
    }
}

/// Whether these words begin with a [`Confinement::prefix`].
pub fn is_confined(words: &[OsString]) -> bool {
    words.get(1).is_some_and(|word| word == policy::MODE)
}

/// Acts as the helper if the program's arguments ask for it, and returns `None` otherwise.
///
/// Returns the exit status, unless a command has replaced this process. Call it before any thread
/// starts: Landlock restricts one thread, and only a process with one thread gets namespaces.
pub fn run_as_helper(args: &[OsString]) -> Option<Result<u8, ConfineError>> {
    match args.get(1..)?.split_first()? {
        #[cfg(target_os = "linux")]
        (mode, words) if mode == policy::MODE => {
            Some(helper::run(words).map(|never| match never {}))
        }
        #[cfg(target_os = "linux")]
        (mode, words) if mode == decoy::MODE => Some(decoy::attempt(words)),
        #[cfg(not(target_os = "linux"))]
        (mode, _) if mode == policy::MODE => Some(Err(ConfineError::NoLandlock)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_that_is_or_contains_a_secret_is_refused() {
        let top = tempfile::tempdir().unwrap();
        let path = |name: &str| top.path().join(name);
        for directory in ["panel/home", "links", "vault"] {
            std::fs::create_dir_all(path(directory)).unwrap();
        }
        std::fs::write(path("vault/key"), "").unwrap();
        std::os::unix::fs::symlink("../vault/key", path("links/key")).unwrap();
        std::os::unix::fs::symlink("panel", path("alias")).unwrap();
        let confinement = Confinement {
            helper: "git-quorum".into(),
            environment: Vec::new(),
            secrets: vec![path("panel"), path("links/key"), path("later/state")],
            scratch: path("scratch"),
            holds: Holds::default(),
            has_namespaces: false,
            names_toolchains: true,
            closed_ports: BTreeSet::new(),
        };
        for name in [
            "",
            "panel",
            "alias",
            "panel/missing/..",
            "links",
            "vault",
            "later",
        ] {
            let paths = [path(name)];
            assert!(confinement.prefix(&paths, &[]).is_err(), "{name}");
            assert!(confinement.prefix(&[], &paths).is_err(), "{name}");
        }
        assert!(
            confinement
                .prefix(&[path("panel-2")], &[path("panel/home")])
                .is_ok()
        );
    }
}
