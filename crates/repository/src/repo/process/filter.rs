//! Runs a command that reads a file and prints an answer, such as a reviewer program.

use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::channel;
use std::time::Duration;

use super::launch::{Ending, IsolatedCommand, Launch, Site, Streams};
use super::start_error::StartError;

/// How long to wait for the errors of a command that has ended.
const GRACE: Duration = Duration::from_secs(2);

/// How a command ended, and what it printed.
pub struct Filtered {
    pub ending: Ending,
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
    /// Whether it printed too much, and was ended for that.
    pub is_cut: bool,
}

impl IsolatedCommand {
    /// Runs the command in `directory`, with exactly the variables of the request. It may print
    /// `limit` bytes on each stream. Beyond that, this function sets `stop`.
    ///
    /// # Errors
    /// If the command cannot be started.
    pub fn filter(
        &self,
        directory: &Path,
        input: Option<File>,
        limit: usize,
        stop: &AtomicBool,
    ) -> Result<Filtered, StartError> {
        let program = self.command.first().cloned().unwrap_or_default();
        let (reader, writer) = io::pipe().map_err(|it| StartError::new(&program, directory, it))?;
        let (sender, errors) = channel();
        std::thread::spawn(move || {
            let mut stderr = Vec::new();
            // Past the limit the pipe closes, which ends most programs.
            let _ = reader.take(limit as u64 + 1).read_to_end(&mut stderr);
            sender.send(stderr)
        });
        let launch = Launch {
            request: self,
            site: Site {
                files: directory,
                variables: &[],
                for_runner: &[],
                cache: &self.scratch,
                is_passed_on: |_| true,
            },
            stop,
        };
        let streams = Streams {
            input,
            errors: Some(writer),
        };
        let mut stdout = Vec::new();
        let ran = launch.start(&self.command, self.time_limit, streams, &mut |piece| {
            if stdout.len() <= limit {
                stdout.extend_from_slice(piece);
            } else {
                stop.store(true, Ordering::Relaxed);
            }
        })?;
        let stderr = errors.recv_timeout(GRACE).unwrap_or_default();
        Ok(Filtered {
            ending: ran.ending,
            is_cut: stdout.len().max(stderr.len()) > limit,
            stdout,
            stderr,
        })
    }
}
