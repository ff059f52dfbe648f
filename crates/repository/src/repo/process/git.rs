//! Runs the `git` program with a controlled environment. Knows nothing of what the commands are
//! for.

use std::ffi::OsString;
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::process::{self, Child, Command, ExitStatus, Stdio};
use std::sync::atomic::AtomicBool;
use std::time::Instant;

use git_quorum_core::id::{ObjectFormat, Oid};
use tracing::{debug, info};

use super::cause::{BadSetting, Cause, lock_file, reports_failed_write};
use super::environment::Environment;
use super::time_limit::{TimeLimit, Timeout};
use super::watch::Watcher;
use crate::hint::Hint;
use crate::interrupt::{self, PromptDetector};
use crate::quote::{shell_path, shell_word};
use crate::repo::text::{clean_text, quoted_lines};

/// Why a git command did not succeed.
///
/// `Display` says what happened and why. `GitError::hint` says what to do next.
#[derive(Debug, thiserror::Error)]
pub enum GitError {
    /// The program is missing or could not be started.
    #[error("could not start `git {command}`: {source}")]
    Start {
        /// The subcommand.
        command: &'static str,
        /// The system's error.
        source: io::Error,
    },
    /// The command failed.
    #[error("`git {command}` failed ({status}): {message}")]
    Failed {
        /// The subcommand.
        command: &'static str,
        /// Its exit status.
        status: ExitStatus,
        /// Its standard error, without unprintable characters.
        message: String,
    },
    /// The command found a lock file of another process.
    #[error(
        "the lock file {file} exists: another git process is working in this repository, or a \
         killed process left the file behind"
    )]
    Locked {
        /// The file.
        file: String,
    },
    /// The command found a setting that it cannot use.
    #[error("git cannot use a setting: {message}")]
    Setting {
        /// Where the setting is.
        setting: BadSetting,
        /// Git's message.
        message: String,
    },
    /// A file among the refs is no ref, so git cannot compare what is here with a remote.
    #[error("git cannot use the refs of this repository, because {} is no ref", .file.display())]
    StrayFile {
        /// The file.
        file: PathBuf,
    },
    /// The repository belongs to another user, and git does not trust it.
    #[error("git does not use the repository {folder}, because it belongs to another user")]
    Owner {
        /// The repository.
        folder: String,
    },
    /// The command succeeded, but its output has an unknown form.
    #[error("`git {command}` printed output that this program does not understand: {answer:?}")]
    Answer {
        /// The subcommand.
        command: &'static str,
        /// The start of the output, without unprintable characters.
        answer: String,
    },
    /// The command waited too long for a remote, and was ended. What the remote did is unknown.
    #[error("{remote} {timeout}, so `git {command}` was stopped")]
    TimedOut {
        /// The subcommand.
        command: &'static str,
        /// The name or the host of the remote.
        remote: String,
        /// The limit that the command exceeded.
        timeout: Timeout,
    },
}

impl GitError {
    pub(crate) fn hint(&self) -> Option<Hint> {
        match self {
            Self::Start { .. } => Some(Hint::words("check that git is installed and on PATH")),
            Self::Failed { .. } => None,
            Self::Locked { file } => Some(Hint::words(format!(
                "wait for the other git process; if there is none, remove {file}"
            ))),
            Self::Setting { setting, .. } => Some(match setting {
                BadSetting::Key(key) => Hint::after(
                    "see where it is set, and correct it",
                    format!("git config --show-origin --get-all {}", shell_word(key)),
                ),
                BadSetting::File(file) => Hint::words(format!("correct that line of {file}")),
            }),
            Self::StrayFile { file } => Some(Hint::words(format!(
                "another program put the file there; remove it: rm {}",
                shell_path(file)
            ))),
            Self::Owner { folder } => Some(Hint::after(
                "if you trust that user",
                format!(
                    "git config --global --add safe.directory {}",
                    shell_word(folder)
                ),
            )),
            Self::Answer { .. } => Some(Hint::after(
                "check that git is version 2.38 or newer",
                "git --version",
            )),
            Self::TimedOut { timeout, .. } => match timeout {
                Timeout::Deadline => None,
                Timeout::Silence(limit) => Some(Hint::after(
                    "try again later; if the remote is only slow, allow more seconds",
                    format!(
                        "git config quorum.syncTimeout {}",
                        (limit.as_secs() * 5).max(60)
                    ),
                )),
            },
        }
    }

