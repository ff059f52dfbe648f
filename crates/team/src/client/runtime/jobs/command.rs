//! The command that runs on proposed files: its shell, its runner and its caches.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use git_quorum_core::charter::MemberName;

use super::extra_files::ExtraFiles;
use super::files::CheckFiles;
use super::full_disk::{is_full, watching_disks};
use super::log::RunLog;
use crate::client::changes::checks::check::{CheckOutcome, outcome_of};
use crate::client::changes::checks::no_result::{FailedInConfinement, with_output};
use crate::client::changes::checks::retry::SECOND_RUN;
use crate::client::error::{Error, Result};
use crate::client::session::Session;
pub use crate::client::session::test_settings::runner;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::confine;
use git_quorum_repository::repo::{IsolatedCommand, Prepared, Repo, remove_all, runner_prefix};

use crate::client::{Code, NextStep};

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
        let mut command = Vec::new();
        if let Some(runner) = runner(repo)? {
            command = runner_prefix(&runner);
        }
        command.extend_from_slice(words);
        Ok(IsolatedCommand {
            command,
            environment: self.environment.clone(),
            time_limit: self.time_limit,
            scratch: self.scratch.clone(),
        })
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

/// The command of a check, and the files that it gets beside those of the commit.
pub struct CheckCommand {
    pub request: IsolatedCommand,
    pub files: ExtraFiles,
    /// The cache that we keep for it between runs. Never a directory that the user has named.
    pub cache: Option<PathBuf>,
}

impl CheckCommand {
    /// Returns a command without a cache and without further files.
    pub fn new(request: IsolatedCommand) -> Self {
        Self {
            request,
            files: ExtraFiles::default(),
            cache: None,
        }
    }

    /// Returns the command that the charter in force names for a check.
    pub fn of_charter(
        session: &Session,
        proposal: EntryId,
        name: &MemberName,
        options: &RunOptions,
    ) -> Result<Self> {
        let Some(line) = session.charter()?.1.command_of(name) else {
            let message = format!(
                "The charter names no command for {name}. Give a command, --pass or --fail."
            );
            return Err(Error::new(Code::Usage, message).next(NextStep::Check {
                proposal,
                name: name.clone(),
            }));
        };
        let is_approved = session.loaded.tally.is_reviewed(proposal);
        options.command_with_cache(&session.repo, &shell_command(line), is_approved)
    }

    /// Runs the command on prepared files. `output` receives what it prints. A run that fills the disk
    /// fails, and loses its cache.
    pub fn run(
        &self,
        prepared: Prepared,
        stop: &AtomicBool,
        output: &mut dyn FnMut(&[u8]),
    ) -> Result<CheckOutcome> {
        self.files.copy_into(&prepared)?;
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
        Ok(outcome)
    }

    fn passes(&self, prepared: Prepared, stop: &AtomicBool) -> Result<bool> {
        Ok(self.run(prepared, stop, &mut |_| {})?.passed)
    }

    /// `prepare` writes the files of `before`.
    fn confirm_failure(
        &self,
        before: Option<Oid>,
        prepare: impl FnOnce(Oid) -> Result<Prepared>,
        stop: &AtomicBool,
    ) -> Result<()> {
        if let Some(commit) = before
            && self.passes(prepare(commit)?, stop)?
        {
            return Ok(());
        }
        let mut error = unconfirmed_failure(before);
        if confine::is_confined(&self.request.command) {
            error.message += &format!(" {FailedInConfinement}");
            return Err(error.caused_by(FailedInConfinement));
        }
        Err(error)
    }

    /// Adds the end of a run's output to the error that has left it without a result. Only a confined
    /// run needs that, because nothing else says what the confinement has hidden.
    pub fn explain_no_result(&self, error: Error, log: &RunLog) -> Error {
        let mut output = String::new();
        log.append_end(&mut output);
        if confine::is_confined(&self.request.command)
            && matches!(error.code, Code::CommandFailed | Code::NoCommand)
        {
            return with_output(error, output);
        }
        error
    }
}

