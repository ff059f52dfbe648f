//! Runs a command on the files of a commit, away from every repository.
//!
//! The command is not trusted. It gets no key, no ssh-agent, none of the clone's settings and an
//! empty home, and it must end in time. It runs as the same user, so it can still read what this
//! user can read. Only a separate user or a container prevents that.

use std::ffi::OsString;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, sync_channel};
use std::time::{Duration, Instant};

use sha2::{Digest as _, Sha256};
use tempfile::TempDir;

use super::tether::{Tether, spawn_in_own_group};
use crate::id::{Digest, Oid};
use crate::interrupt;
use crate::repo::objects::export::whole::Lacking;
use crate::repo::{Objects, RepoError, StartError};

/// How often a silent command is looked at.
const LOOK: Duration = Duration::from_millis(100);
/// How long processes that the command left behind may go on printing.
const GRACE: Duration = Duration::from_secs(2);
/// How many pieces of output wait to be taken.
const QUEUED: usize = 16;

/// A command to run on the files of a commit.
#[derive(Debug, Clone)]
pub struct IsolatedCommand {
    /// The program and its arguments.
    pub command: Vec<OsString>,
    /// All environment variables that the command gets, except `HOME`, `TMPDIR` and those that keep
    /// Git away from repositories around the folder. `SSH_AUTH_SOCK` and `GIT_QUORUM_*` are
    /// never passed on.
    pub environment: Vec<(OsString, OsString)>,
    /// How long the command may run.
    pub time_limit: Duration,
    /// The folder in which a temporary folder for the files is made.
    pub scratch: PathBuf,
}

/// How a command ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    /// It ended with this status.
    Status(i32),
    /// A signal killed it.
    Killed,
    /// Its time ran out, so it was killed.
    TooLate,
}

/// How a command ended, and the digest of its output.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ran {
    /// How the command ended.
    pub ending: Ending,
    /// The SHA-256 of everything that the command printed.
    pub output: Digest,
}

/// The files of a commit in a temporary folder, ready for a command. Dropping the value removes
/// them.
#[derive(Debug)]
pub struct Prepared {
    scratch: TempDir,
    files: PathBuf,
    home: PathBuf,
    temporary: PathBuf,
    /// What the commit needs and this clone lacks.
    pub lacking: Lacking,
}

impl Objects {
    /// Writes the files of a commit for a command, into a new folder in `parent`.
    ///
    /// # Errors
    /// If an object is missing, or a file cannot be written.
    pub fn prepare(&self, commit: Oid, parent: &Path) -> Result<Prepared, RepoError> {
        let scratch = tempfile::tempdir_in(parent).map_err(RepoError::io(parent))?;
        let files = scratch.path().join("files");
        let home = scratch.path().join("home");
        let temporary = scratch.path().join("tmp");
        for folder in [&files, &home, &temporary] {
            std::fs::create_dir(folder).map_err(RepoError::io(folder))?;
        }
        let lacking = self.export_whole(commit, &files)?;
        Ok(Prepared {
            scratch,
            files,
            home,
            temporary,
            lacking,
        })
    }
}

impl IsolatedCommand {
    pub(super) fn in_folder(&self, folder: &Path) -> Command {
        let mut command = Command::new(self.command.first().cloned().unwrap_or_default());
        command
            .args(self.command.iter().skip(1))
            .current_dir(folder)
            .env_clear();
        for (name, value) in &self.environment {
            let leads_to_key =
                name == "SSH_AUTH_SOCK" || name.as_encoded_bytes().starts_with(b"GIT_QUORUM_");
            if !leads_to_key {
                command.env(name, value);
            }
        }
        command
    }
}

impl Prepared {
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
        let mut command = request.in_folder(&self.files);
        let program = command.get_program().to_owned();
        command
            .env("HOME", &self.home)
            .env("TMPDIR", &self.temporary)
            // Without these, git would look for a repository in the folders above.
            .env("GIT_CEILING_DIRECTORIES", self.scratch.path())
            .env("GIT_CONFIG_NOSYSTEM", "1");
        run_to_end(command, request.time_limit, stop, output)
            .map_err(|source| StartError::new(&program, &self.files, source))
    }
}