    /// Returns whether the system refused to write: the disk is full, or permissions forbid it.
    pub(in crate::repo) fn cannot_write(&self) -> bool {
        match self {
            Self::Start { source, .. } => is_failed_write(source),
            Self::Failed { message, .. } => reports_failed_write(message),
            Self::Locked { .. }
            | Self::Setting { .. }
            | Self::StrayFile { .. }
            | Self::Owner { .. }
            | Self::Answer { .. }
            | Self::TimedOut { .. } => false,
        }
    }
}

/// Returns whether an error of the system means that a file cannot be written.
pub(in crate::repo) fn is_failed_write(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::StorageFull
            | ErrorKind::QuotaExceeded
            | ErrorKind::FileTooLarge
            | ErrorKind::ReadOnlyFilesystem
            | ErrorKind::PermissionDenied
    )
}

/// The result of a command that ended.
#[derive(Debug)]
pub(crate) struct Output {
    /// The exit status.
    pub status: ExitStatus,
    /// The standard output.
    pub stdout: Vec<u8>,
    /// The standard error, without progress reports.
    pub stderr: Vec<u8>,
    /// The git directory that the command was given. `None` if git looked for one.
    pub git_dir: Option<PathBuf>,
}

impl Output {
    pub(in crate::repo) fn of(ended: process::Output, git_dir: Option<PathBuf>) -> Self {
        Self {
            status: ended.status,
            stdout: ended.stdout,
            stderr: ended.stderr,
            git_dir,
        }
    }

    /// Returns standard output as text.
    pub(in crate::repo) fn text(&self) -> String {
        String::from_utf8_lossy(&self.stdout).into_owned()
    }

    /// Returns standard error as text, without unprintable characters.
    pub(crate) fn message(&self) -> String {
        clean_text(String::from_utf8_lossy(&self.stderr).trim())
    }

    /// Returns the lock file that stopped the command. Returns `None` if no lock did, or if git
    /// does not name the file and it is gone.
    pub(in crate::repo) fn lock_file(&self) -> Option<String> {
        let message = self.message();
        lock_file(&message).or_else(|| self.lock_of_tables(&message))
    }

    /// Returns the one lock of a repository that stores its refs in tables. Git does not name it.
    fn lock_of_tables(&self, message: &str) -> Option<String> {
        // A line of the remote is about a lock over there.
        let mut own = message.lines().filter(|line| !line.starts_with("remote: "));
        if !own.any(|line| line.contains(TABLES_ARE_LOCKED)) {
            return None;
        }
        let git_dir = self.git_dir.as_deref()?;
        // A linked worktree has tables of its own, and shares the others.
        let link = std::fs::read_to_string(git_dir.join("commondir")).unwrap_or_default();
        let folders = [git_dir.to_owned(), git_dir.join(link.trim_end())];
        let locks = folders.map(|folder| folder.join("reftable/tables.list.lock"));
        let lock = locks.iter().find_map(|lock| lock.canonicalize().ok())?;
        Some(clean_text(&lock.to_string_lossy()))
    }
}

/// Git's words for a lock on the tables of refs.
pub(in crate::repo) const TABLES_ARE_LOCKED: &str = "cannot lock references";

/// Builds and runs one `git` command.
#[derive(Debug)]
pub(crate) struct GitCommand {
    name: &'static str,
    env: Environment,
    dir: PathBuf,
    git_dir: Option<PathBuf>,
    /// The options of `git` itself that make settings.
    config: Vec<String>,
    args: Vec<OsString>,
    input: Option<Vec<u8>>,
    watcher: Watcher,
    /// `None` if the command talks to no remote.
    limit: Option<TimeLimit>,
}

