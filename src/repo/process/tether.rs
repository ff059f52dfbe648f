//! Ends a group of processes when this process ends, even by SIGKILL.
//!
//! A shell waits for the end of a pipe that only this process holds. The system closes the pipe
//! however this process ends.

use std::io;
use std::process::{Child, Command, Stdio};

/// SIGTERM comes first, because a runner must pass it on to its container.
const SCRIPT: &str = r#"read _; kill -s TERM -- "-$0" && { sleep 1; kill -s KILL -- "-$0"; }"#;

/// Ends a group of processes when it is dropped.
pub(super) struct Tether(Child);

impl Tether {
    /// Ties the group that `leader` leads to this process.
    pub fn to(leader: &Child) -> io::Result<Self> {
        let mut shell = Command::new("/bin/sh");
        shell
            .args(["-c", SCRIPT, &leader.id().to_string()])
            .env_clear()
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        // Ctrl-C goes to the group of this process, and the shell must outlive it.
        spawn_in_own_group(&mut shell).map(Self)
    }

    /// Ends the group, and waits for that.
    pub fn cut(&mut self) -> io::Result<()> {
        drop(self.0.stdin.take());
        self.0.wait().map(drop)
    }
}

/// Starts a command as the leader of a new group of processes.
pub(super) fn spawn_in_own_group(command: &mut Command) -> io::Result<Child> {
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(command, 0);
    command.spawn()
}
