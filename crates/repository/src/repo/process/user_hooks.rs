//! Runs the user's own hooks as her Git would (ADR 0076).
//!
//! Our own commands get a fixed locale and few of her variables, and are ended on a signal. Her hooks
//! judge by her environment, and may have to restore her files after Ctrl-C.

use std::ffi::OsStr;
use std::io::{self, IsTerminal as _, Write as _};
use std::os::unix::fs::FileExt as _;
use std::path::Path;
use std::process::{Command, ExitStatus, Stdio};
use std::time::Instant;

use rustix::io::Errno;

use super::environment::{Environment, is_executable};
use super::git::{GitCommand, Output, feed};
use crate::interrupt;
use crate::repo::text::{bounded_lines, clean_text, os_string, quoted_lines};
use crate::repo::{GitError, Repo, RepoError};

/// How much of the output of a hook is read, in bytes.
const PRINTED_BYTES: u64 = 64 << 20;

/// What the hooks of an event get.
pub(in crate::repo) struct HookCall<'a> {
    pub event: &'static str,
    pub arguments: &'a [&'a OsStr],
    pub input: Option<&'a str>,
    /// Variables beside hers.
    pub variables: &'a [(&'a str, &'a str)],
}

/// How a hook ended, or a command of Git that starts hooks.
pub(in crate::repo) struct HookRun {
    status: ExitStatus,
    /// Both streams of its output. Empty if they went to the terminal.
    printed: Vec<u8>,
}

impl HookRun {
    pub(crate) fn has_passed(&self) -> bool {
        self.status.success()
    }

    /// Returns the output for the end of a message.
    pub(crate) fn words(&self) -> String {
        quoted_lines(&String::from_utf8_lossy(&self.printed))
    }

    /// Returns the run as the result of a Git command in this git directory.
    pub(crate) fn into_output(self, git_dir: &Path) -> Output {
        Output {
            status: self.status,
            stdout: Vec::new(),
            stderr: self.printed,
            git_dir: Some(git_dir.to_owned()),
        }
    }

    /// Shows her the output that no error will quote. A label keeps each line from passing for ours.
    pub(crate) fn show(&self) {
        let text = String::from_utf8_lossy(&self.printed);
        for line in bounded_lines(text.lines().map(clean_text)) {
            // A closed standard error must not undo what the hook has allowed.
            let _ = writeln!(io::stderr(), "hook: {line}");
        }
    }
}

impl Repo {
    /// Runs all hooks of an event. Returns the words of those that refuse, or `None` if all pass.
    ///
    /// We start them ourselves. `git hook run` passes no input in Git 2.39, and both it and an alias
    /// send a second SIGINT after Ctrl-C, and do not wait.
    pub(in crate::repo) fn refusal_of_hooks(
        &self,
        call: &HookCall<'_>,
    ) -> Result<Option<String>, RepoError> {
        let env = self.environment_of_hooks()?;
        let start = |program: &OsStr, before: &[&OsStr]| {
            let mut command = Command::new(program);
            command.args(before).args(call.arguments);
            command.current_dir(&self.work_dir).env_clear();
            command.envs(env.vars());
            command.envs(call.variables.iter().copied());
            self.run_for_user(command, call.input)
        };
        let shell = OsStr::new("/bin/sh");
        let mut runs = Vec::new();
        for line in self.hook_commands(call.event)? {
            let script = format!("{line} \"$@\"");
            runs.push(start(shell, &["-c", &script, &line].map(OsStr::new)));
        }
        let file = self.hooks_directory()?.join(call.event);
        if is_executable(&file) {
            runs.push(match start(file.as_os_str(), &[]) {
                // Git takes a file without `#!` for a shell script.
                Err(error) if Errno::from_io_error(&error) == Some(Errno::NOEXEC) => {
                    start(shell, &[file.as_os_str()])
                }
                run => run,
            });
        }
        let mut refusals = Vec::new();
        for run in runs {
            match run {
                Ok(run) if run.has_passed() => {}
                Ok(run) => refusals.push(run.words()),
                Err(error) => refusals.push(format!("It cannot be started: {error}.")),
            }
        }
        Ok((!refusals.is_empty()).then(|| refusals.join("\n  ")))
    }

    /// Runs a command of Git that changes her working tree, and so starts her hooks.
    pub(in crate::repo) fn run_with_hooks(
        &self,
        name: &'static str,
        command: GitCommand,
    ) -> Result<HookRun, GitError> {
        let run = self.run_for_user(command.for_hooks(), None);
        run.map_err(|source| GitError::Start {
            command: name,
            source,
        })
    }