impl GitCommand {
    /// Returns `git -C dir name`, which looks for the repository from `dir` upwards.
    pub(crate) fn new(env: &Environment, dir: &Path, name: &'static str) -> Self {
        Self {
            name,
            env: env.clone(),
            dir: dir.to_owned(),
            git_dir: None,
            config: Vec::new(),
            args: Vec::new(),
            input: None,
            watcher: Watcher::default(),
            limit: None,
        }
    }

    /// Makes the command use this repository, without looking for one.
    pub(crate) fn git_dir(mut self, git_dir: &Path) -> Self {
        // A path below a file cannot exist, so git never finds a graft file.
        let nowhere = git_dir.join("config").join("no-grafts");
        self.env.set_except_for_hooks("GIT_GRAFT_FILE", nowhere);
        self.git_dir = Some(git_dir.to_owned());
        self
    }

    /// Makes the command run in the git directory, so that no file of a working tree affects it.
    pub(crate) fn without_work_tree(mut self) -> Self {
        if let Some(git_dir) = &self.git_dir {
            self.dir.clone_from(git_dir);
        }
        self.env("GIT_IMPLICIT_WORK_TREE", "0")
    }

    /// Makes the command ignore file attributes, which can change a result or name programs to run.
    pub(crate) fn without_attributes(self, format: ObjectFormat) -> Self {
        self.without_work_tree()
            .env("GIT_ATTR_NOSYSTEM", "1")
            .env("GIT_ATTR_SOURCE", format.empty_tree().to_string())
            .config("core.attributesFile", "")
    }

    /// Adds `-c key=value`.
    pub(crate) fn config(mut self, key: &str, value: &str) -> Self {
        // `-c` would end the key at that character.
        if key.contains('=') {
            return self.hidden_config(key, value);
        }
        self.config
            .extend(["-c".to_owned(), format!("{key}={value}")]);
        self
    }

    /// Adds a setting whose value is in a variable, and not among the arguments.
    pub(in crate::repo) fn hidden_config(mut self, key: &str, value: &str) -> Self {
        let variable = format!("QUORUM_SETTING_{}", self.config.len());
        self.env.set(&variable, value);
        self.config.push(format!("--config-env={key}={variable}"));
        self
    }

    /// Adds several settings.
    pub(in crate::repo) fn configs(
        mut self,
        settings: &[(impl AsRef<str>, impl AsRef<str>)],
    ) -> Self {
        for (key, value) in settings {
            self = self.config(key.as_ref(), value.as_ref());
        }
        self
    }

    /// Adds an argument.
    pub(crate) fn arg(mut self, arg: impl Into<OsString>) -> Self {
        self.args.push(arg.into());
        self
    }

    /// Adds arguments.
    pub(crate) fn args<A: Into<OsString>>(mut self, args: impl IntoIterator<Item = A>) -> Self {
        self.args.extend(args.into_iter().map(Into::into));
        self
    }

    /// Sets a variable for this command.
    pub(crate) fn env(mut self, name: &str, value: impl Into<OsString>) -> Self {
        self.env.set(name, value);
        self
    }

    /// Sets several variables for this command.
    pub(in crate::repo) fn envs<'a>(
        mut self,
        variables: impl IntoIterator<Item = (&'a str, impl Into<OsString>)>,
    ) -> Self {
        for (name, value) in variables {
            self.env.set(name, value);
        }
        self
    }

    /// Sets the bytes of standard input, which is empty by default.
    pub(crate) fn input(mut self, bytes: Vec<u8>) -> Self {
        self.input = Some(bytes);
        self
    }

    /// Reports the progress of the command to `watcher`, if somebody watches.
    pub(crate) fn watched(self, watcher: &Watcher) -> Self {
        let flag = if watcher.is_some() {
            "--progress"
        } else {
            "--no-progress"
        };
        Self {
            watcher: watcher.clone(),
            ..self.arg(flag)
        }
    }