/// Runs a command without input. `output` receives what the command prints, standard output and
/// errors together. When the command ends or its time runs out, the processes that it started are
/// killed.
pub(super) fn run_to_end(
    mut command: Command,
    limit: Duration,
    stop: &AtomicBool,
    output: &mut dyn FnMut(&[u8]),
) -> io::Result<Ran> {
    let (mut reader, writer) = io::pipe()?;
    command
        .stdin(Stdio::null())
        .stdout(writer.try_clone()?)
        .stderr(writer);
    let start = Instant::now();
    let mut child = spawn_in_own_group(&mut command)?;
    let mut tether = Tether::to(&child).inspect_err(|_| drop(child.kill()))?;
    // The command holds the other end of the pipe. It must be the only one to do so.
    drop(command);
    let (sender, pieces) = sync_channel(QUEUED);
    std::thread::spawn(move || {
        let mut piece = vec![0; 1 << 16];
        while let Ok(count @ 1..) = reader.read(&mut piece) {
            let read = piece.get(..count).unwrap_or_default().to_vec();
            if sender.send(read).is_err() {
                break;
            }
        }
    });
    let mut hash = Sha256::new();
    let mut take = |piece: &[u8]| {
        hash.update(piece);
        output(piece);
    };
    let status = follow(
        &mut child,
        &pieces,
        || start.elapsed() >= limit || stop.load(Ordering::Relaxed),
        &mut take,
    )?;
    if status.is_none() {
        tether.cut()?;
        child.wait()?;
    }
    // What is still in the pipe belongs to the output.
    let last = Instant::now() + GRACE;
    while let Ok(piece) = pieces.recv_timeout(last.saturating_duration_since(Instant::now())) {
        take(&piece);
        if Instant::now() >= last {
            break;
        }
    }
    tether.cut()?;
    // Enough for the queue and the pipe. A process that has left the group can print for ever.
    for piece in pieces.try_iter().take(2 * QUEUED) {
        take(&piece);
    }
    Ok(Ran {
        ending: match status {
            Some(status) => status.code().map_or(Ending::Killed, Ending::Status),
            None => Ending::TooLate,
        },
        output: Digest::new(hash.finalize().into()),
    })
}

/// Takes output until the command ends. Returns `None` if its time ran out.
fn follow(
    child: &mut Child,
    pieces: &Receiver<Vec<u8>>,
    is_over: impl Fn() -> bool,
    take: &mut dyn FnMut(&[u8]),
) -> io::Result<Option<ExitStatus>> {
    loop {
        match pieces.recv_timeout(LOOK) {
            Ok(piece) => take(&piece),
            Err(RecvTimeoutError::Timeout) => {}
            // It closed its output, but may still run.
            Err(RecvTimeoutError::Disconnected) => std::thread::sleep(LOOK / 10),
        }
        interrupt::check()?;
        if let Some(status) = child.try_wait()? {
            return Ok(Some(status));
        }
        if is_over() {
            return Ok(None);
        }
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;

    fn shell(script: &str, limit: Duration) -> (Ending, Vec<u8>, Digest) {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", script]);
        let mut printed = Vec::new();
        let ran = run_to_end(command, limit, &AtomicBool::new(false), &mut |piece| {
            printed.extend_from_slice(piece)
        });
        let Ran { ending, output } = ran.unwrap();
        (ending, printed, output)
    }

    #[test]
    fn the_output_is_hashed_as_it_was_printed() {
        let (ending, printed, digest) = shell("echo out; echo err >&2; exit 3", GRACE);
        assert_eq!(
            (ending, printed.as_slice()),
            (Ending::Status(3), &b"out\nerr\n"[..])
        );
        assert_eq!(digest, Digest::of(&printed));
    }

    #[test]
    fn a_command_that_takes_too_long_ends_with_all_that_it_started() {
        let start = Instant::now();
        let (ending, printed, _) =
            shell("sleep 60 & echo $!; sleep 60", Duration::from_millis(300));
        assert_eq!(ending, Ending::TooLate);
        assert!(start.elapsed() < Duration::from_secs(10));
        let left: i32 = String::from_utf8(printed).unwrap().trim().parse().unwrap();
        let is_alive = || {
            let stat = std::fs::read_to_string(format!("/proc/{left}/stat")).unwrap_or_default();
            stat.contains("(sleep) S")
        };
        let end = Instant::now() + GRACE;
        while is_alive() && Instant::now() < end {
            std::thread::sleep(LOOK);
        }
        assert!(!is_alive(), "the background process was killed too");
    }
}
