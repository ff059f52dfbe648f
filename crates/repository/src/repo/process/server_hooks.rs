//! Runs hooks of a server in place of receive-pack, in the way in which receive-pack runs them.
//!
//! A hook gets the environment of this process, which receive-pack has started. So it finds what
//! the server says about whoever pushes.

use std::io::{self, Write as _};
use std::process::{Command, ExitStatus, Stdio};

use super::environment::is_executable;
use crate::repo::{Repo, RepoError};

/// A hook, and what receive-pack gives it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerHook<'a> {
    /// The event, for example `post-receive`.
    pub event: &'static str,
    /// The arguments.
    pub args: Vec<String>,
    /// Standard input. The hook need not read it.
    pub input: Vec<u8>,
    /// The options of the push. `None` if the server does not take any.
    pub push_options: Option<&'a [String]>,
}

impl Repo {
    /// Returns whether the repository has a hook for an event, as a file or in Git's settings.
    pub fn has_server_hook(&self, event: &str) -> Result<bool, RepoError> {
        let file = self.git_dir().join("hooks").join(event);
        Ok(is_executable(&file) || self.has_configured_hook(event)?)
    }

    /// Runs the hooks of an event, if there are any. Returns whether all of them succeeded.
    pub fn run_server_hook(&self, hook: &ServerHook<'_>) -> io::Result<bool> {
        if self.git_runs_configured_hook(hook.event)? {
            // Only Git knows their order, and which are disabled.
            let mut input = tempfile::NamedTempFile::new()?;
            input.write_all(&hook.input)?;
            let mut command = Command::new("git");
            command.args(["hook", "run", "--ignore-missing"]);
            command.arg("--to-stdin").arg(input.path());
            command.args([hook.event, "--"]);
            // A hook can exit with any status, so the status says nothing about Git itself.
            return Ok(run(self, command, hook)?.success());
        }
        let file = self.git_dir().join("hooks").join(hook.event);
        if !is_executable(&file) {
            return Ok(true);
        }
        Ok(run(self, Command::new(file), hook)?.success())
    }

    /// Whether Git's settings define a hook for an event, and the installed Git runs it.
    fn git_runs_configured_hook(&self, event: &str) -> io::Result<bool> {
        if !self.has_configured_hook(event).map_err(io::Error::other)? {
            return Ok(false);
        }
        self.has_config_hooks().map_err(io::Error::other)
    }

    /// Whether Git's settings define a hook for an event. Git before 2.54 ignores these settings.
    fn has_configured_hook(&self, event: &str) -> Result<bool, RepoError> {
        Ok(self.settings()?.iter().any(|(key, value)| {
            key.starts_with("hook.") && key.ends_with(".event") && value == event.as_bytes()
        }))
    }
}

fn run(repo: &Repo, mut command: Command, hook: &ServerHook<'_>) -> io::Result<ExitStatus> {
    command.current_dir(repo.git_dir()).args(&hook.args);
    command.env_remove("GIT_PUSH_OPTION_COUNT");
    if let Some(options) = hook.push_options {
        command.env("GIT_PUSH_OPTION_COUNT", options.len().to_string());
        for (number, option) in options.iter().enumerate() {
            command.env(format!("GIT_PUSH_OPTION_{number}"), option);
        }
    }
    // Our own standard output is the conversation with Git.
    command.stdout(Stdio::from(io::stderr()));
    command.stdin(Stdio::piped());
    let mut child = command.spawn()?;
    if let Some(mut input) = child.stdin.take() {
        // A hook may end without reading everything.
        let _ = input.write_all(&hook.input);
    }
    child.wait()
}