    /// Lets Git find the usual `.git` by itself. It would export `GIT_DIR` otherwise, and a hook of the user
    /// that works in another repository would change this one.
    pub(in crate::repo) fn with_her_hooks(mut self) -> Self {
        self.git_dir.take_if(|it| *it == self.dir.join(".git"));
        self
    }

    /// Returns the process with the variables of the user's hooks, for a command that starts some.
    pub(super) fn for_hooks(mut self) -> Command {
        self.env = self.env.for_hooks();
        self.with_her_hooks().command(false)
    }

    /// Ends the command, with all processes that it starts, if it exceeds the limit.
    pub(in crate::repo) fn limited(mut self, limit: TimeLimit) -> Self {
        self.limit = Some(limit);
        self
    }

    /// Runs the command and returns its output, even if the command failed.
    pub(crate) fn output(self) -> Result<Output, GitError> {
        self.output_logged(None)
    }

    /// The same for a [`limited`](Self::limited) command, whose deadline passes when `stop` is set.
    pub(in crate::repo) fn output_until(self, stop: &AtomicBool) -> Result<Output, GitError> {
        self.output_logged(Some(stop))
    }

    fn output_logged(self, stop: Option<&AtomicBool>) -> Result<Output, GitError> {
        let (command, start) = (self.name, Instant::now());
        let result = self.output_unlogged(stop);
        // Arguments can hold secrets, such as an address with a token.
        let ms = start.elapsed().as_millis();
        match &result {
            Ok(output) => debug!(ms, status = output.status.code(), "git {command}"),
            Err(GitError::TimedOut { .. }) => info!(ms, "git {command} timed out"),
            Err(_) => debug!(ms, "git {command} did not start"),
        }
        result
    }

    fn output_unlogged(mut self, stop: Option<&AtomicBool>) -> Result<Output, GitError> {
        let command = self.name;
        let not_started = |source| GitError::Start { command, source };
        if self.watcher.is_some() {
            // Only `TimeLimit::wait` reports progress.
            self.limit.get_or_insert_default();
        }
        let output = match self.limit.take() {
            Some(limit) => {
                let ended = self.finish_within(&limit, stop).map_err(not_started)?;
                ended.map_err(|timeout| GitError::TimedOut {
                    command,
                    remote: limit.remote,
                    timeout,
                })?
            }
            None => self.finish().map_err(not_started)?,
        };
        Ok(Output::of(output, self.git_dir))
    }

    /// Runs the command. Every exit status but 0 is an error.
    pub(crate) fn run(self) -> Result<Output, GitError> {
        let command = self.name;
        let output = self.output()?;
        if output.status.success() {
            Ok(output)
        } else {
            Err(failed(command, &output))
        }
    }

    /// Runs a command that exits with status 1 if it finds nothing. Returns what it printed, or
    /// `None` then.
    pub(in crate::repo) fn look_up(self) -> Result<Option<Vec<u8>>, GitError> {
        let command = self.name;
        let output = self.output()?;
        match output.status.code() {
            Some(0) => Ok(Some(output.stdout)),
            Some(1) => Ok(None),
            _ => Err(failed(command, &output)),
        }
    }

    /// Starts the command with pipes for standard input, output and error.
    pub(crate) fn start(self) -> Result<Child, GitError> {
        debug!("git {} starts", self.name);
        interrupt::check()
            .and_then(|()| self.command(true).spawn())
            .map_err(|source| GitError::Start {
                command: self.name,
                source,
            })
    }

    fn finish_within(
        &mut self,
        limit: &TimeLimit,
        stop: Option<&AtomicBool>,
    ) -> io::Result<Result<process::Output, Timeout>> {
        interrupt::check()?;
        if limit.is_past_deadline() {
            return Ok(Err(Timeout::Deadline));
        }
        let prompt = PromptDetector::start();
        let input = self.input.take();
        let mut child = self.command(input.is_some()).spawn()?;
        feed(&mut child, input);
        limit.wait(child, &self.watcher, &prompt, stop)
    }

