//! The command that runs on proposed files: its shell, its runner and its caches.

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use crate::charter::MemberName;
use crate::client::changes::check::outcome_of;
use crate::client::error::{Error, Result};
use crate::client::session::Session;
use crate::client::{Code, NextStep};
use crate::id::{EntryId, Oid};
use crate::repo::{IsolatedCommand, Repo};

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
            // Git starts an editor in the same way. The second word is the name in the shell's errors.
            command = shell_command(&format!("{runner} \"$@\""));
            command.push(RUNNER.into());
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

const RUNNER: &str = "quorum.runner";

/// The shell command that keeps proposed code away from the user's files. `None` if none is set.
pub(super) fn runner(repo: &Repo) -> Result<Option<String>> {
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
        Some(commit) => {
            let prepared = repo.objects()?.prepare(commit, &request.scratch)?;
            if outcome_of(request, prepared.run_until(request, stop, &mut |_| {}))?.passed {
                return Ok(());
            }
            "It also fails without the change"
        }
        None => "The ref has no earlier value to compare with",
    };
    let message =
        format!("The command failed. {why}, so this machine may lack a tool. Nothing was signed.");
    let next = "install what is missing, or pass variables with --env; if the change is at fault, \
                report that with --fail";
    Err(Error::new(Code::CommandFailed, message).next(NextStep::Do(next.to_owned())))
}
