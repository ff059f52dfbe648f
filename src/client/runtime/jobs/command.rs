//! The command that runs on proposed files: its shell, its runner and its caches.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use crate::charter::MemberName;
use crate::client::changes::check::{CheckOutcome, outcome_of};
use crate::client::error::{Error, Result};
use crate::client::session::Session;
use crate::client::{Code, NextStep};
use crate::id::{EntryId, Oid};
use crate::repo::{IsolatedCommand, RUNNER, Repo, runner_prefix};

/// How commands run.
#[derive(Debug, Clone)]
pub struct RunOptions {
    /// The environment variables of a command.
    pub environment: Vec<(OsString, OsString)>,
    /// How long a command may run.
    pub time_limit: Duration,
    /// The folder for temporary files.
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
}

/// The shell command that keeps proposed code away from the user's files. `None` if none is set.
pub(crate) fn runner(repo: &Repo) -> Result<Option<String>> {
    // After a final line break, the shell would run the arguments without the runner.
    let setting = repo.config(RUNNER)?.map(|text| text.trim().to_owned());
    Ok(setting.filter(|text| !text.is_empty()))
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
    let (_, charter) = session.charter()?;
    let Some(line) = charter
        .workflow()
        .step(name)
        .and_then(|step| step.run.as_ref())
    else {
        let message =
            format!("The charter names no command for {name}. Give a command, --pass or --fail.");
        return Err(Error::new(Code::Usage, message).next(NextStep::Check {
            proposal,
            name: name.clone(),
        }));
    };
    // Code that nobody approved must not fill the caches with which approved code is tested.
    let kind = if session.loaded.tally.is_reviewed(proposal) {
        "approved"
    } else {
        "unapproved"
    };
    let caches = session.repo.cache_folder()?.join(kind);
    std::fs::create_dir_all(&caches).map_err(|error| Error::file(&caches, error))?;
    let mut request = options.request(&session.repo, &shell_command(line))?;
    request
        .environment
        .insert(0, ("XDG_CACHE_HOME".into(), caches.into()));
    Ok(request)
}

/// The further runs that come before a failure of the charter's command is signed.
pub(crate) struct SecondOpinion {
    repo: Repo,
    /// The value of the ref without the change.
    before: Option<Oid>,
    /// The proposed commit, if no other holder could outweigh a failure.
    again: Option<Oid>,
}

impl SecondOpinion {
    pub fn on(session: &Session, proposal: EntryId, check: &MemberName) -> Result<Self> {
        let tally = &session.loaded.tally;
        let due = tally.due_checks(&session.report(proposal)?);
        let is_final = due
            .iter()
            .any(|due| due.name == *check && due.has_no_spare_run);
        let change = tally.ref_change(proposal);
        Ok(Self {
            repo: session.repo.clone(),
            before: change.and_then(|change| change.from),
            again: if is_final {
                change.and_then(|change| change.to)
            } else {
                None
            },
        })
    }

    /// Returns what to report after a first run. Its log stays that of the report.
    ///
    /// # Errors
    /// As [`confirm_failure`].
    pub fn settle(
        &self,
        first: CheckOutcome,
        request: &IsolatedCommand,
        stop: &AtomicBool,
    ) -> Result<CheckOutcome> {
        if first.passed || stop.load(Ordering::Relaxed) {
            return Ok(first);
        }
        confirm_failure(&self.repo, self.before, request, stop)?;
        match self.again {
            Some(commit) if passes(&self.repo, commit, request, stop)? => Ok(CheckOutcome {
                passed: true,
                text: format!(
                    "The second run succeeded. The first one did not: {}",
                    first.text
                ),
                log: first.log,
            }),
            _ => Ok(first),
        }
    }
}

/// Runs a command on the files of a commit, and returns whether it passes.
pub(crate) fn passes(
    repo: &Repo,
    commit: Oid,
    request: &IsolatedCommand,
    stop: &AtomicBool,
) -> Result<bool> {
    let prepared = repo.objects()?.prepare(commit, &request.scratch)?;
    Ok(outcome_of(request, prepared.run_until(request, stop, &mut |_| {}))?.passed)
}

/// Confirms that a change causes the failure of a command: the command passes on `before`, the
/// value of the ref without the change. The command ends early when `stop` is set.
///
/// # Errors
/// [`Code::CommandFailed`] otherwise. A tool that this machine lacks is no fault of the change.
pub fn confirm_failure(
    repo: &Repo,
    before: Option<Oid>,
    request: &IsolatedCommand,
    stop: &AtomicBool,
) -> Result<()> {
    let why = match before {
        Some(commit) if passes(repo, commit, request, stop)? => return Ok(()),
        Some(_) => "It also fails without the change",
        None => "The ref has no earlier value to compare with",
    };
    let message = format!(
        "The command failed. {why}, so the branch may be red, or this machine may lack a tool. No result was signed."
    );
    let next = "install what is missing, or pass variables with --env; if the change is at fault, \
                report that with --fail";
    Err(Error::new(Code::CommandFailed, message).next(NextStep::Do(next.to_owned())))
}