    fn finish(&mut self) -> io::Result<process::Output> {
        interrupt::check()?;
        let input = self.input.take();
        let mut child = self.command(input.is_some()).spawn()?;
        let writer = feed(&mut child, input);
        let output = child.wait_with_output()?;
        if let Some(writer) = writer {
            // A child that exits without reading all of its input is no error: its exit status
            // decides.
            let _ = writer.join();
        }
        Ok(output)
    }

    fn command(&self, with_input: bool) -> Command {
        let mut command = Command::new(self.env.find("git"));
        command.env_clear().envs(self.env.vars());
        command.arg("-C").arg(&self.dir);
        if let Some(git_dir) = &self.git_dir {
            let mut arg = OsString::from("--git-dir=");
            arg.push(git_dir);
            command.arg(arg);
        }
        command.args(&self.config);
        command.arg(self.name).args(&self.args);
        command.stdin(if with_input {
            Stdio::piped()
        } else {
            Stdio::null()
        });
        command.stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }
}

/// Writes the input in a separate thread. Otherwise the child could wait for its output to be read
/// while this process waits for its input to be read.
pub(super) fn feed(
    child: &mut Child,
    input: Option<Vec<u8>>,
) -> Option<std::thread::JoinHandle<()>> {
    let (mut stdin, input) = (child.stdin.take()?, input?);
    Some(std::thread::spawn(move || {
        // A failed write is ignored: the exit status of the child decides.
        let _ = stdin.write_all(&input);
    }))
}

/// Returns the error for a command that failed.
pub(in crate::repo) fn failed(command: &'static str, output: &Output) -> GitError {
    let message = output.message();
    if let Some(file) = output.lock_file() {
        return GitError::Locked { file };
    }
    match Cause::of(&message) {
        Some(Cause::Setting(setting)) => GitError::Setting {
            setting,
            message: quoted_lines(&message),
        },
        Some(Cause::OtherOwner(folder)) => GitError::Owner { folder },
        None => GitError::Failed {
            command,
            status: output.status,
            message: quoted_lines(&message),
        },
    }
}

/// Returns the error for output that cannot be parsed.
pub(in crate::repo) fn unreadable(command: &'static str, answer: &[u8]) -> GitError {
    let text: String = String::from_utf8_lossy(answer).chars().take(200).collect();
    GitError::Answer {
        command,
        answer: clean_text(&text),
    }
}

/// Parses the output of a git command that lists object ids.
pub(in crate::repo) fn parse_oids(
    command: &'static str,
    text: &[u8],
) -> Result<Vec<Oid>, GitError> {
    let words = text.split(u8::is_ascii_whitespace);
    let ids = words.filter(|word| !word.is_empty());
    ids.map(|id| parse_oid(command, id)).collect()
}

/// Parses an object id in the output of a git command.
pub(in crate::repo) fn parse_oid(command: &'static str, text: &[u8]) -> Result<Oid, GitError> {
    match std::str::from_utf8(text).map(str::parse) {
        Ok(Ok(oid)) => Ok(oid),
        _ => Err(unreadable(command, text)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    #[ignore = "takes long"]
    fn a_command_with_much_input_and_much_output_does_not_hang() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let input = b"4b825dc642cb6eb9a060e54bf8d69288fbee4905\n".repeat(50_000);
        let command =
            GitCommand::new(&sandbox.env(), repo.git_dir(), "cat-file").git_dir(repo.git_dir());
        let output = command.arg("--batch-check").input(input).run().unwrap();
        assert_eq!(
            output.stdout.iter().filter(|b| **b == b'\n').count(),
            50_000
        );
    }

    #[test]
    fn a_failure_names_the_command_and_quotes_git() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let command =
            GitCommand::new(&sandbox.env(), repo.git_dir(), "cat-file").git_dir(repo.git_dir());
        let error = command
            .args(["-t", "nothing"])
            .run()
            .unwrap_err()
            .to_string();
        assert!(
            error.contains("git cat-file") && error.contains("Not a valid object name nothing"),
            "{error}"
        );
    }
}
