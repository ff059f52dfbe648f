//! Gives each event to the command `notify` of a watcher or a panel, in order, beside the loop.

use std::io::{Seek as _, Write as _};
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::mpsc::{Receiver, SyncSender, channel, sync_channel};
use std::time::Duration;

use git_quorum_repository::repo::{Ending, IsolatedCommand};

use super::Host;
use super::installation::Installation;
use super::words::Words;
use crate::Result;
use crate::excerpt::{REASON, start_of};

/// How long the command may take for one event.
const TIME_LIMIT: Duration = Duration::from_secs(30);

/// How many events wait for the command at most.
const QUEUED: usize = 1000;

/// How many bytes the command may print.
const OUTPUT_BYTES: usize = 1 << 20;

/// The user's own command, so it runs unconfined and with her variables.
pub struct Notifier {
    queue: SyncSender<String>,
    failures: Receiver<String>,
}

impl Notifier {
    /// Starts the thread that runs the command in `directory`.
    pub fn start(words: &Words, directory: PathBuf, host: &Host) -> Result<Self> {
        let found = Installation::of(words, &directory, host)?;
        let request = IsolatedCommand {
            command: found.words(&found.args),
            environment: host.environment.clone(),
            time_limit: TIME_LIMIT,
            scratch: host.options.scratch.clone(),
        };
        let (queue, events) = sync_channel::<String>(QUEUED);
        let (complaints, failures) = channel();
        std::thread::spawn(move || {
            let mut has_failed = false;
            for event in events {
                let result = deliver(&request, &directory, &event);
                if let (Err(why), false) = (&result, has_failed) {
                    let _ = complaints.send(format!("The command of notify failed: {why}"));
                }
                has_failed = result.is_err();
            }
        });
        Ok(Self { queue, failures })
    }

    /// Queues an event. If the command has fallen too far behind, only the log has the event.
    pub fn send(&self, event: String) {
        let _ = self.queue.try_send(event);
    }

    /// Waits until the command has got all events, and returns the failures.
    pub fn finish(self) -> Vec<String> {
        drop(self.queue);
        self.failures.iter().collect()
    }

    /// Returns the first failure of each series since the last call.
    pub fn failures(&self) -> Vec<String> {
        self.failures.try_iter().collect()
    }
}

fn deliver(
    request: &IsolatedCommand,
    directory: &std::path::Path,
    event: &str,
) -> std::result::Result<(), Box<dyn std::error::Error>> {
    let mut input = tempfile::tempfile_in(&request.scratch)?;
    writeln!(input, "{event}")?;
    input.rewind()?;
    let ran = request.filter(
        directory,
        Some(input),
        OUTPUT_BYTES,
        &AtomicBool::new(false),
    )?;
    let errors = start_of(&String::from_utf8_lossy(&ran.stderr), REASON);
    match ran.ending {
        Ending::Status(0) => Ok(()),
        Ending::Status(status) => Err(format!("status {status}. {errors}").into()),
        Ending::Killed | Ending::TooLate => Err("it was killed, or took too long".into()),
    }
}
