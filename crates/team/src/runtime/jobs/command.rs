//! The command that runs on proposed files: its shell, its runner and its caches.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use super::extra_files::ExtraFiles;
use super::fixed_directory::FixedDirectory;
use super::full_disk::{is_full, watching_disks};
use super::log::RunLog;
use super::services::Services;
use super::working_trees::WorkingTrees;
use crate::changes::checks::no_result::FailedInConfinement;
use crate::changes::reviewing::check::{CheckOutcome, outcome_of};
use crate::error::{Error, Result};
pub use crate::session::test_settings::runner;
use git_quorum_core::id::Oid;
use git_quorum_repository::confine::{self, ConfineError, Confinement};
use git_quorum_repository::repo::{
    IsolatedCommand, Prepared, Repo, RepoError, Warmth, prune_cache, remove_all, runner_prefix,
};

use crate::Code;

/// How commands run.
#[derive(Debug, Clone)]
pub struct RunOptions {
    /// The environment variables of a command.
    pub environment: Vec<(OsString, OsString)>,
    /// How long a command may run.
    pub time_limit: Duration,
    /// The directory for temporary files.
    pub scratch: PathBuf,
}

impl RunOptions {
    /// Returns the request to run a program with its arguments, through `quorum.runner` if it is set.
    pub fn request(&self, repo: &Repo, words: &[OsString]) -> Result<IsolatedCommand> {
        let Some(runner) = runner(repo)? else {
            return self.direct_request(repo, words.to_vec());
        };
        Ok(self.plain_request([&runner_prefix(&runner), words].concat()))
    }

    /// Returns the request to run a program on this machine, where it must find no working tree.
    pub(super) fn direct_request(
        &self,
        repo: &Repo,
        command: Vec<OsString>,
    ) -> Result<IsolatedCommand> {
        let mut request = self.plain_request(command);
        WorkingTrees::of(repo)?.remove_from(&mut request.environment);
        Ok(request)
    }

    fn plain_request(&self, command: Vec<OsString>) -> IsolatedCommand {
        IsolatedCommand {
            command,
            environment: self.environment.clone(),
            time_limit: self.time_limit,
            scratch: self.scratch.clone(),
        }
    }

    /// The same as [`RunOptions::request`], with a cache that stays.
    pub fn command_with_cache(
        &self,
        repo: &Repo,
        words: &[OsString],
        is_approved: bool,
    ) -> Result<CheckCommand> {
        let cache = lasting_cache(repo, is_approved)?;
        std::fs::create_dir_all(&cache).map_err(|error| Error::file(&cache, error))?;
        let mut request = self.request(repo, words)?;
        let variable = ("XDG_CACHE_HOME".into(), cache.clone().into());
        request.environment.insert(0, variable);
        Ok(CheckCommand {
            cache: Some(cache),
            ..CheckCommand::new(request)
        })
    }
}

fn lasting_cache(repo: &Repo, is_approved: bool) -> Result<PathBuf> {
    // Code that nobody approved must not fill the caches with which approved code is tested.
    let kind = if is_approved {
        "approved"
    } else {
        "unapproved"
    };
    Ok(repo.cache_folder()?.join(kind))
}

/// Which services of this machine a confined command reaches.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Access {
    Full,
    /// Its change lacks approvals, so it cannot connect to these TCP ports.
    Early(BTreeSet<u16>),
}

/// How a command is confined.
struct Confined {
    confinement: Confinement,
    read: Vec<PathBuf>,
    write: Vec<PathBuf>,
    /// The command without its confinement.
    words: Vec<OsString>,
    access: Access,
}

/// The command of a check, and the files that it gets beside those of the commit.
pub struct CheckCommand {
    pub request: IsolatedCommand,
    pub files: ExtraFiles,
    /// The cache that we keep for it between runs. Never a directory that the user has named.
    pub(super) cache: Option<PathBuf>,
    /// Where it runs. `None` means a new directory for each run.
    pub directory: Option<FixedDirectory>,
    /// A cache from which each run gets only the dependencies.
    pub pruned_cache: Option<PathBuf>,
    /// What its confinement keeps from it. That may explain a failure without the change.
    pub(super) limitation: Option<FailedInConfinement>,
    /// The lines with which a report says how it ran.
    pub evidence: Vec<String>,
    /// What the report of a pass adds about reused files.
    pub note_on_reuse: &'static str,
    /// What is known about the services that it uses. `None` unless it is the confined command of the
    /// charter.
    pub services: Option<Services>,
    /// Whether it runs without variables that it gets after the approvals.
    pub lacks_variables: bool,
    confined: Option<Confined>,
}