    /// Starts every hook of the user, and waits for it whatever signal arrives. Its time counts toward
    /// no deadline. The caller reports the output of a failure.
    fn run_for_user(&self, command: Command, input: Option<&str>) -> io::Result<HookRun> {
        let started = Instant::now();
        let run = interrupt::while_hooks_run(|| {
            interrupt::check()?;
            let run = run_to_end(command, input)?;
            if run.has_passed() || interrupt::check().is_err() {
                run.show();
            }
            Ok(run)
        });
        for deadline in self.deadline.iter().chain(&self.lock_deadline) {
            deadline.postpone(started.elapsed());
        }
        run
    }

    /// Returns the commands that the settings define for an event, in Git's order.
    fn hook_commands(&self, event: &str) -> Result<Vec<String>, RepoError> {
        let mut commands = Vec::new();
        if self.enabled_config_hooks(event)?.is_empty() {
            return Ok(commands);
        }
        // Git before 2.54 lists nothing. A disabled hook has a word before its name, and so no command.
        let listed = self.git("hook").args(["list", event]).output()?;
        for name in listed.text().lines() {
            commands.extend(self.config(&format!("hook.{name}.command"))?);
        }
        Ok(commands)
    }

    /// Returns her variables with those that Git adds for every hook.
    fn environment_of_hooks(&self) -> Result<Environment, RepoError> {
        let mut env = self.env.for_hooks();
        // `git quorum` has set these two already, but `git-quorum` has not.
        if env.get("GIT_EXEC_PATH").is_none() {
            let printed = self.git("--exec-path").run()?.stdout;
            let programs = os_string(printed.trim_ascii_end());
            let path = [&programs, env.get("PATH").unwrap_or_default()].join(OsStr::new(":"));
            env.set("PATH", path);
            env.set("GIT_EXEC_PATH", programs);
        }
        if self.own_dir != self.work_dir.join(".git") || self.env.dropped("GIT_DIR").is_some() {
            env.set("GIT_DIR", &self.own_dir);
        }
        if self.env.dropped("GIT_WORK_TREE").is_some() {
            env.set("GIT_WORK_TREE", &self.work_dir);
        }
        Ok(env)
    }
}

/// Runs a command on the terminal if there is one, because a hook may ask a question.
fn run_to_end(mut command: Command, input: Option<&str>) -> io::Result<HookRun> {
    command.stdin(input.map_or_else(Stdio::null, |_| Stdio::piped()));
    let mut file = None;
    if io::stderr().is_terminal() {
        // Our standard output may be JSON.
        command.stdout(io::stderr()).stderr(Stdio::inherit());
    } else {
        // A pipe would stay open as long as a job that the hook has left in the background.
        let output = file.insert(tempfile::tempfile()?);
        command
            .stdout(output.try_clone()?)
            .stderr(output.try_clone()?);
    }
    let mut child = command.spawn()?;
    feed(&mut child, input.map(Vec::from));
    let status = child.wait()?;
    let mut printed = Vec::new();
    if let Some(file) = file {
        // Such a job shares the position in the file, so we read without it.
        printed.resize(file.metadata()?.len().min(PRINTED_BYTES) as usize, 0);
        file.read_exact_at(&mut printed, 0)?;
    }
    Ok(HookRun { status, printed })
}

#[cfg(test)]
mod tests {
    use crate::repo::Repo;
    use crate::repo::testing::{Sandbox, executable};

    #[test]
    fn the_hook_for_a_message_gets_her_variables_but_none_for_keys() {
        let sandbox = Sandbox::new();
        let clone = sandbox.with_worktree("here");
        let hook = clone.git_dir().join("hooks/commit-msg");
        std::fs::create_dir_all(hook.parent().unwrap()).unwrap();
        let script = r#"echo "$GIT_REFLOG_ACTION ${GIT_QUORUM_KEY-none}" >"$1""#;
        std::fs::write(&hook, format!("#!/bin/sh\n{script}\n")).unwrap();
        executable(&hook);
        let env = sandbox.env_with(&[("GIT_REFLOG_ACTION", "hers"), ("GIT_QUORUM_KEY", "key")]);
        let repo = Repo::of_user(clone.work_dir(), env).unwrap();
        let edited = repo.message_after_hooks("Title\n").unwrap();
        assert_eq!(edited.as_deref(), Ok("hers none\n"));
    }
}
