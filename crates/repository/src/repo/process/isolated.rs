//! Runs a command on the files of a commit, away from every repository.
//!
//! The command is not trusted. It gets no key, no ssh-agent, none of the clone's settings and an
//! empty home, and it must end in time. It runs as the same user, so it can still read what this
//! user can read. Only a separate user or a container prevents that.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;

use git_quorum_core::id::Oid;

use super::launch::{IsolatedCommand, Launch, Ran, Site};
use super::removal::Scratch;
use super::runner;
use crate::repo::objects::export::whole::Lacking;
use crate::repo::{Objects, Repo, RepoError, StartError};

/// The files of a commit in a temporary directory, ready for a command. Dropping the value removes
/// them.
#[derive(Debug)]
pub struct Prepared {
    /// The directory above the files.
    top: PathBuf,
    _scratch: Scratch,
    files: PathBuf,
    home: PathBuf,
    temporary: PathBuf,
    /// The cache of a command that has none of its own.
    cache: PathBuf,
    for_runner: Vec<(OsString, OsString)>,
    /// What the commit needs and this clone lacks.
    pub lacking: Lacking,
}

impl Objects {
    /// Writes the files of a commit for a command, into a new directory in `parent`.
    ///
    /// # Errors
    /// If an object is missing, or a file cannot be written.
    pub fn prepare(&self, commit: Oid, parent: &Path) -> Result<Prepared, RepoError> {
        let scratch = tempfile::tempdir_in(parent).map_err(RepoError::io(parent))?;
        let files = scratch.path().join("files");
        let home = scratch.path().join("home");
        let temporary = scratch.path().join("tmp");
        let cache = scratch.path().join("cache");
        for directory in [&files, &home, &temporary, &cache] {
            std::fs::create_dir(directory).map_err(RepoError::io(directory))?;
        }
        let lacking = self.export_whole(commit, &files)?;
        Ok(Prepared {
            top: scratch.path().to_owned(),
            _scratch: Scratch(scratch),
            files,
            home,
            temporary,
            cache,
            for_runner: runner::user_variables(self.repo().environment()),
            lacking,
        })
    }
}

impl Prepared {
    /// Returns the files, the home and the cache that are ready in `top`. Only the temporary
    /// directory, which is made in `parent`, goes with the value.
    pub(in crate::repo) fn within(
        repo: &Repo,
        top: PathBuf,
        parent: &Path,
        lacking: Lacking,
    ) -> Result<Self, RepoError> {
        let scratch =
            tempfile::TempDir::with_prefix_in("", parent).map_err(RepoError::io(parent))?;
        Ok(Self {
            files: top.join("files"),
            home: top.join("home"),
            cache: top.join("cache"),
            temporary: scratch.path().to_owned(),
            for_runner: runner::user_variables(repo.environment()),
            _scratch: Scratch(scratch),
            top,
            lacking,
        })
    }

    /// Returns the top directory of the files.
    pub fn path(&self) -> &Path {
        &self.files
    }

    /// Runs a command on the files. `output` receives what the command prints.
    ///
    /// # Errors
    /// If the command cannot be started.
    pub fn run(
        &self,
        request: &IsolatedCommand,
        output: &mut dyn FnMut(&[u8]),
    ) -> Result<Ran, StartError> {
        self.run_until(request, &AtomicBool::new(false), output)
    }

    /// Does the same, but the time of the command runs out when `stop` is set.
    pub fn run_until(
        &self,
        request: &IsolatedCommand,
        stop: &AtomicBool,
        output: &mut dyn FnMut(&[u8]),
    ) -> Result<Ran, StartError> {
        let mut variables = request.environment.iter();
        let own_cache = variables.rfind(|(name, _)| name == "XDG_CACHE_HOME");
        let site = Site {
            files: &self.files,
            variables: &[
                ("HOME", self.home.as_os_str()),
                ("TMPDIR", self.temporary.as_os_str()),
                // Without these, git would look for a repository in the directories above.
                ("GIT_CEILING_DIRECTORIES", self.top.as_os_str()),
                ("GIT_CONFIG_NOSYSTEM", "1".as_ref()),
            ],
            for_runner: &self.for_runner,
            cache: own_cache.map_or(&self.cache, |(_, path)| Path::new(path)),
            is_passed_on: |_| true,
        };
        Launch {
            request,
            site,
            stop,
        }
        .run(output)
    }
}
