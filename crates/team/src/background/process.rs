//! A process in the background, as the commands that start and end it see it.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use git_quorum_repository::failpoint;

use super::units::Unit;
use crate::host::Host;
use crate::{Code, Error, Result};

/// How long a process may take to show that it runs.
pub const START_TIME: Duration = Duration::from_secs(30);

/// The variables that a service manager passes on. A detached process inherits more.
const PASSED: [&str; 4] = ["PATH", "TMPDIR", "XDG_CONFIG_HOME", "XDG_DATA_HOME"];

/// How long a process or its manager may take to respond to a request or a signal.
pub fn response_time() -> Duration {
    failpoint::deadline(Duration::from_secs(15))
}

/// The service of a user, or the watcher of a clone.
pub trait Daemon {
    fn host(&self) -> &Host;

    fn unit(&self) -> Unit;

    fn is_running(&self) -> bool;

    /// Returns `None` until a running process has recorded its id.
    fn process(&self) -> Option<u32>;

    /// Removes the id of a process that has ended, so that nobody takes it for that of the next one.
    fn forget_process(&self) -> Result<()>;

    /// Starts the process without a service manager.
    fn launch_detached(&self) -> Result<()>;

    /// Asks the process to end, and kills it if it does not. That loses only its running jobs.
    fn end_process(&self) -> Result<()> {
        for by_force in [false, true] {
            let mut is_sent = false;
            let ended = wait_for(response_time(), || {
                if !is_sent && let Some(process) = self.process() {
                    is_sent = terminate(process, by_force);
                }
                (!self.is_running()).then_some(())
            });
            if ended.is_some() {
                return Ok(());
            }
        }
        let next =
            "run the command outside of any sandbox, or end its `git-quorum` process by hand";
        let error = Error::new(
            Code::Locked,
            "The service was asked to end, and still runs.",
        );
        Err(error.hint(next))
    }
}

/// Returns the values of the usual variables for a unit, and of further ones.
pub fn passed_variables(host: &Host, further: &[&str]) -> Vec<(String, String)> {
    let mut variables = Vec::new();
    for name in PASSED.iter().chain(further) {
        if let Some(value) = host.variable(name).and_then(|it| it.to_str()) {
            variables.push(((*name).to_owned(), value.to_owned()));
        }
    }
    variables
}

/// Returns a silent command without the variables that belong to one clone or one member.
pub fn silent_command(host: &Host, program: &Path) -> Command {
    let mut command = Command::new(program);
    command.env_clear();
    for (name, value) in &host.environment {
        let text = name.to_string_lossy();
        let is_local = ["GIT_DIR", "GIT_WORK_TREE", "GIT_CONFIG_PARAMETERS"].contains(&&*text);
        if !is_local && !text.starts_with("GIT_QUORUM_") {
            command.env(name, value);
        }
    }
    command.stdin(Stdio::null());
    command.stdout(Stdio::null()).stderr(Stdio::null());
    command
}

/// Starts a command that outlasts this one.
pub fn spawn_detached(command: &mut Command) -> Result<()> {
    // It must not keep what the caller has open, such as the lock of `flock`.
    #[cfg(target_os = "linux")]
    close_fds::set_fds_cloexec_threadsafe(3, &[]);
    let started = command.spawn();
    started.map_err(|error| Error::file(command.get_program().as_ref(), error))?;
    Ok(())
}

pub fn wait_for<T>(limit: Duration, mut look: impl FnMut() -> Option<T>) -> Option<T> {
    let started = Instant::now();
    while started.elapsed() < limit {
        if let Some(found) = look() {
            return Some(found);
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    None
}

/// Returns whether the signal was sent.
fn terminate(process: u32, by_force: bool) -> bool {
    use rustix::process::{Pid, Signal, kill_process};
    let signal = if by_force { Signal::KILL } else { Signal::TERM };
    let process = i32::try_from(process).ok().and_then(Pid::from_raw);
    process.is_some_and(|process| kill_process(process, signal).is_ok())
}