impl CheckCommand {
    /// Returns a command without a cache and without further files.
    pub fn new(request: IsolatedCommand) -> Self {
        Self {
            request,
            files: ExtraFiles::default(),
            cache: None,
            directory: None,
            pruned_cache: None,
            limitation: None,
            evidence: Vec::new(),
            note_on_reuse: "",
            services: None,
            lacks_variables: false,
            confined: None,
        }
    }

    /// Confines the command to its directory and the paths in `read`.
    pub fn confine(
        &mut self,
        confinement: &Confinement,
        read: &[PathBuf],
        access: Access,
    ) -> std::result::Result<(), ConfineError> {
        let mut read = read.to_vec();
        let mut write = Vec::new();
        if let Some(directory) = &self.directory {
            read.push(directory.files.history());
            // One rule for the files and the cache, because no hard link leads from one rule to another.
            write.push(directory.files.top());
        }
        self.confined = Some(Confined {
            confinement: confinement.clone(),
            read,
            write,
            words: self.request.command.clone(),
            access: Access::Full,
        });
        self.set_access(access)?;
        if !self.closed_ports().is_empty() {
            self.limitation = Some(FailedInConfinement::ClosedPorts);
        }
        Ok(())
    }

    /// Says what the next runs of a confined command reach.
    pub(super) fn set_access(&mut self, access: Access) -> std::result::Result<(), ConfineError> {
        let Some(confined) = &mut self.confined else {
            return Ok(());
        };
        let mut confinement = confined.confinement.clone();
        if let Access::Early(ports) = &access {
            confinement = confinement.closing_ports(ports.clone());
        }
        let prefix = confinement.prefix(&confined.read, &confined.write)?;
        self.request.command = [prefix, confined.words.clone()].concat();
        confined.access = access;
        Ok(())
    }

    pub(super) fn is_early(&self) -> bool {
        matches!(&self.confined, Some(confined) if confined.access != Access::Full)
    }

    pub(super) fn closed_ports(&self) -> BTreeSet<u16> {
        match self.confined.as_ref().map(|confined| &confined.access) {
            Some(Access::Early(ports)) => ports.clone(),
            Some(Access::Full) | None => BTreeSet::new(),
        }
    }

    pub fn is_confined(&self) -> bool {
        confine::is_confined(&self.request.command)
    }

    /// Writes the files of a commit for the next run.
    pub(super) fn prepare(
        &mut self,
        repo: &Repo,
        commit: Oid,
        warmth: Warmth,
    ) -> std::result::Result<Prepared, RepoError> {
        let scratch = &self.request.scratch;
        match &mut self.directory {
            Some(directory) => directory.prepare(commit, warmth, scratch),
            None => repo.objects()?.prepare(commit, scratch),
        }
    }

    /// Runs the command on prepared files. `output` receives what it prints. A run that fills the disk
    /// fails, and loses its cache.
    pub(super) fn run(
        &mut self,
        prepared: Prepared,
        stop: &AtomicBool,
        output: &mut dyn FnMut(&[u8]),
    ) -> Result<CheckOutcome> {
        self.files.copy_into(&prepared)?;
        if let Some(cache) = &self.pruned_cache {
            prune_cache(cache, prepared.path())?;
        }
        let started = Instant::now();
        let mut written = vec![prepared.path()];
        written.extend(self.cache.as_deref());
        let (ran, has_filled) = watching_disks(written, stop, |stop| {
            prepared.run_until(&self.request, stop, output)
        });
        if let Some(cache) = &self.cache
            && (has_filled || is_full(cache))
        {
            remove_all(cache)
                .and_then(|()| std::fs::create_dir(cache))
                .map_err(|error| Error::file(cache, error))?;
        }
        let mut outcome = outcome_of(&self.request, ran)?;
        if has_filled {
            outcome.passed = false;
            outcome.text = "The disk became full while the command ran.".to_owned();
        }
        match &mut self.directory {
            Some(directory) if has_filled => directory.files.remove_job()?,
            Some(directory) => directory.finish(outcome.passed, started.elapsed()),
            None => {}
        }
        Ok(outcome)
    }

    /// Adds the end of a run's output to the error that has left it without a result. Only a confined
    /// run needs that, because nothing else says what the confinement has hidden.
    pub(super) fn explain_no_result(&self, error: Error, log: &RunLog) -> Error {
        if self.limitation.is_some() && matches!(error.code, Code::CommandFailed | Code::NoCommand)
        {
            return log.explain(error);
        }
        error
    }
}

/// Returns the program and the arguments that run a line of the shell.
pub fn shell_command(line: &str) -> Vec<OsString> {
    vec!["/bin/sh".into(), "-c".into(), line.into()]
}