/// Returns the error for a failure that the change may not have caused. `before` is the value of its
/// ref, on which the command has failed too.
pub fn unconfirmed_failure(before: Option<Oid>) -> Error {
    let why = match before {
        Some(_) => "It also fails without the change",
        None => "The ref has no earlier value to compare with",
    };
    let message = format!(
        "The command failed. {why}, so the branch may be red, or this machine may lack a tool. No result was signed."
    );
    let next = "install what is missing, or pass variables with --env; if the change is at fault, \
                report that with --fail";
    Error::new(Code::CommandFailed, message).hint(next)
}

/// Returns what to report if a first run has failed, and a second one has passed.
pub fn passed_again(first: CheckOutcome) -> CheckOutcome {
    CheckOutcome {
        passed: true,
        text: format!("{SECOND_RUN} The first one did not: {}", first.text),
        log: first.log,
    }
}

/// Returns the program and the arguments that run a line of the shell.
pub fn shell_command(line: &str) -> Vec<OsString> {
    vec!["/bin/sh".into(), "-c".into(), line.into()]
}

/// Returns the request to run the command that the charter in force names for a check.
pub fn charter_command(
    session: &Session,
    proposal: EntryId,
    name: &MemberName,
    options: &RunOptions,
) -> Result<IsolatedCommand> {
    Ok(CheckCommand::of_charter(session, proposal, name, options)?.request)
}

/// The further runs that come before a failure of the charter's command is signed.
pub struct SecondOpinion {
    files: CheckFiles,
    /// Whether no other holder could outweigh a failure.
    is_final: bool,
    is_batch: bool,
    /// When the first run began.
    since: Instant,
}

impl SecondOpinion {
    pub fn on(session: &Session, proposal: EntryId, check: &MemberName) -> Result<Self> {
        let tally = &session.loaded.tally;
        let due = tally.due_checks(&session.report(proposal)?);
        let is_final = due
            .iter()
            .any(|due| due.name == *check && due.has_no_spare_run);
        Ok(Self {
            files: CheckFiles::of(session, proposal, None)?,
            is_final,
            is_batch: !tally.parts(proposal).is_empty(),
            since: Instant::now(),
        })
    }

    /// Lets the further runs fetch what their files lack.
    pub fn with_files(self, files: CheckFiles) -> Self {
        Self { files, ..self }
    }

    /// Returns what to report after a first run. Its log stays that of the report.
    ///
    /// # Errors
    /// As [`confirm_failure`].
    pub fn settle(
        &self,
        first: CheckOutcome,
        command: &CheckCommand,
        stop: &AtomicBool,
    ) -> Result<CheckOutcome> {
        if first.passed || stop.load(Ordering::Relaxed) {
            return Ok(first);
        }
        let is_timed_out = self.since.elapsed() >= command.request.time_limit;
        let prepare = |commit| self.files.prepare(commit, &command.request.scratch, stop);
        command.confirm_failure(self.files.before, prepare, stop)?;
        if !self.is_final && (self.is_batch || is_timed_out) {
            return Ok(first);
        }
        if command.passes(prepare(self.files.proposed)?, stop)? {
            return Ok(passed_again(first));
        }
        Ok(first)
    }
}

/// Confirms that a change causes the failure of a command: the command passes on `before`, the
/// value of the ref without the change. The command ends early when `stop` is set.
///
/// # Errors
/// [`Code::CommandFailed`] otherwise. A tool that this machine lacks is not the fault of the
/// change.
pub fn confirm_failure(
    repo: &Repo,
    before: Option<Oid>,
    request: &IsolatedCommand,
    stop: &AtomicBool,
) -> Result<()> {
    let mut command = CheckCommand::new(request.clone());
    // A request of `charter_command` names its cache only in a variable. If the clone can have no
    // caches, the request has none either.
    command.cache = [true, false]
        .into_iter()
        .filter_map(|is_approved| lasting_cache(repo, is_approved).ok())
        .find(|cache| request.environment.iter().any(|(_, value)| value == cache));
    let prepare = |commit| Ok(repo.objects()?.prepare(commit, &request.scratch)?);
    command.confirm_failure(before, prepare, stop)
}
