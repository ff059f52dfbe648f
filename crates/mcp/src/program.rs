//! Finds and runs the `git-quorum` program. Knows nothing of the protocol.

use std::env;
use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};

use tokio::process::{Child, Command};

use crate::pages::{NoSuchPage, Page};

/// How many bytes are kept from the start of a long output.
const HEAD: u64 = 60_000;

/// How many bytes are kept from its end, which has the result and the next command.
const TAIL: u64 = 4_000;

/// `git-quorum` in one clone.
#[derive(Clone)]
pub(crate) struct Program {
    path: PathBuf,
    clone: PathBuf,
}

pub(crate) struct Output {
    pub status: ExitStatus,
    /// Standard output and standard error, in the order in which they were written.
    pub text: String,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum RunError {
    #[error("git-quorum is neither beside git-quorum-mcp nor on the PATH. Install both together.")]
    NotInstalled,
    #[error("Could not run git-quorum: {0}.")]
    Io(#[from] io::Error),
    #[error(transparent)]
    Page(#[from] NoSuchPage),
}

impl Program {
    /// Prefers the program beside this one: it has the same version, and clients often pass on
    /// a short `PATH`.
    pub(crate) fn find(clone: &Path) -> Self {
        let name = "git-quorum";
        let path = match env::current_exe().map(|own| own.with_file_name(name)) {
            Ok(beside) if beside.is_file() => beside,
            _ => name.into(),
        };
        Self {
            path,
            clone: clone.into(),
        }
    }

    /// Runs a command. Dropping the future ends the command. With a page, returns that page of the
    /// output. Without one, a long output loses its middle.
    pub(crate) async fn run(
        &self,
        command: &str,
        words: &[String],
        page: Option<Page>,
    ) -> Result<Output, RunError> {
        // A pipe would stay open while any process lives that the command left behind.
        let output = tempfile::tempfile()?;
        let spawned = Command::new(&self.path)
            .arg("-C")
            .arg(&self.clone)
            .args(["--color=never", command])
            .args(words)
            // The terminal and the standard input belong to the client.
            .env("GIT_TERMINAL_PROMPT", "0")
            .stdin(Stdio::null())
            .stdout(output.try_clone()?)
            .stderr(output.try_clone()?)
            .spawn();
        let mut running = match spawned {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                return Err(RunError::NotInstalled);
            }
            other => Running(other?),
        };
        let status = running.0.wait().await?;
        let text = match page {
            Some(page) if status.success() => page.of(&read_range(&output, 0, u64::MAX)?)?,
            _ => read_bounded(&output)?,
        };
        Ok(Output { status, text })
    }
}

/// Ends the child when dropped.
struct Running(Child);

impl Drop for Running {
    /// Sends SIGTERM. After SIGKILL the program could not end its own children. Fails only if
    /// the program has ended.
    fn drop(&mut self) {
        use rustix::process::{Pid, Signal, kill_process};

        // A child that was waited for has no id, so the signal cannot reach another process.
        if let Some(id) = self.0.id()
            && let Some(pid) = Pid::from_raw(id.cast_signed())
        {
            let _ = kill_process(pid, Signal::TERM);
        }
    }
}

/// Reads the file, without its middle if it is long.
fn read_bounded(file: &File) -> io::Result<String> {
    let length = file.metadata()?.len();
    if length <= HEAD + TAIL {
        return read_range(file, 0, length);
    }
    let head = read_range(file, 0, HEAD)?;
    let tail = read_range(file, length - TAIL, TAIL)?;
    // The rest of a cut line has lost its quoting, and could pass for a line of the program.
    let (_, whole_lines) = tail.split_once('\n').unwrap_or_default();
    Ok(format!(
        "{head}\n… cut: the whole output has {length} bytes. Ask for less, or use a shell.\n{whole_lines}"
    ))
}

fn read_range(mut file: &File, start: u64, length: u64) -> io::Result<String> {
    let mut bytes = Vec::new();
    file.seek(SeekFrom::Start(start))?;
    file.take(length).read_to_end(&mut bytes)?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
