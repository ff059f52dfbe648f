//! Starts, updates and ends the process of the service.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use crate::client::excerpt::{REASON, start_of};
use crate::client::file::{create_private_directory, directory_of};
use crate::client::{Code, Error, NextStep, Note, Result};
use crate::fault;
use crate::http::{Token, is_silent};
use crate::quote;
use crate::reviewer::isolation::Host;
use crate::service::state::home::{Address, Home};
use crate::service::state::lock;

/// How long the service may take to listen.
const START_TIME: Duration = Duration::from_secs(30);

/// How long the service or its manager may take to respond to a request or a signal.
pub(super) fn response_time() -> Duration {
    fault::deadline(Duration::from_secs(15))
}

/// How much of two programs is compared at a time.
const BLOCK_BYTES: u64 = 128 * 1024;

/// The service of a user, as a command sees it.
pub(crate) struct Service<'a> {
    pub home: &'a Home,
    pub host: &'a Host,
}

impl Service<'_> {
    /// Makes sure that this very program runs as the service. `port` is a wish, and 0 is any.
    pub fn start(&self, port: Option<u16>, notes: &mut Vec<Note>) -> Result<Address> {
        // Agents in several repositories may run `start` at once. Each step of the others has a deadline.
        let _turn = lock::wait_for(&self.home.start_lock_file())?;
        let address = self.home.address()?;
        let is_elsewhere = |port: &u16| {
            address
                .as_ref()
                .is_none_or(|it| ![0, it.port].contains(port))
        };
        let port = port.filter(is_elsewhere);
        // A copy that cannot be read is replaced, and `copy_program` reports a lasting error.
        let is_outdated =
            !is_same_program(&self.host.program, &self.home.program()).unwrap_or(false);
        if is_outdated || port.is_some() {
            // `register` meets the same manager, and reports it if it hangs.
            let _ = self.halt();
            self.end_process()?;
        }
        if is_outdated {
            self.copy_program()?;
        }
        if let Some(port) = port {
            // Clones and bookmarks keep sending the old tokens to a port that anybody can take.
            self.home.replace_tokens()?;
            self.home.set_address(&Address {
                port,
                token: Token::random()?,
                process: None,
            })?;
        }
        let is_managed = self.register().unwrap_or_else(|error| {
            notes.push(Note::Install(error.message));
            false
        });
        if !is_managed && !self.home.is_served() {
            self.forget_process()?;
            self.launch_detached()?;
        }
        wait_for(START_TIME, || self.listening()).ok_or_else(|| self.not_started())
    }

    /// Removes the id of a process that has ended, so that `listening` waits for the next one.
    pub(super) fn forget_process(&self) -> Result<()> {
        match self.home.address()? {
            Some(address) if !self.home.is_served() => self.home.set_address(&Address {
                process: None,
                ..address
            }),
            _ => Ok(()),
        }
    }

    /// Returns the address of the service. `None` until a running process has recorded it.
    pub(super) fn listening(&self) -> Option<Address> {
        // `start` has read the file before, and reports a failure there.
        let address = self.home.address().ok()??;
        (address.process.is_some() && self.home.is_served()).then_some(address)
    }

    /// Returns whether the service has its port, and does not respond there. A sandbox that refuses
    /// the connection shows nothing about the service.
    pub fn is_frozen(&self) -> bool {
        self.listening()
            .is_some_and(|it| is_silent(it.port, response_time()))
    }

    /// Ends the service until the next `start`. Returns whether it ran.
    pub fn stop(&self) -> Result<bool> {
        let was_served = self.home.is_served();
        let unregistered = self.unregister();
        self.end_process()?;
        unregistered.map(|()| was_served)
    }

    /// Asks the process to end, and kills it if it does not. That loses only its running jobs.
    pub fn end_process(&self) -> Result<()> {
        for by_force in [false, true] {
            let mut is_sent = false;
            let ended = wait_for(response_time(), || {
                if !is_sent && let Some(process) = self.listening().and_then(|it| it.process) {
                    is_sent = terminate(process, by_force);
                }
                (!self.home.is_served()).then_some(())
            });
            if ended.is_some() {
                return Ok(());
            }
        }
        let next = "run the command outside of any sandbox, or end `git-quorum serve` by hand";
        let error = Error::new(
            Code::Locked,
            "The service was asked to end, and still runs.",
        );
        Err(error.next(NextStep::Do(next.to_owned())))
    }

    /// Replaces the copy in one step, because hooks may be running it.
    fn copy_program(&self) -> Result<()> {
        let copy = self.home.program();
        create_private_directory(directory_of(&copy))?;
        let new = copy.with_extension("new");
        let copied = fs::copy(&self.host.program, &new).and_then(|_| fs::rename(&new, &copy));
        copied.map_err(|error| Error::file(&copy, error))
    }

    fn launch_detached(&self) -> Result<()> {
        let log = self.home.log();
        let errors = File::create(&log).map_err(|error| Error::file(&log, error))?;
        // The service must not keep what the caller has open, such as the lock of `flock`.
        #[cfg(target_os = "linux")]
        close_fds::set_fds_cloexec_threadsafe(3, &[]);
        let program = self.home.program();
        let mut command = self.command(&program);
        command
            .args(["serve", "--detached"])
            .current_dir(&self.home.0);
        let started = command.stderr(errors).spawn();
        started.map_err(|error| Error::file(&program, error))?;
        Ok(())
    }

    /// Returns a silent command without the variables that belong to one clone or one member.
    pub(super) fn command(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        command.env_clear();
        for (name, value) in &self.host.environment {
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

    fn not_started(&self) -> Error {
        // Under systemd there is no such file.
        let log = fs::read_to_string(self.home.log()).unwrap_or_default();
        let message = format!("The service did not start. {}", start_of(&log, REASON));
        let next = format!("see why: {} serve", quote::shell_path(&self.home.program()));
        Error::new(Code::Io, message.trim_end()).next(NextStep::Do(next))
    }
}

/// Compares bytes and permissions. A restored backup can lack the right to execute.
fn is_same_program(a: &Path, b: &Path) -> io::Result<bool> {
    let mut a = File::open(a)?;
    let mut b = File::open(b)?;
    let of_a = a.metadata()?;
    let of_b = b.metadata()?;
    if of_a.len() != of_b.len() || of_a.permissions() != of_b.permissions() {
        return Ok(false);
    }
    // Reading both programs whole would spend most of its time on allocating memory.
    let mut block_of_a = Vec::new();
    let mut block_of_b = Vec::new();
    loop {
        read_block(&mut a, &mut block_of_a)?;
        read_block(&mut b, &mut block_of_b)?;
        if block_of_a != block_of_b {
            return Ok(false);
        }
        if block_of_a.is_empty() {
            return Ok(true);
        }
    }
}

/// Replaces `block` with the next bytes of a file. It is empty at the end of the file.
fn read_block(file: &mut File, block: &mut Vec<u8>) -> io::Result<()> {
    block.clear();
    file.take(BLOCK_BYTES).read_to_end(block)?;
    Ok(())
}

pub(super) fn wait_for<T>(limit: Duration, mut look: impl FnMut() -> Option<T>) -> Option<T> {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_of_one_size_differ_if_their_last_byte_does() {
        let directory = tempfile::tempdir().unwrap();
        let [a, b] = ["a", "b"].map(|name| directory.path().join(name));
        let mut bytes = vec![0; 2 * BLOCK_BYTES as usize + 1];
        fs::write(&a, &bytes).unwrap();
        fs::write(&b, &bytes).unwrap();
        assert!(is_same_program(&a, &b).unwrap());
        *bytes.last_mut().unwrap() = 1;
        fs::write(&b, &bytes).unwrap();
        assert!(!is_same_program(&a, &b).unwrap());
    }
}
